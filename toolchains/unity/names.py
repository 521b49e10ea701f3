"""Reads the names that a C++ file declares at namespace scope, and the names that it uses.

This is a lexer, not a parser. Where the text is ambiguous it reports too many names, never too few, and it marks a file
as `alone` if the file has a construct whose effect on other files it cannot list.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from itertools import pairwise
from typing import NamedTuple

TOKEN = re.compile(
    r"""//[^\n]*|/\*.*?\*/|^[ \t]*\#(?:\\\n|[^\n])*|R"(\w*)\(.*?\)\1"|"(?:\\.|[^"\\\n])*"|\d[\w.']*|'(?:\\.|[^'\\\n])+'"""
    r"|\w+|::|->|\S",
    re.DOTALL | re.MULTILINE,
)
INCLUDE = re.compile(r'#\s*include\s*(["<][^">]+[">])')
DEFINE = re.compile(r"#\s*define\s+(\w+)")
CLOSING = {"(": ")", "[": "]", "{": "}"}
TYPE_KEYWORDS = {"struct", "class", "union", "enum"}
BUILT_IN_TYPES = {"auto", "bool", "char", "double", "float", "int", "long", "short", "signed", "unsigned", "void"}
NOT_NAMES = {"__attribute__", "alignas", "const", "decltype", "final", "noexcept", "requires", "static_assert"}
NOT_NAMES |= TYPE_KEYWORDS | BUILT_IN_TYPES
# These macros declare only unique names. The body of a TEST_SUITE is a namespace of its own.
UNIQUE_MACROS = {"TEST_CASE", "TEST_CASE_FIXTURE", "TEST_CASE_TEMPLATE", "TEST_SUITE"}
# These declare std::quoted, which a call of the project's `quoted` would find through its argument.
WITH_QUOTED = {"<filesystem>", "<iomanip>", "<nlohmann/json.hpp>"}


class Entity(NamedTuple):
    """Two declarations with equal entities declare the same thing."""

    name: str
    namespace: str
    signature: str  # a function's parameter types, an alias's text, "type" or "macro"
    owner: str  # the declaring file, if no other file can declare the same thing

    @property
    def is_function(self) -> bool:
        return self.signature.startswith("(")


@dataclass
class Names:
    includes: list[str] = field(default_factory=list)  # with their quotes or angle brackets
    declared: set[Entity] = field(default_factory=set)
    used: set[str] = field(default_factory=set)  # looked up by scope: not after `.`, `->`, `std::` or `Class::`
    untyped: set[str] = field(default_factory=set)  # those of `used` that appear without a call, or with a braced first argument
    qualified: set[str] = field(default_factory=set)  # after `.`, `->` or `::`
    local: set[str] = field(default_factory=set)  # declared as static or in an unnamed namespace
    words: set[str] = field(default_factory=set)  # every token
    directives: set[str] = field(default_factory=set)  # each `using namespace`, with the namespace that it stands in
    alone: bool = False


def is_name(token: str) -> bool:
    return token.isidentifier() and token not in NOT_NAMES


def end_of_group(tokens: list[str], start: int) -> int:
    """The index after the bracket that closes the one at `start`."""
    opening, closing, depth = tokens[start], CLOSING[tokens[start]], 0
    for at in range(start, len(tokens)):
        depth += (tokens[at] == opening) - (tokens[at] == closing)
        if depth == 0:
            return at + 1
    return len(tokens)


def declarations(tokens: list[str]) -> Iterator[tuple[list[str], list[list[str]]]]:
    """Each declaration at namespace scope, with the namespaces around it. A part is one token or one bracketed group."""
    namespaces: list[str] = []
    parts: list[list[str]] = []
    at = 0
    while at < len(tokens):
        token, heads = tokens[at], [part[0] for part in parts]
        if token == "{" and ("namespace" in heads or heads == ["extern", '"C"']):
            namespaces.append("".join(heads[1:]))
            parts, at = [], at + 1
        elif token == "}":
            if parts:  # a macro without a semicolon
                yield namespaces, parts
            del namespaces[-1:]
            parts, at = [], at + 1
        else:
            end = end_of_group(tokens, at) if token in CLOSING else at + 1
            parts.append(tokens[at:end])
            at = end
            if token == ";" or (token == "{" and "(" in heads and at < len(tokens) and tokens[at] not in ",;(){"):
                yield namespaces, parts
                parts = []


