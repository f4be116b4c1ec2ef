"""How product code may use CAF and watermarks. Part of the layer check; docs/design/runtime.md gives the reasons."""

import re

from cpp_scan import code_only

SCHEDULER = "actors/scheduler/"
# These modules exist for tests, and drive CAF's deterministic scheduler.
SIMULATION = (
    "actors/simulated/",
    "actors/testing/",
    "runtime/simulated/",
    "include/troupe/test_",
    "actors/application/local_caf_handler.",
    "actors/application/test_handler.cpp",
)

INTERNALS = re.compile(
    r"<caf/(?:detail|intrusive|policy|scheduler)/(?!test_coordinator)\w+|\bcaf::(?:detail|intrusive|policy)::(?!test_actor_clock)\w+"
    r"|(?:->|\.|::)enqueue\b|\b(?:\w*mailbox_element\w*|monitorable_actor|make_actor|private_thread_?|exec_later|schedule_message"
    r"|scoped_execution_unit|new_request_id|add_\w+_response_handler|(?:inc|dec)_detached_threads)\b"
    r"|\b(?:mailbox|getf|setf)\s*\("
)
SCHEDULING = re.compile(r"\bcaf::resumable\b|\bcaf::scheduler::(?!test_coordinator)\w+|(?:->|\.)scheduler\s*\(")
# Also a test of `run_until` that is not followed by a call of it.
UNDER_TEST = re.compile(
    r"\btest_coordinator\b|\btest_actor_clock\b|\bdetaches_utility_actors\b|\b(?:is_)?(?:under_test|in_test|testing|test_mode)\b"
    r"(?!::test_handler)"  # `troupe try` runs its handlers in one
    r"|\b(?:get_or|get_if)\b[^;]*scheduler\.policy|^[ \t]*#[ \t]*(?:if|elif)\w*[^\n]*(?:TEST|FUZZ|SIMULAT)"
    r"|\bgetenv\s*\(\s*\"\w*(?:TEST|SIMULAT)|(?:->|\.)run_until\b(?!\s*\(|[^;]*run_until\s*\()",
    re.M,
)
SETS_WATERMARK = re.compile(r"\b(?:set_watermark|start_watermark)\s*\(")
WATERMARK_OWNERS = ("runtime/worker/time/watermark.", "runtime/worker/time/time_tables.")
COMMENT = re.compile(r"//[^\n]*")

DELAYED_SEND = re.compile(
    r"(?:(\w[\w.]*)->)?\b(?:delayed_send|scheduled_send|delayed_anon_send)\s*\(\s*([^,;]+),([^;]*)\)\s*;"
)
MESSAGE = re.compile(r",\s*(?:caf::\w+_atom(?:::value|_v)|(?:\w+::)*(\w+)\{.*\})\s*$", re.S)
STRUCT = re.compile(r"\bstruct\s+(\w+)\s*\{((?:[^{}]|\{[^{}]*\})*)\}\s*;")
PLAIN_MEMBER = re.compile(
    r"\s*(?:bool|int|std::u?int\d+_t|std::size_t|std::string|request_tag|\w+_id)\s+\w+\s*(?:=[^;]*|\{[^;]*\})?\s*"
)


def plain_structs(texts):
    """The names of the structs whose members are numbers or strings, in every definition of that name."""
    plain = {}
    for text in texts:
        for name, body in STRUCT.findall(COMMENT.sub("", text)):
            is_plain = all(PLAIN_MEMBER.fullmatch(member) for member in body.split(";") if member.strip())
            plain[name] = plain.get(name, True) and is_plain
    return {name for name, is_plain in plain.items() if is_plain}


def delayed_sends(code, plain):
    for match in DELAYED_SEND.finditer(code):
        sender, receiver, rest = match.groups()
        message = MESSAGE.search(rest)
        if sender and sender != receiver.strip():
            yield match.start(), "a delayed message to another actor holds its sender: use caf::delayed_anon_send"
        elif not message or (message[1] and message[1] not in plain):
            yield (
                match.start(),
                "a delayed message must be a struct of numbers, created in the call: use supervision::run_after",
            )


def violations(path, text, plain):
    """Pairs of a position in `text` and a message."""
    if path.startswith(SCHEDULER):
        return
    uncommented = COMMENT.sub(lambda match: " " * len(match[0]), text)
    rules = [(INTERNALS, "CAF's internals are only for actors/scheduler")]
    if not path.startswith(WATERMARK_OWNERS):
        rules.append((SETS_WATERMARK, "only the class watermark moves a watermark"))
    if not path.startswith(SIMULATION):
        rules += [
            (SCHEDULING, "CAF's internals are only for actors/scheduler"),
            (UNDER_TEST, "product code must not ask whether it is under test: pass the difference in"),
        ]
        if "delayed_" in text or "scheduled_send" in text:
            yield from delayed_sends(code_only(text), plain)
    for pattern, why in rules:
        for match in pattern.finditer(uncommented):
            yield match.start(), f"{match[0].strip()}: {why}"
