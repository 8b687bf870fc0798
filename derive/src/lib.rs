//! The macros `#[derive(Task)]` and `#[derive(TaskError)]` of the job queue venturi.
//!
//! Use them through the feature `derive` of the package `venturi-queue`, which documents them.

use std::collections::BTreeSet;
use std::mem;

use proc_macro2::{TokenStream, TokenTree};
use quote::quote;
use syn::{
    Data, DeriveInput, Expr, ExprLit, Generics, Ident, Lit, LitStr, Path, Result, Token, Type, bracketed, parse_quote,
};

mod duration;
mod errors;
mod hygiene;
mod keys;
mod limits;
mod retries;
mod unknown;

/// The limit of `Task::KIND`, in bytes.
const MAX_KIND: usize = 100;

/// Implements `venturi::Task`.
#[proc_macro_derive(Task, attributes(task))]
pub fn derive_task(input: proc_macro::TokenStream) -> proc_macro::TokenStream {
    let input = TokenStream::from(input);
    let implemented = implement(input.clone()).unwrap_or_else(|mistake| {
        let (mistake, stand_in) = (mistake.into_compile_error(), stand_in(input).ok());
        quote!(#mistake #stand_in)
    });
    implemented.into()
}

/// Implements `Debug` for an error, so that venturi knows which variants are permanent.
#[proc_macro_derive(TaskError, attributes(task))]
pub fn derive_task_error(input: proc_macro::TokenStream) -> proc_macro::TokenStream {
    errors::implement(input.into()).unwrap_or_else(syn::Error::into_compile_error).into()
}

/// The `impl` for a task with a mistake in its options. Without one, each use of the task would be
/// another error. It has the types of the options, because handlers depend on those.
fn stand_in(input: TokenStream) -> Result<TokenStream> {
    let DeriveInput { ident, generics, attrs, .. } = syn::parse2(input)?;
    let mut options = Options::default();
    for attribute in hygiene::task_attributes(&attrs, &[]) {
        _ = attribute.parse_nested_meta(|option| {
            if option.path.is_ident("carry") || option.path.is_ident("result") {
                return options.read(&option);
            }
            while !option.input.is_empty() && !option.input.peek(Token![,]) {
                option.input.parse::<TokenTree>()?;
            }
            Ok(())
        });
    }
    Ok(write_impl(&ident, generics, &parse_quote!("mistaken"), options))
}

fn implement(input: TokenStream) -> Result<TokenStream> {
    let DeriveInput { ident, generics, attrs, data, .. } = syn::parse2(input)?;
    let has_no_fields = matches!(data, Data::Struct(data) if data.fields.is_empty());
    let mut options = Options { has_no_fields, ..Options::default() };
    for attribute in hygiene::task_attributes(&attrs, &[]) {
        attribute.parse_nested_meta(|option| options.read(&option))?;
    }
    let Some(kind) = options.kind.take() else {
        let advice = format!("name the kind of this task: #[task(kind = \"{}\")]", snake_case(&ident));
        return Err(syn::Error::new_spanned(ident, advice));
    };
    check_own_kind(&kind, &generics)?;
    options.methods.extend(mem::take(&mut options.limits).method(options.given.contains("lane"))?);
    if let Some(debounce) = options.debounce.take().filter(|_| !options.given.contains("dedup_key")) {
        let advice = "name what belongs together, as in dedup_key = self.page, or dedup_key = \"all\"";
        return Err(syn::Error::new_spanned(debounce, advice));
    }
    Ok(write_impl(&ident, generics, &kind, options))
}

fn write_impl(ident: &Ident, mut generics: Generics, kind: &Expr, options: Options) -> TokenStream {
    let Options { formerly, carry, result, methods, .. } = options;
    let carry = carry.unwrap_or_else(|| parse_quote!(()));
    if !generics.params.is_empty() {
        // What the trait requires depends on the parameters. `derive(Serialize)` needs the crate `serde`, too.
        generics.make_where_clause().predicates.push(parse_quote! {
            Self: ::serde::Serialize + ::serde::de::DeserializeOwned
                + ::core::marker::Send + ::core::marker::Sync + 'static
        });
    }
    let (parameters, arguments, conditions) = generics.split_for_impl();
    let attaches = result.map(|result| {
        let returns = (!is_unit(&result)).then(|| {
            quote! {
                #[automatically_derived]
                impl #parameters ::venturi::internal::ReturnsResult for #ident #arguments #conditions {}
            }
        });
        quote! {
            #returns
            #[automatically_derived]
            impl #parameters ::venturi::Attaches for #ident #arguments #conditions {
                type Attachment = #result;
            }
        }
    });
    quote! {
        #[automatically_derived]
        impl #parameters ::venturi::Task for #ident #arguments #conditions {
            const KIND: &'static str = #kind;
            const FORMERLY: &'static [&'static str] = &[#(#formerly),*];
            const REPLACES: bool = true;
            const IS_DERIVED: bool = true;
            type Carry = #carry;
            #(#methods)*
        }
        #attaches
    }
}

