"""Finalizing the upgrade records the owner of each topic that an actor of an older release has used."""

from report import check_equal, expect


def owners(one):
    """The owner of each topic, or None."""
    return {
        topic["topic"]: next((o["value"] for o in topic["options"] if o["name"] == "actor.owner"), None) or None
        for topic in one.command("topic", "describe")
    }


def finalize_and_check_adoption(one):
    """No fixture has a user's topic with the name of an actor's."""
    before = owners(one)
    check_equal(set(before.values()), {None}, "the owners before finalizing")
    roles = {
        f"{actor['name']}-{role}": f"{actor['name']}/{role}"
        for actor in one.command("actor", "list")
        for role in ("changelog", "repartition")
    }
    one.command("cluster", "upgrade")
    expect(lambda: owners(one), {topic: roles.get(topic) for topic in before}, "the owners after finalizing")
