"""Turns rustdoc's JSON into Rust that uses each public item, one to a line. `scripts/release/freeze-release` runs it.

Arguments: the JSON, the commit, and the release's folder. Lines of earlier releases are left out.
"""
import json
import re
import sys
from pathlib import Path

crate = json.loads(Path(sys.argv[1]).read_text())
index = {int(id): item for id, item in crate["index"].items()}
names = {}  # the public path of each id
REEXPORTED = {"serde_core": "serde", "postgres_types": "tokio_postgres::types", "tracing_core": "tracing", "futures_core": "futures_lite"}
UNSTABLE = {"Freeze", "StructuralPartialEq", "UnsafeUnpin", "TrivialClone"}


def tagged(value):
    return (value, None) if isinstance(value, str) else next(iter(value.items()))


def exports(module, prefix):
    for item in map(index.get, module["inner"]["module"]["items"]):
        tag, inner = tagged(item["inner"])
        name, id = (inner["name"], inner["id"]) if tag == "use" else (item["name"], item["id"])
        name = f"{prefix}::{'r#async' if name == 'async' else name}"
        if tag == "module":
            yield from exports(item, name)
        elif name != "venturi::guide":  # Only rustdoc has this module.
            yield name, id


def foreign(id):
    """rustdoc gives the defining module, which is often private."""
    first, *modules, last = crate["paths"][str(id)]["path"]
    if first in ("core", "alloc", "std"):
        return f"std::{modules[0]}::{last}"
    modules = {"DeserializeOwned": ["de"], "RawValue": ["value"]}.get(last, [])
    first = REEXPORTED.get(first, first)
    return "::".join([first, *modules, last])


def angled(parts):
    return f"<{', '.join(parts)}>" if parts else ""


def arguments(args):
    if not args:
        return ""
    tag, it = tagged(args)
    if tag == "parenthesized":
        return f"({', '.join(map(ty, it['inputs']))}) -> {ty(it['output'])}"
    parts = [arg.get("lifetime") or ty(arg["type"]) for arg in it["args"]]
    for constraint in it["constraints"]:
        tag, to = tagged(constraint["binding"])
        parts.append(constraint["name"] + (f" = {ty(to['type'])}" if tag == "equality" else f": {bounds(to)}"))
    return angled(parts)


def path(it):
    return (names.get(it["id"]) or foreign(it["id"])) + arguments(it["args"])


def bound(it):
    tag, it = tagged(it)
    if tag == "outlives":
        return it
    if tag == "use":
        return f"use<{', '.join(tagged(part)[1] for part in it)}>"
    lifetimes = angled([param["name"] for param in it["generic_params"]])
    return (lifetimes and f"for{lifetimes} ") + "?" * (it["modifier"] == "maybe") + path(it["trait"])


def bounds(all):
    return " + ".join(map(bound, all))


def ty(it):
    tag, it = tagged(it or {"tuple": []})
    match tag:
        case "generic" | "primitive": return it
        case "resolved_path": return path(it)
        case "tuple": return f"({''.join(ty(part) + ', ' for part in it)})"
        case "slice": return f"[{ty(it)}]"
        case "array": return f"[{ty(it['type'])}; {it['len']}]"
        case "impl_trait": return f"(impl {bounds(it)})"
        case "dyn_trait":
            return f"(dyn {' + '.join(filter(None, [*(path(part['trait']) for part in it['traits']), it['lifetime']]))})"
        case "borrowed_ref":
            return f"&{it['lifetime'] + ' ' if it['lifetime'] else ''}{'mut ' * it['is_mutable']}{ty(it['type'])}"
        case "qualified_path": return f"<{ty(it['self_type'])} as {path(it['trait'])}>::{it['name']}"
    raise NotImplementedError(tag)


def named(generics):
    return [it for it in generics["params"] if not it["kind"].get("type", {}).get("is_synthetic")]