fn is_unit(result: &Type) -> bool {
    matches!(result, Type::Tuple(tuple) if tuple.elems.is_empty())
}

/// The options in `#[task(…)]`.
#[derive(Default)]
struct Options {
    /// All tasks of the type are equal.
    has_no_fields: bool,
    given: BTreeSet<String>,
    kind: Option<Expr>,
    formerly: Vec<LitStr>,
    carry: Option<Type>,
    result: Option<Type>,
    limits: limits::Limits,
    /// The option `debounce`, which needs a dedup key.
    debounce: Option<Path>,
    /// The methods and constants that the other options make.
    methods: Vec<TokenStream>,
}

impl Options {
    fn read(&mut self, option: &syn::meta::ParseNestedMeta<'_>) -> Result<()> {
        let name = option.path.get_ident().map(Ident::to_string).unwrap_or_default();
        match name.as_str() {
            "kind" => self.kind = Some(kind(option.value()?.parse()?)?),
            "lossy" if option.input.peek(Token![=]) => return Err(option.error("write lossy without a value")),
            "lossy" => self.methods.push(quote! { const LOSSY: bool = true; }),
            "formerly" => {
                let list = option.value()?;
                let names;
                bracketed!(names in list);
                let names = names.parse_terminated(|name| name.parse::<LitStr>(), Token![,])?;
                self.formerly = names.into_iter().map(checked_kind).collect::<Result<_>>()?;
            }
            "carry" => self.carry = Some(option.value()?.parse()?),
            "result" => self.result = Some(option.value()?.parse()?),
            "lease" | "timeout" => self.methods.push(duration::method(&name, &duration::text(option.value()?)?)?),
            "expires" => {
                let time = duration::value("time to expire", &duration::text(option.value()?)?)?;
                self.methods.push(quote! {
                    const EXPIRES: ::core::option::Option<::core::time::Duration> = ::core::option::Option::Some(#time);
                });
            }
            "lane" => {
                let lane = named(&option.value()?.parse()?, &quote!(::venturi::Lane));
                self.methods.push(quote! {
                    fn lane(&self) -> ::core::option::Option<::venturi::Lane> {
                        ::core::option::Option::Some(#lane)
                    }
                });
            }
            "limits" | "per_lane" | "in_all" | "ordered" | "rate_per_lane" | "rate_in_all" => {
                self.limits.read(&name, option)?;
            }
            "attempts" | "attempts_in_a_row"
                if self.given.iter().any(|it| it.starts_with("attempts") && *it != name) =>
            {
                return Err(option.error("a task has either attempts or attempts_in_a_row; remove one"));
            }
            "attempts" | "attempts_in_a_row" => self.methods.push(retries::attempts(&name, &option.value()?.parse()?)?),
            "backoff" => self.methods.push(retries::backoff(option.value()?)?),
            "on_dead" | "on_dead_or_cancelled" if self.given.iter().any(|it| it.starts_with("on_dead")) => {
                return Err(option.error("a task has one follow-up; remove one"));
            }
            "on_dead" | "on_dead_or_cancelled" => {
                self.methods.push(retries::follow_up(&option.value()?.parse()?, name != "on_dead"));
            }
            "priority" => {
                let priority = priority(option.value()?.parse()?)?;
                self.methods.push(quote! { fn priority(&self) -> ::venturi::Priority { #priority } });
            }
            "coalesce" | "dedup_key" if self.given.contains("coalesce") || self.given.contains("dedup_key") => {
                return Err(option.error("a task has one key: its payload with coalesce, or a dedup_key; remove one"));
            }
            "coalesce" if option.input.peek(Token![=]) => return Err(option.error("write coalesce without a value")),
            "coalesce" => self.methods.push(quote! { const COALESCE: bool = true; }),
            "dedup_key" => self.methods.push(keys::dedup_key(option)?),
            "unique" | "debounce" if self.given.contains(if name == "unique" { "debounce" } else { "unique" }) => {
                return Err(
                    option.error("unique drops a second task, so it would postpone nothing; write dedup_key instead")
                );
            }
            "unique" => self.methods.push(keys::unique(option, self.has_no_fields)?),
            "debounce" => {
                self.debounce = Some(option.path.clone());
                self.methods.push(keys::debounce(option.value()?)?);
            }
            _ => return Err(option.error(unknown::advice(&name))),
        }
        if self.given.insert(name) { Ok(()) } else { Err(option.error("this option is given twice; remove one")) }
    }
}

/// Converts a value to a lane or a key, or else prints it.
fn named(value: &Expr, target: &TokenStream) -> TokenStream {
    quote!({
        use ::venturi::internal::{Converted as _, Printed as _};
        let name = (&&::venturi::internal::AnyName::<_, #target>::new(&(#value))).venturi_name();
        name
    })
}

/// The word that the CLI has for it, or any expression.
fn priority(priority: Expr) -> Result<TokenStream> {
    let Expr::Lit(literal) = &priority else { return Ok(quote!(#priority)) };
    match &literal.lit {
        Lit::Str(word) if word.value() == "high" => Ok(quote!(::venturi::Priority::High)),
        Lit::Str(word) if word.value() == "normal" => Ok(quote!(::venturi::Priority::Normal)),
        Lit::Str(word) if word.value() == "low" => Ok(quote!(::venturi::Priority::Low)),
        _ => Err(syn::Error::new_spanned(literal, "write priority = \"high\", \"normal\" or \"low\"")),
    }
}

/// A literal is checked now. The value of a constant is checked when the program runs.
fn kind(kind: Expr) -> Result<Expr> {
    match &kind {
        Expr::Lit(ExprLit { lit: Lit::Str(name), .. }) => checked_kind(name.clone()).map(|_| kind),
        Expr::Lit(_) => Err(syn::Error::new_spanned(kind, "expected string literal, or a constant")),
        _ => Ok(kind),
    }
}

/// With one kind for `Purge<User>` and `Purge<Post>`, the handler of either would get both tasks.
fn check_own_kind(kind: &Expr, generics: &Generics) -> Result<()> {
    let is_generic = generics.type_params().next().is_some() || generics.const_params().next().is_some();
    if is_generic && matches!(kind, Expr::Lit(_)) {
        let advice = "all types of this generic task would share one kind, and run each other's jobs; \
                      write a constant that depends on its parameters, such as kind = T::KIND";
        return Err(syn::Error::new_spanned(kind, advice));
    }
    Ok(())
}

/// A worker and a queue check the same when they run.
fn checked_kind(kind: LitStr) -> Result<LitStr> {
    let text = kind.value();
    let problem = if text.is_empty() {
        "this name is empty; write one such as \"send_email\"".to_owned()
    } else if text.len() > MAX_KIND {
        format!("this name has {} bytes, but the limit is {MAX_KIND}; write a shorter one", text.len())
    } else if text.chars().any(char::is_control) {
        "this name has a control character; remove it".to_owned()
    } else {
        return Ok(kind);
    };
    Err(syn::Error::new_spanned(kind, problem))
}

/// `SendEmail` as `send_email`.
fn snake_case(name: &Ident) -> String {
    let mut text = String::new();
    for letter in name.to_string().chars() {
        if letter.is_uppercase() && !text.is_empty() {
            text.push('_');
        }
        text.extend(letter.to_lowercase());
    }
    text
}

#[cfg(test)]
mod tests;
