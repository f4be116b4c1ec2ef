"""ACLs as plans print them, such as `allow User:app write on transactional-id prefix copier-`."""

import re


def add_by_hand(target, text):
    principal, operation, resource, is_prefixed, name = re.fullmatch(
        r"allow (\S+) (\S+) on (\S+) (prefix )?(\S+)", text
    ).groups()
    flags = ["--prefixed"] if is_prefixed else []
    target.run("acl", "add", "--principal", principal, "--operation", operation, f"--{resource}", name, *flags)


def lacking(steps):
    """Those that the refused steps of `plan --json` name."""
    details = [line for step in steps if step["status"] == "refused" for line in step["details"]]
    return sorted({found[1] for line in details if (found := re.search(r"lacks the ACL `(.*)`", line))})
