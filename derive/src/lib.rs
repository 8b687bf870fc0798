//! The macro `#[derive(Task)]` of the job queue venturi.
//!
//! Use it as `venturi::Task`, with the feature `derive` of the package `venturi-queue`. Its documentation is there.

use std::collections::BTreeSet;

use proc_macro2::TokenStream;
use quote::quote;
use syn::{DeriveInput, Expr, ExprLit, Generics, Ident, Lit, LitStr, Result, Token, Type, bracketed, parse_quote};

mod duration;
mod limits;
mod retries;

/// The limit of `Task::KIND`, in bytes.
const MAX_KIND: usize = 100;

/// Implements `venturi::Task`.
#[proc_macro_derive(Task, attributes(task))]
pub fn derive_task(input: proc_macro::TokenStream) -> proc_macro::TokenStream {
    implement(input.into()).unwrap_or_else(syn::Error::into_compile_error).into()
}

fn implement(input: TokenStream) -> Result<TokenStream> {
    let DeriveInput { ident, mut generics, attrs, .. } = syn::parse2(input)?;
    let mut options = Options::default();
    for attribute in attrs.iter().filter(|attribute| attribute.path().is_ident("task")) {
        attribute.parse_nested_meta(|option| options.read(&option))?;
    }
    let Options { kind: Some(kind), formerly, carry, result, limits, mut methods, given } = options else {
        let advice = format!("name the kind of this task: #[task(kind = \"{}\")]", snake_case(&ident));
        return Err(syn::Error::new_spanned(ident, advice));
    };
    check_own_kind(&kind, &generics)?;
    methods.extend(limits.method(given.contains("lane"))?);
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
        quote! {
            #[automatically_derived]
            impl #parameters ::venturi::Attaches for #ident #arguments #conditions {
                type Attachment = #result;
            }
        }
    });
    Ok(quote! {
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
    })
}

/// The options in `#[task(…)]`.
#[derive(Default)]
struct Options {
    given: BTreeSet<String>,
    kind: Option<Expr>,
    formerly: Vec<LitStr>,
    carry: Option<Type>,
    result: Option<Type>,
    limits: limits::Limits,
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
            "lease" | "timeout" => self.methods.push(duration::method(&name, &option.value()?.parse()?)?),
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
                let priority: Expr = option.value()?.parse()?;
                self.methods.push(quote! { fn priority(&self) -> ::venturi::Priority { #priority } });
            }
            "coalesce" | "dedup_key" if self.given.contains("coalesce") || self.given.contains("dedup_key") => {
                return Err(option.error("a task has one key: its payload with coalesce, or a dedup_key; remove one"));
            }
            "coalesce" if option.input.peek(Token![=]) => return Err(option.error("write coalesce without a value")),
            "coalesce" => self.methods.push(quote! { const COALESCE: bool = true; }),
            "dedup_key" => {
                let key = match option.value()?.parse()? {
                    // The tuple must not move its fields out of the task.
                    Expr::Tuple(tuple) => {
                        let parts = tuple.elems.iter();
                        quote!(::venturi::DedupKey::from((#(&(#parts),)*)))
                    }
                    key => named(&key, &quote!(::venturi::DedupKey)),
                };
                self.methods.push(quote! {
                    const HAS_DEDUP_KEY: bool = true;

                    fn dedup_key(&self) -> ::core::option::Option<::venturi::DedupKey> {
                        ::core::option::Option::Some(#key)
                    }
                });
            }
            _ => return Err(option.error(unknown(&name))),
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

/// Other queues have some of our options under other names.
fn unknown(name: &str) -> String {
    let advice = match name {
        "rate" | "rate_limit" => "write rate_in_all = \"10/s\" for the whole kind, or rate_per_lane for each lane",
        "concurrency" => "write in_all = 3 for the whole kind, or per_lane = 3 for each lane",
        _ => {
            "there are kind, attempts, attempts_in_a_row, backoff, carry, coalesce, dedup_key, formerly, in_all, lane, \
             lease, limits, lossy, on_dead, on_dead_or_cancelled, ordered, per_lane, priority, rate_in_all, \
             rate_per_lane, result and timeout"
        }
    };
    format!("unknown option; {advice}")
}

/// A literal is checked now. The value of a constant is checked when the program runs.
fn kind(kind: Expr) -> Result<Expr> {
    match &kind {
        Expr::Lit(ExprLit { lit: Lit::Str(name), .. }) => checked_kind(name.clone()).map(|_| kind),
        Expr::Lit(_) => Err(syn::Error::new_spanned(kind, "expected string literal, or a constant")),
        // A `macro_rules!` passes its arguments in invisible brackets.
        Expr::Group(group) => self::kind((*group.expr).clone()),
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
