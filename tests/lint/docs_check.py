#!/usr/bin/env python3
"""Checks the documents against the tree: the folder map, links and their headings, paths, make targets, the page index,
excerpts and length of the examples, and the messages that the troubleshooting page quotes. Also checks the paths of pages
that other files name.

    docs_check.py [ROOT]        check the tree
    docs_check.py --self-test   check the check
"""

import os
import re
import subprocess
import sys
import tempfile

MAP = re.compile(r"<!-- map: begin -->(.*?)<!-- map: end -->", re.S)
ENTRY = re.compile(r"^\s+(\S+)/\s", re.M)
FENCED = re.compile(r"^```.*?^```$", re.S | re.M)
CODE = re.compile(r"`([^`\n]+)`")
# Inline links and images, link definitions, and HTML attributes.
LINK = re.compile(r"""\]\(([^)\s]+)(?: "[^"]*")?\)|^\[[^\]]+\]: +(\S+)|\b(?:href|src)="([^"]+)\"""", re.M)
HEADING = re.compile(r"^#+ (.*)$", re.M)
PAGE_PATH = re.compile(r"(?<![\w/.-])(?:\.\./)*(docs/[\w/-]+\.(?:md|png|svg))(?:#([\w-]+))?")
FILE_PATH = re.compile(r"(?<![\w/.$<-])([\w.]+)/[\w/-]+\.(?:[ch]pp|py|sh|toml|yaml|json|cmake|txt)\b")
# A C++ block after a paragraph that links to an example.
EXCERPT = re.compile(r"\]\((?:\.\./)*(examples/\w+\.cpp)\)(?:(?!\n\n).)*\n\n```cpp\n(.*?)```", re.S)
MESSAGE_TABLE = re.compile(r"^\|(.*[Mm]essage.*)\|\n\|[-|]+\n((?:\|.*\n)+)", re.M)
SNIPPET_PAGES = [f"docs/{name}.md" for name in ("actors", "actor-state", "calls", "entities", "sagas")]
SNIPPET_TEST = "tests/integration/worker/manual_snippets.cpp"
INDEX, TROUBLESHOOTING = "docs/README.md", "docs/troubleshooting.md"
PRODUCT = ("actors/", "cli/", "config/", "runtime/")
TARGET = re.compile(r"`make ([a-z-]+)`|^\s+make ([a-z-]+)\b", re.M)
RULE = re.compile(r"^([a-z-]+):.*## ", re.M)
EXAMPLE_LINES = 100  # as the map says
UNMAPPED = {".git", "build", "troupe-data", ".cache"}


def read(root, path):
    with open(os.path.join(root, path), encoding="utf-8", errors="replace") as file:
        return file.read()


def files(root):
    """Those that git does not ignore, or simply all where there is no git."""
    git = subprocess.run(["git", "-C", root, "ls-files", "--cached", "--others", "--exclude-standard"], check=False,
                         capture_output=True, text=True)
    found = git.stdout.splitlines() if git.returncode == 0 else []
    if not found:
        for folder, inner, names in os.walk(root):
            inner[:] = set(inner) - UNMAPPED
            found += [os.path.relpath(os.path.join(folder, name), root) for name in names]
    return sorted(path for path in found if os.path.isfile(os.path.join(root, path)))


def folders(root):
    """The folders at the top that git knows, or simply all where there is no git."""
    git = subprocess.run(["git", "-C", root, "ls-files"], check=False, capture_output=True, text=True)
    if git.returncode == 0 and git.stdout:
        return {path.split("/")[0] for path in git.stdout.split("\n") if "/" in path}
    return {name for name in os.listdir(root) if os.path.isdir(os.path.join(root, name))} - UNMAPPED


def documents(root):
    return [path for path in files(root) if path.endswith(".md")]


def anchors(text):
    """As GitHub names them: a repeated heading gets -1, -2 and so on."""
    names = [re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in HEADING.findall(FENCED.sub("", text))]
    return {f"{name}-{repeats}" if (repeats := names[:i].count(name)) else name for i, name in enumerate(names)}