def signature_of(parameters: list[str]) -> str:
    """A parameter list without the parameters' names and default values."""
    kept: list[str] = []
    in_default = False
    for token, following in pairwise(parameters):
        in_default = token == "=" or (in_default and token != ",")
        is_parameter_name = is_name(token) and following in ",)=" and kept[-1] not in ("(", ",", "::", "<", "const")
        if not in_default and not is_parameter_name:
            kept.append(token)
    return " ".join(kept)


def declared_by(parts: list[list[str]]) -> Iterator[tuple[str, str]]:
    """The unqualified names that one declaration introduces, with their signatures; "" for a variable."""
    heads = [part[0] for part in parts]
    if heads[0] == "using" and "=" not in heads:
        yield from ((name, "") for name, following in pairwise(heads) if following in ",;")
        return
    if "enum" in heads and not {"class", "struct"} & set(heads):
        yield from ((token, "") for part in parts if part[0] == "{" for token in part if is_name(token))
    angles, in_initializer = 0, False
    for at, (token, following) in enumerate(pairwise(heads)):
        before = heads[at - 1] if at else ""
        if in_initializer:
            in_initializer = token != ","
        elif token == "operator":
            if before != "::":
                yield token, ""
            return
        elif token in "<>":
            angles += 1 if token == "<" else -1
        elif angles > 0:
            continue
        elif token in (":", "->"):  # base classes, member initializers or a return type follow
            return
        elif token == "=":
            in_initializer = True
        elif parts[at][:2] in (["(", "*"], ["(", "&"]):  # a pointer to a function or to an array
            yield from ((name, "") for name in parts[at] if is_name(name))
        elif is_name(token) and before not in ("::", "~") and following in ("(", "=", "{", "[", ";", ",", ":", "final"):
            is_function = following == "("
            yield token, "type" if before in TYPE_KEYWORDS else signature_of(parts[at + 1]) if is_function else ""


def add_directive(names: Names, path: str, line: str, is_late: bool) -> None:
    if include := INCLUDE.match(line):
        names.includes.append(include.group(1))
        names.alone |= is_late
        if include.group(1) in WITH_QUOTED:
            names.declared.add(Entity("quoted", "std", "( std :: string", ""))
    elif define := DEFINE.match(line):
        names.declared.add(Entity(define.group(1), "", "macro", path))
        names.alone = True
    else:
        names.alone = True  # #if, #undef, #pragma


def add_declaration(names: Names, path: str, namespaces: list[str], parts: list[list[str]]) -> None:
    heads = [part[0] for part in parts]
    namespace = "::".join(filter(None, namespaces))
    if heads[:2] in (["using", "namespace"], ["using", "enum"]):
        names.directives.add(f"{namespace}: {' '.join(heads)}")
        return
    if heads[0] in UNIQUE_MACROS:
        return
    if heads[0] == "using" and heads[2] == "=":  # C++ allows repeating an alias, and rejects one that differs
        scope = "::".join(namespaces)
        names.declared.add(Entity(heads[1], scope, "alias " + " ".join(t for part in parts for t in part), ""))
        return
    is_macro = heads[0].isupper() and heads[1:2] == ["("]
    is_specialization = heads[:3] == ["template", "<", ">"] or namespace.split("::")[0] in ("std", "doctest")
    names.alone |= is_macro or is_specialization
    is_local = "" in namespaces or "static" in heads
    for name, signature in declared_by(parts):
        names.declared.add(Entity(name, namespace, signature, path if is_local or not signature else ""))
        names.alone |= name == "operator"
        if is_local:
            names.local.add(name)


def read_names(path: str, text: str) -> Names:
    names = Names()
    tokens: list[str] = []
    for match in TOKEN.finditer(text):
        token = match.group().lstrip()
        if token.startswith("#"):
            add_directive(names, path, token, is_late=bool(tokens))
        elif not token.startswith(("//", "/*")):
            tokens.append(token)
    for namespaces, parts in declarations([*tokens, "}"]):
        add_declaration(names, path, namespaces, parts)
    padded = ["", "", *tokens, ";"]
    for at, token in enumerate(tokens):
        scope, before = padded[at : at + 2]
        is_member = before in (".", "->") or (before == "::" and (scope == "std" or scope[:1].isupper()))
        if before in (".", "->", "::"):
            names.qualified.add(token)
        if is_name(token) and not is_member:
            names.used.add(token)
            if padded[at + 3] != "(" or padded[at + 4] == "{":
                names.untyped.add(token)
    names.words = set(tokens)
    return names