def declare(*all, more=()):
    """The parameters and the where clause of these generics."""
    params, clauses = list(more), []
    for generics in all:
        for param in named(generics):
            tag, it = tagged(param["kind"])
            if tag == "const":
                params.append(f"const {param['name']}: {ty(it['type'])}")
                continue
            limits = " + ".join(it["outlives"]) if tag == "lifetime" else bounds(it["bounds"])
            params.append(param["name"] + (limits and f": {limits}"))
        clauses += [f"{ty(it['type'])}: {bounds(it['bounds'])}" for _, it in map(tagged, generics["where_predicates"])]
    return angled(sorted(params, key=lambda it: it[0] != "'")), " where " * bool(clauses) + ", ".join(clauses)


def call(name, it, *outer, more=()):
    """A function with the released signature that calls today's."""
    inputs, output = [ty(type) for _, type in it["sig"]["inputs"]], ty(it["sig"]["output"])
    if inputs and it["sig"]["inputs"][0][0] == "self" and re.match("&[^']", inputs[0]):
        more, inputs[0] = [*more, "'s"], "&'s " + inputs[0][1:]
        output = re.sub("&(?!')", "&'s ", output).replace("'_", "'s")
    params, where = declare(*outer, it["generics"], more=more)
    types = angled([param["name"] for param in named(it["generics"]) if "lifetime" not in param["kind"]])
    body = f"{name}{types and '::' + types}({', '.join(f'a{n}' for n in range(len(inputs)))})"
    inputs = ", ".join(f"a{n}: {type}" for n, type in enumerate(inputs))
    if it["header"]["is_async"]:
        # Whether a generic future is Send depends on its arguments.
        is_generic = any("type" in param["kind"] for generics in (*outer, it["generics"]) for param in generics["params"])
        body = f"{body}.await" if is_generic else f"super::send({body}).await"
    before = "const " * it["header"]["is_const"] + "async " * it["header"]["is_async"]
    return f"{before}fn f{params}({inputs}) -> {output}{where} {{ {body} }}"


def member(name, item, generics, more=()):
    tag, it = tagged(item["inner"])
    if tag == "function":
        return call(name, it, generics, more=more)
    params, where = declare(generics, more=more)
    if tag == "assoc_const":
        return f"fn f{params}(){where} {{ let _: {ty(it['type'])} = {name}; }}"
    return f"fn f{params}(a: {name}) -> impl {bounds(it['bounds']) or 'Sized'}{where} {{ a }}"


def implementation(it):
    if it["blanket_impl"] or it["is_negative"] or it["trait"] and it["trait"]["path"] in UNSTABLE:
        return
    own = ty(it["for"])
    if it["trait"]:
        params, where = declare(it["generics"])
        if it["is_synthetic"]:
            # An auto trait does not repeat the bounds of its type.
            params, _ = declare(tagged(index[it["for"]["resolved_path"]["id"]]["inner"])[1]["generics"])
        types = [(index[id]["name"], index[id]["inner"].get("assoc_type")) for id in it["items"]]
        trait = (path(it["trait"]) + angled([f"{name} = {ty(to['type'])}" for name, to in types if to])).replace("><", ", ")
        if re.search("&(?!')", trait):
            trait = "for<'r> " + re.sub("&(?!')", "&'r ", trait)
        yield own, params, where, trait
    else:
        for item in map(index.get, it["items"]):
            yield re.sub(r"\bSelf\b", own, member(f"<Self>::{item['name']}", item, it["generics"]))


def implementations(ids):
    traits = {}
    for line in (line for id in ids for line in implementation(index[id]["inner"]["impl"])):
        if isinstance(line, str):
            yield line
        else:
            traits.setdefault(line[:3], []).append(line[3])
    for (own, params, where), all in traits.items():
        names = " + ".join(sorted(all))
        # A slice can only be passed by reference.
        given, returned = (f"&{own}", f"&(impl {names} + ?Sized)") if own.startswith("[") else (own, f"impl {names}")
        yield f"fn f{params}(a: {given}) -> {returned}{where} {{ a }}"


