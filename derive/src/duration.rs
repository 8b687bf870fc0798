//! Durations as text, such as `30s`.

use proc_macro2::TokenStream;
use quote::{format_ident, quote};
use syn::{LitStr, Result};

/// A worker cuts longer ones to this.
const LONGEST: u64 = 365 * 86_400_000;

/// A method of `Task` that returns this duration.
pub(crate) fn method(name: &str, text: &LitStr) -> Result<TokenStream> {
    let (value, name) = (value(name, text)?, format_ident!("{name}"));
    Ok(quote! { fn #name() -> ::core::option::Option<::core::time::Duration> { ::core::option::Option::Some(#value) } })
}

pub(crate) fn value(name: &str, text: &LitStr) -> Result<TokenStream> {
    let Some(milliseconds) = milliseconds(&text.value()) else {
        let advice = "this is not a duration; write a number and ms, s, m, h or d, such as \"30s\"";
        return Err(syn::Error::new_spanned(text, advice));
    };
    let least = match name {
        "lease" => 1_000,
        "delay" => 0,
        _ => 1,
    };
    if !(least..=LONGEST).contains(&milliseconds) {
        let range = format!("a {name} has at least {least} ms and at most 365 days");
        return Err(syn::Error::new_spanned(text, range));
    }
    Ok(quote!(::core::time::Duration::from_millis(#milliseconds)))
}

pub(crate) fn milliseconds(text: &str) -> Option<u64> {
    let unit = text.trim_start_matches(|letter: char| letter.is_ascii_digit());
    let number: u64 = text.strip_suffix(unit)?.parse().ok()?;
    let factor = match unit {
        "ms" => 1,
        "s" => 1_000,
        "m" => 60_000,
        "h" => 3_600_000,
        "d" => 86_400_000,
        _ => return None,
    };
    Some(number.saturating_mul(factor))
}
