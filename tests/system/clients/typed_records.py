"""A C++ actor between Confluent's Python serializers, in all three formats, through the built-in registry."""

import node
import process
from libraries import HERE
from relay_program import PROGRAM, apply, topology
from report import check_equal
from schema_registry import RegistryCluster
from schemas import FORMATS, confluent_schemas_python


def cpp_actors_and_confluent_kafka(_):
    brokers = RegistryCluster(offsets_topic_num_partitions=3, transaction_state_log_num_partitions=3)
    for member in brokers.members:
        member.binary = PROGRAM
    protos = node.ROOT / "tests/system/typed_records"
    made = process.run(
        ["protoc", f"-I{protos}", f"--python_out={brokers.folder}", "shop/customer.proto", "shop/order.proto"]
    )
    check_equal(made.returncode, 0, made.stderr.decode())
    with brokers:
        apply(brokers.folder, brokers.address, topology(FORMATS))
        done = process.run(
            [confluent_schemas_python(), HERE / "confluent_relay.py", brokers.address, brokers.urls, brokers.folder],
            150,
        )
        check_equal(done.returncode, 0, done.stderr.decode()[-2000:])


def add_cases(cases):
    cases.add("typed_records_confluent_kafka", cpp_actors_and_confluent_kafka)