def data(name, item, tag, it):
    """Takes a struct or each variant apart. Without `non_exhaustive`, there may be no further field or variant."""
    params, where = declare(it["generics"])
    head = f"fn f{params}(a: {name}{angled([param['name'] for param in named(it['generics'])])}){where}"
    shapes = [(name, item)] if tag == "struct" else [(f"{name}::{index[id]['name']}", index[id]) for id in it["variants"]]
    for shape, part in shapes:
        form, kind = tagged(tagged(part["inner"])[1]["kind"])
        ids = kind if form == "tuple" else kind["fields"] + [None] * kind["has_stripped_fields"] if kind else []
        fields = [index[id] for id in ids if id is not None]
        is_open = None in ids or "non_exhaustive" in part["attrs"]
        pattern = "".join(f"{field['name']}: a{n}, " for n, field in enumerate(fields)) + ".." * is_open
        checks = "".join(f"let _: {ty(field['inner']['struct_field'])} = a{n}; " for n, field in enumerate(fields))
        if fields or tag == "enum" or not is_open:
            yield f"{head} {{ if let {shape} {{ {pattern}}} = a {{ {checks}}} }}"
    if tag == "enum" and "non_exhaustive" not in item["attrs"]:
        yield f"{head} {{ let ({' | '.join(shape + ' { .. }' for shape, _ in shapes)}) = a; }}"


def definition(item):
    tag, it = tagged(item["inner"])
    if tag == "assoc_type":
        return f"type {item['name']} = ();"
    if tag == "assoc_const":
        return f"const {item['name']}: {ty(it['type'])} = panic!();"
    params, where = declare(it["generics"])
    inputs, output = ", ".join(f"{name}: {ty(type)}" for name, type in it["sig"]["inputs"]), ty(it["sig"]["output"])
    body = "std::future::pending()" if output.startswith("(impl std::future") else "loop {}"
    return f"fn {item['name']}{params}({inputs}) -> {output}{where} {{ {body} }}"


def trait(name, it):
    """Calls each item. Implements the trait with the required items, and with all."""
    name += angled([param["name"] for param in named(it["generics"])])
    items = list(map(index.get, it["items"]))
    for item in items:
        yield re.sub(r"\bSelf\b", "This", member(f"<Self as {name}>::{item['name']}", item, it["generics"], [f"Self: {name}"]))
    params, where = declare(it["generics"], more=["This"])
    if it["bounds"]:
        where += f"{',' if where else ' where'} Self: {bounds(it['bounds'])}"
    defaults = {"function": "has_body", "assoc_const": "value", "assoc_type": "type"}
    required = [item for item in items for tag, inner in [tagged(item["inner"])] if not inner[defaults[tag]]]
    # Such a trait only names its bounds, and has one implementation for all types.
    is_alias = f"<Self as {name}>" in bounds(it["bounds"])
    for some in () if is_alias else (required, items):
        yield f"struct Own<T>(T); impl{params} {name} for Own<This>{where} {{ {' '.join(map(definition, some))} }}"
    if it["is_dyn_compatible"] and not is_alias:
        yield f"fn f{declare(it['generics'])[0]}(_: &dyn {name}) {{}}"
    yield from implementations(it["implementations"])


def uses(name, id):
    yield f"use {name};"
    if id not in index or names[id] != name:
        return
    tag, it = tagged(index[id]["inner"])
    match tag:
        case "function": yield call(name, it)
        case "struct" | "enum": yield from [*data(name, index[id], tag, it), *implementations(it["impls"])]
        case "trait": yield from trait(name, it)
        case "type_alias": yield f"fn f(a: Vec<{name}>) -> Vec<{ty(it['type'])}> {{ a }}"
        case _: raise NotImplementedError(tag)


public = sorted(exports(index[crate["root"]], "venturi"))
for name, id in public:
    if id in index:
        names.setdefault(id, name)
out = Path(sys.argv[3])
earlier = [file for file in Path(__file__).parent.parent.glob("schema_*/**/api.rs") if file.parent != out]
known = {line for file in earlier for line in file.read_text().splitlines()}
lines = dict.fromkeys(f"const _: () = {{ {line} }};" for name, id in public for line in uses(name, id))
head = f"//! Written by `scripts/release/freeze-release {sys.argv[2]}`. Never edit it.\n\n"
(out / "api.rs").write_text(head + "".join(line + "\n" for line in lines if line not in known))
