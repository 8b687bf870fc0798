//! `#[derive(TaskError)]`: a `Debug` that also says what each variant means for its job.
//!
//! `src/handler/outcome/meaning.rs` of the library says why it has to be `Debug`.

use proc_macro2::TokenStream;
use quote::{format_ident, quote};
use syn::ext::IdentExt;
use syn::meta::ParseNestedMeta;
use syn::{Attribute, Data, DeriveInput, Expr, Fields, Ident, Lit, LitStr, Result, Token, parse_quote};

use crate::{duration, hygiene};

/// With a mistake, the type still gets its `Debug`, so that the compiler reports only that.
pub(crate) fn implement(input: TokenStream) -> Result<TokenStream> {
    let DeriveInput { ident, mut generics, attrs, data, .. } = syn::parse2(input)?;
    let (arms, mistake) = match arms(&ident, &attrs, &data) {
        Ok(arms) => (arms, None),
        Err(mistake) => (vec![quote!(_ => ::core::result::Result::Ok(()))], Some(mistake.into_compile_error())),
    };
    for parameter in generics.type_params_mut() {
        parameter.bounds.push(parse_quote!(::core::fmt::Debug));
    }
    let (parameters, arguments, conditions) = generics.split_for_impl();
    Ok(quote! {
        #mistake
        #[automatically_derived]
        impl #parameters ::core::fmt::Debug for #ident #arguments #conditions {
            fn fmt(&self, venturi_formatter: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
                match *self {
                    #(#arms,)*
                }
            }
        }
    })
}

fn arms(name: &Ident, attributes: &[Attribute], data: &Data) -> Result<Vec<TokenStream>> {
    match data {
        Data::Struct(data) => Ok(vec![arm(&quote!(Self), name, &data.fields, attributes)?]),
        Data::Enum(data) => {
            if let Some(attribute) = attributes.iter().find(|it| it.path().is_ident("task")) {
                return Err(syn::Error::new_spanned(attribute, "put this on each variant that it holds for"));
            }
            let of_variant = |variant: &syn::Variant| {
                let name = &variant.ident;
                arm(&quote!(Self::#name), name, &variant.fields, &variant.attrs)
            };
            data.variants.iter().map(of_variant).collect()
        }
        Data::Union(_) => Err(syn::Error::new_spanned(name, "an error is an enum or a struct")),
    }
}

/// It binds each field by its name, or as `_0`, `_1` and so on, for the expressions in its options.
fn arm(path: &TokenStream, name: &Ident, fields: &Fields, attributes: &[Attribute]) -> Result<TokenStream> {
    let binding = |(nth, field): (usize, &syn::Field)| {
        field.ident.clone().map_or_else(|| format_ident!("_{nth}"), hygiene::as_ours)
    };
    let bindings: Vec<Ident> = fields.iter().enumerate().map(binding).collect();
    let name = name.unraw().to_string();
    let (pattern, print) = match fields {
        Fields::Named(_) => {
            let labels = bindings.iter().map(|binding| binding.unraw().to_string());
            (
                quote!(#path { #(ref #bindings),* }),
                quote!(venturi_formatter.debug_struct(#name) #(.field(#labels, &#bindings))* .finish()),
            )
        }
        Fields::Unnamed(_) => (
            quote!(#path(#(ref #bindings),*)),
            quote!(venturi_formatter.debug_tuple(#name) #(.field(&#bindings))* .finish()),
        ),
        Fields::Unit => (quote!(#path), quote!(venturi_formatter.write_str(#name))),
    };

    let mut marks = Marks::default();
    for attribute in hygiene::task_attributes(attributes, &bindings) {
        attribute.parse_nested_meta(|option| marks.read(&option))?;
    }
    let body = match (marks, bindings.as_slice()) {
        (Marks { permanent: None, retry_after: None }, [inner]) if attributes.iter().any(is_of_wrapper) => quote! {
            if ::venturi::internal::is_meaning_asked() {
                ::core::fmt::Debug::fmt(#inner, venturi_formatter)
            } else {
                #print
            }
        },
        (Marks { permanent: None, retry_after: None }, _) => print,
        (Marks { permanent, retry_after }, _) => {
            let permanent = permanent.unwrap_or_else(|| quote!(false));
            let retry_after = retry_after.unwrap_or_else(|| quote!(::core::option::Option::None));
            quote!(::venturi::internal::debug_marked(#permanent, #retry_after, || #print))
        }
    };
    Ok(quote!(#pattern => #body))
}

/// With these attributes of thiserror a variant stands for its field, but has no source that leads
/// there.
fn is_of_wrapper(attribute: &Attribute) -> bool {
    attribute.path().is_ident("error")
        && (attribute.parse_args::<Ident>().is_ok_and(|word| word == "transparent")
            || attribute.parse_args::<LitStr>().is_ok_and(|message| message.value() == "{0}"))
}

/// The options of one variant, as expressions.
#[derive(Default)]
struct Marks {
    permanent: Option<TokenStream>,
    retry_after: Option<TokenStream>,
}

impl Marks {
    fn read(&mut self, option: &ParseNestedMeta<'_>) -> Result<()> {
        let earlier = if option.path.is_ident("permanent") {
            self.permanent.replace(permanent(option)?)
        } else if option.path.is_ident("retry_after") {
            self.retry_after.replace(retry_after(option)?)
        } else {
            return Err(option.error(
                "unknown option; write permanent, or retry_after = \"30s\". Without either, the job is retried",
            ));
        };
        earlier.map_or(Ok(()), |_| Err(option.error("this option is given twice; remove one")))
    }
}

fn permanent(option: &ParseNestedMeta<'_>) -> Result<TokenStream> {
    if !option.input.peek(Token![=]) {
        return Ok(quote!(true));
    }
    let condition: Expr = option.value()?.parse()?;
    Ok(quote!(#condition))
}

fn retry_after(option: &ParseNestedMeta<'_>) -> Result<TokenStream> {
    let advice = "write retry_after = \"30s\", or name a field with a Duration, as in retry_after = wait or _0";
    let value = option.value().map_err(|_| option.error(advice))?;
    let delay = if value.peek(Lit) {
        duration::value("delay", &value.parse().map_err(|error| syn::Error::new(error.span(), advice))?)?
    } else {
        let delay: Expr = value.parse().map_err(|error| syn::Error::new(error.span(), advice))?;
        quote!(#delay)
    };
    Ok(quote!(::venturi::internal::AsDelay::as_delay(&(#delay))))
}
