"""The bound on the replies of an instance, which their callers may never read."""

import concurrent.futures

import process
from report import Cases, check, expect, main
from web_client import Web, WebNode

cases = Cases("http-replies")
TOPOLOGY = """
topic = [{name = "forms"}]

[[actor]]
name = "forms"
type = "lua"
inputs = ["forms"]
store_max_bytes = "4MiB"
options.script = '''
function handle(record, state)
  if record.value == "refuse" then troupe.refuse(422, string.rep("x", 60000)) end
  state.n = (state.n or 0) + 1
  return string.rep("x", 800000)
end
'''
"""
WAITING = "the callers have yet to read"


def start_forms(node):
    (node.folder / "forms.toml").write_text(TOPOLOGY)
    node.run("apply", node.folder / "forms.toml", deadline_s=90)
    node.run("actor", "wait", deadline_s=90)


@cases.case
def unread_refusals_count_as_replies():
    with WebNode() as node:
        start_forms(node)
        node.run("actor", "pause", "forms")
        expect(lambda: node.web.get("/actors/forms/k").status, 503, "reading a paused actor")
        with concurrent.futures.ThreadPoolExecutor(100) as pool:
            list(pool.map(lambda _: node.web.post("/actors/forms/k?timeout=300ms", "refuse"), range(1_500)))
        node.run("actor", "resume", "forms")
        process.wait_until(lambda: WAITING in node.run("actor", "describe", "forms").text, 25, "the bound")
        lines = Web(node.admin_port).ok("/metrics").body.decode().splitlines()
        largest = max(float(one.split()[-1]) for one in lines if one.startswith("troupe_placed_actor_store_bytes"))
        check(largest < 70 << 20, f"{largest} bytes of replies")


@cases.case
def a_reset_does_not_wait_for_the_callers_of_old_asks():
    with WebNode() as node:
        start_forms(node)
        for _ in range(100):
            node.web.ok("/actors/forms/k?timeout=60s", "add")
        node.run("actor", "reset", "forms", "--yes")

        def is_rebuilt():
            check(WAITING not in node.run("actor", "describe", "forms").text, "the actor waits for callers")
            return node.web.get("/actors/forms/k").body == b'{"n":100}'

        process.wait_until(is_rebuilt, 90, "the state", 0.2)


if __name__ == "__main__":
    main(cases)
