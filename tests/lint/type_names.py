"""Keeps the names of actor types in actors/builtin. Other product code asks a type's traits, so that a program's own
type gets the same treatment as a built-in one.

    type_names.py ROOT | --self-test
"""

import re
import sys
from pathlib import Path

PRODUCT = ("actors", "cli", "config", "include", "runtime")
BUILTIN = "actors/builtin/"
# These are also a command and a URL scheme, so only a comparison with a type counts.
COMMON_WORDS = {"copy", "http"}
COMMENT = re.compile(r"(?<![:\"'])//[^\n]*")
EQUALS = r"\s*[!=]==?\s*"


def builtin_names(root):
    source = (root / BUILTIN / "builtin_actors.cpp").read_text()
    names = set(re.findall(r'(?:\{|script_type = )"(\w+)"(?:,\s*topic_use|;)', source))
    assert names > COMMON_WORDS | {"lua"}, f"cannot read the table of built-in types: {names}"
    return names


def rules(names):
    literal = f"[\"'](?:{'|'.join(sorted(names))})[\"']"
    distinct = f"[\"'](?:{'|'.join(sorted(names - COMMON_WORDS))})[\"']"
    comparison = (
        rf"type\w*{EQUALS}{literal}|{literal}{EQUALS}[\w.>-]*type\b"
        rf"|(?:actor|definition)(?:\.|->)type{EQUALS}[\"']\w+|{distinct}"
    )
    return [
        (re.compile(comparison), "ask the type's traits instead of its name: see include/troupe/handler_traits.hpp"),
        (re.compile(r"\b(?:find|contains|includes|indexOf)\(\s*[\"']expired"), "ask handler_traits::takes_timers"),
    ]


def violations(path, text, patterns):
    if path.startswith(BUILTIN):
        return []
    code = COMMENT.sub("", text)
    return [
        f"{path}:{code.count(chr(10), 0, match.start()) + 1}: {match[0]}: {why}"
        for pattern, why in patterns
        for match in pattern.finditer(code)
    ]


def self_test():
    patterns = rules({"copy", "http", "lua", "delay"})
    planted = [
        'if (actor.type == "lua")',
        'builtin_type != "http"',
        '"copy" == wanted.type',
        'definition->type == "ledger"',
        'return type === "delay" && topic;',
        'std::array<std::string_view, 2> quiet{"copy", "delay"};',
        'script.find("expired")',
    ]
    for line in planted:
        found = violations("cli/a.cpp", f"\n{line}\n", patterns)
        assert len(found) == 1 and found[0].startswith("cli/a.cpp:2:"), f"planted {line}: {found}"
        assert not violations(BUILTIN + "a.cpp", line, patterns), line
    for line in ('scheme == "http"', "stored.type == actor.type", '// as type == "lua"', 'group.type === "share"'):
        assert not violations("cli/a.cpp", line, patterns), line
    print(f"self-test: {len(planted)} planted violations found")


def check(root):
    patterns = rules(builtin_names(root))
    sources = [path for top in PRODUCT for path in (root / top).rglob("*") if path.suffix in (".cpp", ".hpp", ".js")]
    return [
        problem
        for path in sorted(sources)
        for problem in violations(str(path.relative_to(root)), path.read_text(), patterns)
    ]


if __name__ == "__main__":
    if sys.argv[1] == "--self-test":
        self_test()
    else:
        sys.exit("\n".join(check(Path(sys.argv[1]))) or None)
