"""The program of tests/system/typed_records, whose actors pass orders on in each schema format."""

import json

import node
from commands import run

PROGRAM = str(node.ROOT.joinpath(node.BINARY).parent / "tests/system/typed_records/relay")


def topology(formats, **actor):
    """An actor from FORMAT-in to FORMAT-out for each format."""
    topics = ["invalid", *(f"{name}-{end}" for name in formats for end in ("in", "out"))]
    text = "".join(f'[[topic]]\nname = "{topic}"\npartitions = 1\n' for topic in topics)
    for name in formats:
        keys = {
            "name": name,
            "type": name,
            "inputs": [f"{name}-in"],
            "outputs": [f"{name}-out"],
            "dead_letter_topic": "invalid",
            **actor,
        }
        text += "[[actor]]\n" + "".join(f"{key} = {json.dumps(value)}\n" for key, value in keys.items())
    return text


def apply(folder, servers, text):
    path = folder / "relay.toml"
    path.write_text(text, encoding="utf-8")
    run(PROGRAM, "apply", path, "--server", servers, deadline_s=60)
