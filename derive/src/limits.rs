//! The options about limits. Each is the method of `Limits` that has its name.

use proc_macro2::TokenStream;
use quote::{format_ident, quote};
use syn::meta::ParseNestedMeta;
use syn::{Expr, LitStr, Path, Result, Token};

use crate::duration;

/// The limit of `Limits::rate_per_lane`, in milliseconds.
const LONGEST_PERIOD: u64 = 366 * 86_400_000;

#[derive(Default)]
pub(crate) struct Limits {
    /// The value of `limits`, to which the other options add.
    base: Option<Expr>,
    calls: Vec<TokenStream>,
    /// The first option that only holds for jobs with a lane.
    needs_lane: Option<Path>,
}

impl Limits {
    pub(crate) fn read(&mut self, name: &str, option: &ParseNestedMeta<'_>) -> Result<()> {
        let method = format_ident!("{name}");
        match name {
            "limits" => self.base = Some(option.value()?.parse()?),
            "ordered" if option.input.peek(Token![=]) => return Err(option.error("write ordered without a value")),
            "ordered" => self.calls.push(quote!(.ordered())),
            "per_lane" | "in_all" => {
                let jobs: Expr = option.value()?.parse()?;
                self.calls.push(quote!(.#method(#jobs)));
            }
            _ => {
                let text = option.value()?.parse().map_err(|error| syn::Error::new(error.span(), HOW))?;
                let Rate { starts, milliseconds, burst } = Rate::parse(&text)?;
                let period = quote!(::core::time::Duration::from_millis(#milliseconds));
                self.calls.push(quote!(.#method(#starts, #period).burst(#burst)));
            }
        }
        if ["ordered", "per_lane", "rate_per_lane"].contains(&name) {
            self.needs_lane.get_or_insert_with(|| option.path.clone());
        }
        Ok(())
    }

    /// `None` means that the task has no limits.
    pub(crate) fn method(self, has_lane: bool) -> Result<Option<TokenStream>> {
        let Self { base, calls, needs_lane } = self;
        // Jobs without a lane would escape the limit, and nothing would say so.
        if let Some(option) = needs_lane.filter(|_| !has_lane) {
            let advice = "this holds for each lane, so name the lane, as in lane = self.customer, or lane = \"all\" \
                          for a single one; if lanes come from Submit::lane, write limits = Limits::none() with \
                          this option as its method";
            return Err(syn::Error::new_spanned(option, advice));
        }
        if base.is_none() && calls.is_empty() {
            return Ok(None);
        }
        let base = base.map_or_else(|| quote!(::venturi::Limits::none()), |base| quote!(#base));
        Ok(Some(quote! {
            fn limits() -> ::venturi::Limits {
                let limits: ::venturi::Limits = #base;
                limits #(#calls)*
            }
        }))
    }
}

const HOW: &str = "write a rate such as \"10/s\", \"100/5m\" or \"100/1m burst 10\"";

struct Rate {
    starts: u32,
    milliseconds: u64,
    burst: u32,
}

impl Rate {
    /// Reads what `Rate::from_str` of the library reads, and checks what `build` would check.
    fn parse(literal: &LitStr) -> Result<Self> {
        let wrong = |problem: &str| syn::Error::new_spanned(literal, problem);
        let text = literal.value();
        let (rate, burst) = text.split_once(" burst ").unwrap_or((&text, "1"));
        let (starts, period) = rate.split_once('/').ok_or_else(|| wrong(HOW))?;
        let [starts, burst] = [starts, burst].map(|digits| digits.parse::<u32>().map_err(|_| wrong(HOW)));
        let (starts, burst) = (starts?, burst?);
        let one = if period.starts_with(char::is_alphabetic) { "1" } else { "" };
        let milliseconds = duration::milliseconds(&LitStr::new(&format!("{one}{period}"), literal.span()))?;
        if starts == 0 {
            Err(wrong("with this rate no job would ever start"))
        } else if !(1..=LONGEST_PERIOD).contains(&milliseconds) {
            Err(wrong("a period has at least 1 ms and at most a year"))
        } else if !(1..=starts).contains(&burst) {
            Err(wrong(&format!("the burst has to be between 1 and {starts}")))
        } else {
            Ok(Self { starts, milliseconds, burst })
        }
    }
}
