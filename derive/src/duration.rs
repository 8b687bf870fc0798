//! Durations as text, such as `30s` or `1h30m`.

#[expect(unreachable_pub, reason = "it is a copy of a file whose function the library exports")]
mod parser;

use proc_macro2::TokenStream;
use quote::{format_ident, quote};
use syn::parse::ParseStream;
use syn::{LitStr, Result};

/// A worker cuts longer ones to this.
const LONGEST: u64 = 365 * 86_400_000;

pub(crate) fn text(value: ParseStream<'_>) -> Result<LitStr> {
    value
        .parse()
        .map_err(|error| syn::Error::new(error.span(), "write a duration as a text, such as \"30s\" or \"1h30m\""))
}

/// A method of `Task` that returns this duration.
pub(crate) fn method(name: &str, text: &LitStr) -> Result<TokenStream> {
    let (value, name) = (value(name, text)?, format_ident!("{name}"));
    Ok(quote! { fn #name() -> ::core::option::Option<::core::time::Duration> { ::core::option::Option::Some(#value) } })
}

pub(crate) fn value(name: &str, text: &LitStr) -> Result<TokenStream> {
    let milliseconds = milliseconds(text)?;
    let least = match name {
        "lease" | "time to expire" => 1_000,
        "delay" => 0,
        _ => 1,
    };
    if !(least..=LONGEST).contains(&milliseconds) {
        let range = format!("a {name} has at least {least} ms and at most 365 days");
        return Err(syn::Error::new_spanned(text, range));
    }
    Ok(quote!(::core::time::Duration::from_millis(#milliseconds)))
}

pub(crate) fn milliseconds(text: &LitStr) -> Result<u64> {
    let duration = parser::parse_duration(&text.value()).map_err(|problem| syn::Error::new_spanned(text, problem))?;
    Ok(u64::try_from(duration.as_millis()).unwrap_or(u64::MAX))
}
