//! Lets options mean the same inside a `macro_rules!` as outside.
//!
//! Such a macro hides its local names from its caller, and the other way round. So the `self` that
//! the caller writes in `lane = self.customer` would not be the `self` of the method that we write.
//! The macro also passes each argument in invisible brackets, which hide that it is a tuple or a
//! text.

use proc_macro2::{Delimiter, Group, Ident, Span, TokenStream, TokenTree};
use syn::{Attribute, Meta};

/// The attributes `#[task(…)]`. In them, `self` and these locals name those of the code that we
/// write.
pub(crate) fn task_attributes(attributes: &[Attribute], locals: &[Ident]) -> Vec<Attribute> {
    let plain = |mut attribute: Attribute| {
        if let Meta::List(list) = &mut attribute.meta {
            list.tokens = with_our_names(without_invisible_brackets(list.tokens.clone()), locals);
        }
        attribute
    };
    attributes.iter().filter(|attribute| attribute.path().is_ident("task")).cloned().map(plain).collect()
}

/// The name as if we had written it. An error still marks the place where it stands.
pub(crate) fn as_ours(mut name: Ident) -> Ident {
    name.set_span(our_span(name.span()));
    name
}

fn our_span(span: Span) -> Span {
    span.resolved_at(Span::call_site())
}

/// Opens the brackets around a whole option or value. Those around a part of an expression matter.
fn without_invisible_brackets(tokens: TokenStream) -> TokenStream {
    let is_one_of = |token: Option<&TokenTree>, marks: &str| {
        token.is_none_or(|token| matches!(token, TokenTree::Punct(mark) if marks.contains(mark.as_char())))
    };
    let mut plain = Vec::new();
    let mut tokens = tokens.into_iter().peekable();
    while let Some(token) = tokens.next() {
        let is_whole = is_one_of(plain.last(), ",=") && is_one_of(tokens.peek(), ",");
        match token {
            TokenTree::Group(group) if is_whole && group.delimiter() == Delimiter::None => {
                plain.extend(without_invisible_brackets(group.stream()));
            }
            token => plain.push(token),
        }
    }
    plain.into_iter().collect()
}

fn with_our_names(tokens: TokenStream, locals: &[Ident]) -> TokenStream {
    let renamed = |token| match token {
        TokenTree::Ident(name) if name == "self" || locals.contains(&name) => as_ours(name).into(),
        // `format!` looks for `{self}` where its text was written.
        TokenTree::Literal(mut text) if text.to_string().contains("{self") => {
            text.set_span(our_span(text.span()));
            text.into()
        }
        TokenTree::Group(group) => {
            let mut inner = Group::new(group.delimiter(), with_our_names(group.stream(), locals));
            inner.set_span(group.span());
            inner.into()
        }
        token => token,
    };
    tokens.into_iter().map(renamed).collect()
}
