"""Every troupe command in the manual and in the help's examples uses commands and options that exist."""

import re
import shlex

from commands import ROOT, all_commands
from report import Cases, check, check_equal, main

cases = Cases("commands of the manual")
# The program at the start of a command, with a path, variables or a wrapper in front.
START = re.compile(
    r"(?:^\s*(?:\$ )?|[|;&(]\s*| -- |\bexec (?:-\w+ )*\S+ )(?:\w+=\S+ |sudo (?:-u \S+ )?|time |do |until |while )*"
    r"(?:[\w./-]*/)?troupe (?=[a-z-])"
)


def options_of(path):
    return {name: option for option in all_commands()[path]["options"] for name in option["names"]}


def words_of(line):
    """Up to the end of the shell's command, or to a remark that is set off by blanks."""
    line = re.sub(r"[<$]\([^)]*\)", "VALUE", line.replace("...", ""))
    command = re.match(r"""(?:'[^']*'|"(?:\\.|[^"\\])*"|(?!  | #| \d>)[^|;&<>)'"])*""", line)[0]
    return [word.strip("[]") for word in shlex.split(command.rstrip("\\"))]


def problem_of(line, is_complete):
    """A command in running text need not be complete."""
    path, given, arguments, words = (), [], [], words_of(line)
    while words:
        word = words.pop(0)
        if word == "--" and "--exec" in given:
            break
        is_family = all_commands()[path]["commands"]
        if re.match(r"--?[A-Za-z]", word):
            name = word.partition("=")[0] if word.startswith("--") else word[:2]
            given.append(name)
            option = options_of(("topic", "list") if is_family else path).get(name, {})
            is_bare_wait = name == "--wait" and not (words and re.match(r"\d|DURATION", words[0]))
            if (option.get("takes_value") or name == "--format") and word == name and not is_bare_wait:
                if is_complete and not words:
                    return f"{name} needs a value"
                words = words[1:]
        elif not is_family:
            arguments += [word] if word != "--" else []
        elif (*path, word) in all_commands():
            path = (*path, word)
        else:
            return None if word.isupper() else f"no command {word}"
    command = all_commands()[path]
    if unknown := set(given) - set(options_of(path)) - ({"--format"} if "--format json" in line else set()):
        return f"no option {min(unknown)}"
    if len(arguments) > len(command["arguments"]) and not any(one["repeats"] for one in command["arguments"]):
        return "too many arguments"
    if not is_complete or "..." in line or {"--help", "--topic", "--group", "--config"} & set(given):
        return None
    for option in command["options"]:
        if option["required"] and not {"--config", *given} & set(option["names"]):
            return f"{option['names'][-1]} is required"
    return "too few arguments" if len(arguments) < sum(one["required"] for one in command["arguments"]) else None


def commands_in(text):
    """Pairs of a command without the program's name, and whether it stands in a code block."""
    prose, is_fenced = [], False
    for line in re.sub(r" *\\\n *", " ", text).splitlines():
        if line.lstrip().startswith("```"):
            is_fenced = not is_fenced
        elif is_fenced or (line.startswith(("    ", "  troupe ")) and "`" not in line):
            yield from ((line[found.end() :], True) for found in START.finditer(line))
        else:
            prose.append(line.strip())
    for span in re.findall(r"`([^`]+)`", " ".join(prose)):
        yield from ((span[found.end() :], False) for found in START.finditer(span))
        # Running text often leaves out the program's name.
        if found := re.fullmatch(r"([a-z]+)(?= )( [a-z-]+$)?(.* \[?--?[a-z].*)?", span):
            command = all_commands().get((found[1],))
            if command and (found[3] or command["commands"]):
                yield span, False


def problems_in(text):
    return [
        f"{line}: {problem}" for line, is_complete in commands_in(text) if (problem := problem_of(line, is_complete))
    ]


@cases.case
def planted_errors_are_found():
    for text in (
        "Run `cluster elect --unclean`.",
        "Run `troupe topic\nlist --all`.",
        "    echo a | build/troupe produce t \\\n      --keys k",
        "```sh\nsudo -u troupe troupe status now\n```",
        "    troupe link create old",
        "    troupe topic create",
        "    kubectl exec troupe-0 -- troupe consume t --from",
    ):
        check_equal(len(problems_in(text)), 1, f"problems in {text!r}")


@cases.case
def the_manual_and_the_help_match_the_program():
    texts = {str(page.relative_to(ROOT)): page.read_text() for page in [ROOT / "README.md", *ROOT.glob("docs/**/*.md")]}
    texts |= {f"help {' '.join(path)}": one["footer"] + one["description"] for path, one in all_commands().items()}
    problems = [f"{name}: {problem}" for name, text in texts.items() for problem in problems_in(text)]
    check(not problems, "\n" + "\n".join(problems))
    return f"{sum(len(list(commands_in(text))) for text in texts.values())} commands"


if __name__ == "__main__":
    main(cases)