def target_problems(root, path, target, anchor):
    if not os.path.exists(os.path.join(root, target)):
        yield f"{path}: {target} does not exist"
    elif anchor and target.endswith(".md") and anchor not in anchors(read(root, target)):
        yield f"{path}: {target} has no heading #{anchor}"


def link_problems(root):
    indexed = {INDEX}
    for path in documents(root):
        for groups in LINK.findall(CODE.sub("", FENCED.sub("", read(root, path)))):
            link, _, anchor = "".join(groups).partition("#")
            if "://" in link:
                continue
            target = os.path.normpath(os.path.join(os.path.dirname(path), link)) if link else path
            yield from target_problems(root, path, target, anchor)
            if path == INDEX:
                indexed.add(target)
    for path in documents(root):
        if path.startswith("docs/") and path not in indexed:
            yield f"{path}: not listed in {INDEX}"


def path_problems(root):
    """Paths outside links: of pages in any file, and of sources in a page. The changelog may name what is gone."""
    tops = folders(root)
    for path in files(root):
        if path in ("CHANGELOG.md", "tests/lint/docs_check.py"):
            continue
        text = read(root, path)
        if path.endswith(".md"):
            text = re.sub(r"\]\([^)]*\)", "", text)
            for found in FILE_PATH.finditer(text):
                if found[1] in tops and "NAME" not in found[0]:
                    yield from target_problems(root, path, found[0], "")
        for target, anchor in PAGE_PATH.findall(text):
            yield from target_problems(root, path, target, anchor)


def excerpt_problems(root):
    for path in documents(root):
        for example, code in EXCERPT.findall(read(root, path)):
            source = read(root, example) if os.path.exists(os.path.join(root, example)) else ""
            for line in map(str.strip, code.splitlines()):
                if not line.startswith("//") and line not in source:
                    yield f"{path}: {example} does not contain: {line}"


def snippet_problems(root):
    """Each C++ snippet of these pages is in one program that a test runs, apart from layout, comments and `...`."""

    def bare(code):
        return re.sub(r"//.*|/\*|\*/|\s", "", code)

    programs = [path for path in files(root) if path == SNIPPET_TEST or re.fullmatch(r"examples/.*pp", path)]
    sources = [bare(read(root, path)) for path in programs]
    for page in sorted(set(SNIPPET_PAGES) & set(documents(root))):
        for code in re.findall(r"```cpp\n(.*?)```", read(root, page), re.S):
            parts = [part for line in code.splitlines() for part in bare(line).rstrip(";").split("...")]
            if missing := min(([part for part in parts if part not in source] for source in sources), key=len):
                yield f"{page}: neither an example nor {SNIPPET_TEST} has the snippet with: {missing[0]}"


def message_problems(root):
    """In a column of messages, each part between two `...` must be in a source file, where literals may span lines."""
    sources = (read(root, path) for path in files(root) if path.startswith(PRODUCT) and path.endswith("pp"))
    code = re.sub(r'"\s*\n\s*"', "", "\n".join(sources))
    for header, rows in MESSAGE_TABLE.findall(read(root, TROUBLESHOOTING)):
        column = next(i for i, title in enumerate(header.split("|"), 1) if "message" in title.lower())
        for message in (quoted for row in rows.splitlines() for quoted in CODE.findall(row.split("|")[column])):
            if any(part.strip() not in code for part in message.split("...")):
                yield f"{TROUBLESHOOTING}: no source file has the message: {message}"


def check(root):
    problems = [*link_problems(root), *path_problems(root), *excerpt_problems(root), *message_problems(root)]
    problems += snippet_problems(root)
    mapped = MAP.search(read(root, "README.md"))
    named = set(ENTRY.findall(mapped.group(1))) if mapped else set()
    problems += [f"README.md: the map lacks {name}/" for name in sorted(folders(root) - named)]
    problems += [f"README.md: the map names {name}/, which is not there" for name in sorted(named - folders(root))]
    targets = set(RULE.findall(read(root, "Makefile")))
    for path in documents(root):
        text = read(root, path)
        for match in TARGET.finditer(text):
            if (match.group(1) or match.group(2)) not in targets:
                problems.append(f"{path}: there is no make {match.group(1) or match.group(2)}")
    examples = os.path.join(root, "examples")
    for name in sorted(os.listdir(examples)) if os.path.isdir(examples) else []:
        if name.endswith(".cpp") and (lines := read(root, f"examples/{name}").count("\n")) >= EXAMPLE_LINES:
            problems.append(f"examples/{name}: {lines} lines, but README.md says that each has under a hundred")
    return problems


