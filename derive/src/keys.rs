//! The options about keys.

use proc_macro2::TokenStream;
use quote::quote;
use syn::meta::ParseNestedMeta;
use syn::parse::ParseStream;
use syn::{Expr, LitStr, Result, Token};

use crate::{duration, named};

/// Without a second time, endless calls postpone a job by this many times of quiet.
const DEBOUNCE_FACTOR: u64 = 10;

pub(crate) fn dedup_key(option: &ParseNestedMeta<'_>) -> Result<TokenStream> {
    let key = key("dedup_key", option)?;
    Ok(quote! {
        const HAS_DEDUP_KEY: bool = true;

        fn dedup_key(&self) -> ::core::option::Option<::venturi::DedupKey> {
            ::core::option::Option::Some(#key)
        }
    })
}

pub(crate) fn unique(option: &ParseNestedMeta<'_>, has_no_fields: bool) -> Result<TokenStream> {
    let needs_no_key = has_no_fields && !option.input.peek(Token![=]);
    let key = if needs_no_key { quote!(::venturi::DedupKey::from("all")) } else { key("unique", option)? };
    Ok(quote! {
        const HAS_UNIQUE_KEY: bool = true;

        fn unique_key(&self) -> ::core::option::Option<::venturi::DedupKey> {
            ::core::option::Option::Some(#key)
        }
    })
}

fn key(name: &str, option: &ParseNestedMeta<'_>) -> Result<TokenStream> {
    let advice = format!("name the key, as in {name} = self.order, or {name} = \"all\" for one key in all");
    match option.value().map_err(|_| option.error(&advice))?.parse()? {
        // It would pass as the key "true", which all tasks share.
        Expr::Lit(literal) if matches!(literal.lit, syn::Lit::Bool(_)) => Err(syn::Error::new_spanned(literal, advice)),
        // The tuple must not move its fields out of the task.
        Expr::Tuple(tuple) => {
            let parts = tuple.elems.iter();
            Ok(quote!(::venturi::DedupKey::from((#(&(#parts),)*))))
        }
        key => Ok(named(&key, &quote!(::venturi::DedupKey))),
    }
}

/// `"5s"`, or `"5s".."1m"` with the longest wait.
pub(crate) fn debounce(value: ParseStream<'_>) -> Result<TokenStream> {
    let quiet: LitStr = duration::text(value)?;
    let quiet_value = duration::value("debounce", &quiet)?;
    let least = duration::milliseconds(&quiet)?;
    let mut most = least * DEBOUNCE_FACTOR;
    if value.parse::<Option<Token![..=]>>()?.is_some() || value.parse::<Option<Token![..]>>()?.is_some() {
        let longest = duration::text(value)?;
        most = duration::milliseconds(&longest)?;
        if most < least {
            return Err(syn::Error::new_spanned(longest, "the longest wait is shorter than the first; swap them"));
        }
    }
    Ok(quote! {
        const DEBOUNCE: ::core::option::Option<(::core::time::Duration, ::core::time::Duration)> =
            ::core::option::Option::Some((#quiet_value, ::core::time::Duration::from_millis(#most)));
    })
}
