"""docs/migrating.md with Troupe as the source. `make migration` follows it with Kafka."""

import guide
import secure_node
from linking import SMALL
from report import Cases, main

cases = Cases("migration")


@cases.case
def the_guide_moves_a_topic_and_its_group():
    def add_user(name):
        source.run("user", "create", name, "--password-file", source.folder / "password")
        return {**secure_node.client_properties("SASL_SSL", source.authority), "sasl.username": name}

    with secure_node.SecureNode(**SMALL, authorizer_enable="true", super_users="User:ANONYMOUS;User:admin") as source:
        guide.follow(source, f"127.0.0.1:{source.ports['SASL_SSL']}", add_user)


main(cases)