def self_test():
    tree = {
        "README.md": "<!-- map: begin -->\n    docs/   text\n    cli/   code\n    examples/   code\n<!-- map: end -->\n"
                     "`make test` [x](docs/a.md#b) [y](https://z) [a](examples/a.cpp)\n\n```cpp\nf();\n```\n",
        "docs/README.md": "[a](a.md#b-1) [b](b.md) [c](calls.md) [t](troubleshooting.md)\n",
        "docs/troubleshooting.md": "| Error | Message |\n|---|---|\n| `E` | `the disk ... is nearly full` |\n",
        "cli/a.cpp": '// docs/a.md#b\nwarn("the disk {} is "\n     "nearly full");\n',
        "Makefile": "test: ## runs\n",
        "docs/a.md": "# B\n    make test   # all\n[up](../README.md) `cli/a.cpp`\n## B\n```\n# c\n```\n",
        "docs/b.md": "b\n",
        "docs/calls.md": "c\n",
        "examples/a.cpp": "f();" + "\n" * 99,
    }
    bad = {
        "a folder off the map": ("runtime/a.cpp", ""),
        "a folder that is gone": ("README.md", tree["README.md"].replace("text\n", "text\n    lost/   x\n")),
        "a dead link": ("docs/b.md", "[a](b/c.md)\n"),
        "a target that is not there": ("docs/b.md", "`make coffee`\n"),
        "a missing heading": ("docs/b.md", "[a](a.md#c)\n"),
        "a missing image": ("docs/b.md", '![a](a.png "title")\n'),
        "a missing image in HTML": ("docs/b.md", '<img src="a.png">\n'),
        "a dead link definition": ("docs/b.md", "[a]: c.md\n"),
        "a dead link outside docs": ("examples/README.md", "[a](a.md)\n"),
        "a comment that names a missing page": ("cli/b.cpp", "// See docs/c.md.\n"),
        "a comment that names a missing heading": ("cli/b.cpp", "// See docs/a.md#d.\n"),
        "a missing source file": ("docs/b.md", "    python3 cli/b.py\n"),
        "a reworded message": ("cli/a.cpp", 'warn("the disk {} is almost full");\n'),
        "an outdated excerpt in a page": ("docs/b.md", "[a](../examples/a.cpp):\n\n```cpp\ng();\n```\n"),
        "a snippet that is not compiled": ("docs/calls.md", "```cpp\ng();\n```\n"),
        "an unlisted page": ("docs/design/c.md", "c\n"),
        "an outdated excerpt": ("examples/a.cpp", "g();\n"),
        "an example of a hundred lines": ("examples/a.cpp", "f();" + "\n" * 100),
    }
    for name, planted in {"nothing": None, **bad}.items():
        with tempfile.TemporaryDirectory() as root:
            for path, text in {**tree, **(dict([planted]) if planted else {})}.items():
                os.makedirs(os.path.dirname(os.path.join(root, path)), exist_ok=True)
                with open(os.path.join(root, path), "w", encoding="utf-8") as file:
                    file.write(text)
            found = check(root)
            assert len(found) == (1 if planted else 0), f"planted '{name}': {found}"
    print(f"self-test: {len(bad)} planted violations found")


def main():
    if sys.argv[1:] == ["--self-test"]:
        return self_test()
    root = sys.argv[1] if len(sys.argv) > 1 else os.path.join(os.path.dirname(os.path.abspath(__file__)), "../..")
    problems = check(root)
    print("\n".join(problems) or "docs: map, links and targets are as the tree has them")
    sys.exit(1 if problems else 0)


if __name__ == "__main__":
    main()
