"""The layer table: which room may include which. The one place where it is written as data.

A room is a folder with a library of its own. A file belongs to the room with the longest matching path.
`*` in a list stands for every other room. An entry `room:prefix` allows only those headers of the room whose
file name starts with the prefix, and `room:public` only its headers in include/troupe.
"""

ROOMS = {
    "runtime/base": [],
    "runtime/directories": ["runtime/base"],
    "runtime/memory": ["runtime/base"],
    "runtime/net": ["runtime/base"],
    "runtime/record": ["runtime/base"],
    "runtime/storage": ["runtime/directories", "runtime/base", "runtime/record"],
    "runtime/object_store": ["runtime/base", "runtime/net", "runtime/security", "runtime/storage:fs/"],
    "runtime/tier": ["runtime/base", "runtime/metadata", "runtime/metrics",
                     "runtime/object_store:object_store_checks", "runtime/object_store:object_store", "runtime/record", "runtime/storage", "runtime/wire:restore_topic"],
    "runtime/simulated": ["runtime/base", "runtime/object_store:object_store", "runtime/storage"],
    "runtime/wire": ["runtime/base", "runtime/record"],
    "runtime/client": ["runtime/base", "runtime/record", "runtime/wire", "runtime/metadata:image",
                       "runtime/metadata:topic_name"],
    "runtime/mirror": ["runtime/base", "runtime/metrics", "runtime/client:broker_errors", "runtime/metadata", "runtime/record",
                       "runtime/client:fetch_session", "runtime/replication:token_bucket", "runtime/security", "runtime/wire"],
    "actors/mirror": ["actors/interface", "actors/remote", "actors/scheduler", "actors/supervision", "runtime/base",
                      "runtime/client", "runtime/metadata", "runtime/mirror", "runtime/security", "runtime/wire"],
    "runtime/raft": ["runtime/base"],
    "runtime/schema": ["runtime/base"],
    "runtime/metadata": ["runtime/base", "runtime/record"],
    "runtime/topology": ["runtime/base", "runtime/metadata", "runtime/worker"],
    "runtime/recovery": ["runtime/directories", "runtime/base", "runtime/metadata", "runtime/raft", "runtime/storage"],
    "runtime/replication": ["runtime/base"],
    "runtime/registry": ["runtime/base", "runtime/coordinator:shard", "runtime/metadata", "runtime/record", "runtime/schema"],
    "runtime/coordinator": ["runtime/base", "runtime/record", "runtime/wire:streams_topology", "runtime/wire:streams_group_heartbeat", "runtime/wire:streams_group_describe"],
    "runtime/share": ["runtime/base", "runtime/record", "runtime/coordinator", "runtime/metadata:configs/share_config"],
    "runtime/security": ["runtime/net", "runtime/wire", "runtime/metadata", "runtime/base"],
    "runtime/schema_client": ["runtime/base", "runtime/schema", "runtime/security"],
    "runtime/metrics": ["runtime/base"],
    "config": ["runtime/directories", "runtime/security", "runtime/base", "runtime/metadata", "runtime/net:address",
               "runtime/object_store"],
    "actors/supervision": ["actors/scheduler", "runtime/base"],
    "actors/interface": ["runtime/share:outcome", "runtime/share:request", "runtime/memory",
                         "runtime/security:principal", "runtime/net", "actors/supervision:supervision_log",
                         "actors/scheduler:deadline_timer", "runtime/base", "runtime/record", "runtime/raft",
                         "runtime/metadata", "runtime/coordinator"],
    "actors/security": ["runtime/base", "runtime/metadata", "runtime/net:subject", "runtime/security", "config"],
    "actors/scheduler": ["runtime/net"],
    "actors/peer": ["actors/scheduler", "runtime/wire:frame", "runtime/replication:replica_messages", "runtime/net", "actors/interface", "runtime/base", "runtime/security", "runtime/metrics", "actors/supervision"],
    "actors/controller": ["actors/scheduler", "actors/interface", "runtime/base", "runtime/raft", "runtime/metadata",
                          "runtime/storage", "runtime/record", "runtime/metrics"],
    "actors/storage": ["actors/interface", "actors/scheduler", "actors/supervision", "runtime/base", "runtime/record",
                       "runtime/replication", "runtime/storage", "runtime/metadata", "runtime/metrics"],
    "actors/tier": ["actors/interface", "actors/scheduler", "actors/storage", "runtime/base", "runtime/memory", "runtime/metadata",
                    "runtime/metrics", "runtime/object_store:object_store", "runtime/tier"],
    "actors/partition": ["runtime/registry", "runtime/memory", "runtime/mirror:local_log", "actors/tier", "runtime/tier", "runtime/directories", "actors/storage", "actors/interface", "actors/scheduler", "runtime/base", "runtime/record", "runtime/replication",
                         "runtime/storage", "runtime/metadata", "runtime/metrics", "actors/supervision"],
    "actors/coordinator": ["actors/scheduler", "actors/interface", "runtime/base", "runtime/record", "runtime/coordinator",
                           "runtime/metadata", "runtime/metrics", "actors/supervision"],
    "actors/registry": ["actors/coordinator", "actors/http:message", "actors/interface", "actors/scheduler", "actors/security",
                        "actors/supervision", "runtime/base", "runtime/metadata", "runtime/metrics", "runtime/registry",
                        "runtime/security"],
    "actors/registry_listener": ["actors/admin", "actors/http", "actors/interface", "actors/registry", "actors/security", "config",
                                 "runtime/base", "runtime/metadata", "runtime/net", "runtime/registry", "runtime/security"],
    "actors/http_listener": ["actors/admin", "actors/admin_client:start_point", "actors/application:actor_caller",
                             "actors/application:public", "actors/client:public", "actors/http", "actors/interface",
                             "actors/operations:moment", "actors/remote", "runtime/record:compression", "runtime/schema:json/",
                             "runtime/schema_client:field_",
                             "actors/scheduler", "actors/security", "actors/supervision", "actors/worker", "config", "runtime/base",
                             "runtime/client", "runtime/metadata", "runtime/metrics", "runtime/net", "runtime/security",
                             "runtime/wire", "runtime/worker"],
    "actors/share": ["actors/scheduler", "actors/coordinator", "actors/interface", "actors/supervision", "runtime/base", "runtime/coordinator",
                     "runtime/metadata", "runtime/metrics", "runtime/share"],
    "actors/kafka": ["runtime/share:delivery_window", "runtime/mirror", "runtime/directories", "runtime/share:request", "runtime/client:stream_head", "actors/security", "runtime/net", "actors/interface", "runtime/base", "runtime/record", "runtime/wire", "runtime/security",
                     "runtime/metadata", "runtime/coordinator:group_commands", "runtime/coordinator:streams/streams_commands", "runtime/coordinator:shard",
                     "runtime/coordinator:transaction/transaction_rules", "runtime/memory", "runtime/metrics", "runtime/worker:placement/report", "runtime/worker:asks/requests", "runtime/worker:asks/state_read",
                     "actors/scheduler", "actors/supervision:latest_value", "runtime/tier:manifest", "runtime/tier:tier_board", "runtime/tier:wire_state",
                     "runtime/tier:catalog", "runtime/tier:failed_read", "runtime/tier:lending", "runtime/tier:object_requests", "runtime/object_store:object_store"],
    "actors/client": ["actors/interface", "actors/scheduler", "runtime/base", "runtime/record", "runtime/metadata",
                      "actors/supervision", "actors/remote", "runtime/client", "runtime/wire"],
    "actors/remote": ["actors/scheduler", "actors/supervision", "runtime/client", "runtime/security", "runtime/net", "actors/interface", "runtime/base", "runtime/record", "runtime/wire", "runtime/metadata"],
    "actors/admin": ["actors/application:open_windows", "actors/operations", "actors/registry:gateway", "actors/registry:job_queue", "runtime/registry", "runtime/schema", "runtime/schema_client",
                     "runtime/mirror:report/", "runtime/tier:tier_board", "runtime/directories", "actors/admin_client", "actors/application:public", "actors/remote", "runtime/client", "runtime/security", "runtime/topology", "runtime/wire",
                     "runtime/worker", "actors/security", "runtime/net", "actors/supervision", "config", "actors/http", "actors/interface", "runtime/base", "runtime/record", "runtime/metadata", "runtime/metrics"],
    "actors/admin_client": ["runtime/mirror:report/", "runtime/metadata", "runtime/worker",
                            "runtime/security", "actors/interface", "actors/remote", "runtime/base", "runtime/client", "runtime/wire"],
    "actors/operations": ["actors/builtin:builtin_actors", "actors/application:actor_wait", "actors/application:bulk_records",
                          "actors/application:committed_state", "actors/worker:any_thread/", "actors/worker:public", "runtime/security",
                          "actors/admin_client", "actors/interface:public", "config", "runtime/base", "runtime/client:public", "runtime/metadata",
                          "runtime/client:open_batches", "runtime/coordinator:group_records", "runtime/object_store", "runtime/record",
                          "runtime/registry:state", "runtime/storage", "runtime/tier", "runtime/worker",
                          "runtime/mirror", "runtime/net", "runtime/schema", "runtime/schema_client", "runtime/topology", "runtime/wire"],
    "actors/http": ["actors/interface:certificate_reload", "actors/scheduler", "runtime/base", "runtime/net"],
    "actors/broker": ["actors/mirror", "actors/tier", "actors/share", "actors/storage", "actors/interface", "actors/supervision", "actors/controller", "actors/coordinator", "actors/kafka",
                      "actors/partition", "runtime/base", "runtime/storage"],
    "actors/node": ["*"],
    "runtime/monitoring": ["runtime/base", "runtime/client:fetched_offsets", "runtime/metadata", "runtime/metrics", "runtime/wire", "runtime/worker:placement/report"],
    "actors/monitoring": ["actors/interface", "actors/remote", "actors/supervision", "actors/worker", "runtime/base",
                          "runtime/metrics", "runtime/monitoring"],
    "runtime/worker": ["runtime/base", "runtime/client", "runtime/record", "runtime/wire"],
    "actors/worker": ["actors/scheduler", "actors/client", "actors/interface", "actors/remote", "actors/supervision", "runtime/base",
                      "runtime/client", "runtime/memory:free_memory", "runtime/metadata", "runtime/record", "runtime/security:public", "runtime/wire", "runtime/worker"],
    "actors/application": ["actors/admin_client", "actors/client", "actors/interface", "actors/remote", "actors/supervision", "actors/worker",
                           "actors/scheduler", "runtime/base", "runtime/client", "runtime/metadata", "runtime/security:public",
                           "runtime/topology:actor_defaults", "runtime/wire", "runtime/worker"],
    "actors/typed_records": ["actors/worker", "runtime/base", "runtime/schema", "runtime/schema_client", "runtime/worker:public"],
    "actors/builtin": ["runtime/record:builder", "runtime/security:crypto",
                       "actors/typed_records:public", "actors/worker", "config", "runtime/base", "runtime/metadata", "runtime/schema",
                       "runtime/schema_client", "runtime/security:http_client", "runtime/worker"],
    "actors/simulated": ["actors/interface", "runtime/base", "runtime/replication:replica_messages"],
    "actors/testing": ["*"],
    "cli": ["actors/security:declared_acls", "actors/operations", "runtime/directories", "actors/application:public", "actors/application:committed_state",
            "actors/application:actor_wait", "actors/application:actor_windows", "actors/application:open_calls", "actors/application:open_windows",
            "actors/worker", "actors/node", "actors/admin_client", "actors/client:public", "actors/remote:public", "runtime/client:public", "runtime/base",
                            "runtime/security", "runtime/record", "runtime/storage", "runtime/wire", "runtime/metadata",
                            "runtime/metrics", "config", "actors/builtin", "runtime/recovery", "runtime/topology", "runtime/worker",
                            "runtime/memory", "runtime/net", "runtime/share:retry_debt",
                            "runtime/mirror", "runtime/schema", "runtime/schema_client", "actors/interface:public"],
}

# The folders of these modules, from the lowest layer to the highest. A file includes only its own folder and lower ones.
# docs/design/actors.md says what belongs where.
FOLDER_LAYERS = {
    "actors/worker": ["any_thread", "handler", "instance", "placement"],
    "runtime/worker": ["state", "placement", "time", "commit", "asks", "failures", "calls", "intake", "progress", "rescale",
                       "instance"],
}

# No other module has a cycle between its folders, except through these includes: module -> folder -> the folders that it
# includes. Remove an entry when its cycle is gone, and add none.
FOLDER_CYCLES = {
    "actors/kafka": {
        "access": "handlers server",
        "handlers": "access server",
        "server": "access handlers share",
        "share": "access handlers",
    },
    "actors/operations": {"restore": "tier", "tier": "restore"},
    "actors/partition": {"log": "repair", "repair": "log"},
    "cli": {
        "cert": "common",
        "cluster": "common topic",
        "common": "config profile",
        "config": "common schema topic topology",
        "consume": "common schema up",
        "group": "common topic topology",
        "link": "common consume topic topology",
        "profile": "cert common",
        "schema": "common profile topic topology",
        "security": "cert common config topology",
        "topic": "cluster common",
        "topology": "cluster common config group link schema security topic",
        "up": "cluster common config topology",
    },
    "config": {
        "cluster": "kafka node text",
        "kafka": "node options text",
        "node": "cluster kafka options text",
        "options": "kafka node text",
        "text": "kafka",
    },
    "runtime/coordinator": {"classic": "consumer", "consumer": "classic streams", "streams": "consumer"},
    "runtime/object_store": {"credentials": "s3", "s3": "credentials"},
    "runtime/storage": {
        "directories": "log segment",
        "journal": "log",
        "log": "journal segment",
        "segment": "directories log",
    },
}

# The headers of include/troupe. Each follows the rules of the room that implements it.
PUBLIC = {
    "runtime/base": ["check", "error"],
    "runtime/wire": ["kafka_messages"],
    "runtime/security": ["client_security"],
    "config": ["node_options"],
    "actors/scheduler": ["nonblocking_clock"],
    "runtime/client": ["assignor", "consumer_options", "group_options", "group_types", "new_record", "producer_options",
                       "record_batch", "share_types"],
    "actors/interface": ["blocking", "cluster_access"],
    "actors/client": ["consumer", "group_consumer", "group_member", "producer", "share_consumer", "transactional_producer"],
    "actors/admin_client": ["admin", "security_admin"],
    "actors/remote": ["kafka_request", "remote_cluster", "remote_options"],
    "actors/node": ["embedded_node"],
    "actors/worker": ["actor_handler", "application", "boost_codec", "context", "entity", "handler", "join", "json_codec", "json_numbers", "store", "table", "timer",
                      "windows"],
    "runtime/worker": ["codec", "entity_ref", "handler_traits", "message", "messages", "refusal", "task"],
    "actors/application": ["actor_calls", "cluster", "entity_request", "test_handler", "troupe"],
    "actors/typed_records": ["avro_codec", "json_optional", "json_schema_codec", "protobuf_codec", "schema_codec"],
    "actors/testing": ["test_cluster", "test_node"],
}

# The internal headers that public ones may include, directly or not, and that are therefore installed: folder -> names.
# They hold plain types that the API's signatures name. Add neither the metadata image nor the messages of an actor.
INSTALLED = {
    "actors/interface": "cluster_handles",
    "runtime/base": "bytes clock cursor limits named near_word random types",
    "runtime/metadata": "actor_definition configs/config_option defaulted security_types",
    "runtime/record": "batch_format batch_view compression record_view",
    "runtime/security": "acl crypto quota",
    "runtime/simulated": "simulated_content simulated_file_system",
    "runtime/storage": "fs/file_system",
    "runtime/worker": "placement/report",
}
# So are the Kafka messages of this module, but not these parts of their implementation.
WIRE = "runtime/wire"
WIRE_INTERNALS = "codec decoder encoder error_pairs frame printer"

# The only public headers that may include one of these, directly or not, so that other programs do not compile them.
OPT_IN = {
    "google/protobuf/": ["protobuf_codec"],
    "include/troupe/schema_codec.hpp": ["avro_codec", "json_schema_codec", "protobuf_codec", "schema_codec"],
    "nlohmann/": ["avro_codec", "json_codec", "json_optional", "json_schema_codec"],
    "runtime/schema": [],
}

# A module, and a plain struct of a higher one that it includes without linking that library.
HEADER_ONLY = {("runtime/metadata", "include/troupe/node_options.hpp"), ("actors/interface", "runtime/mirror/local_log.hpp"),
               ("actors/partition", "runtime/mirror/local_log.hpp")}

# Optional features stay out of the core of actors/partition: see partition_feature.hpp. Only files in FEATURES may include a
# feature's headers, and no feature's folder includes another's.
PARTITION = "actors/partition"
FEATURES = PARTITION + "/features"
FEATURE_HEADERS = (FEATURES + "/", "actors/tier/", "runtime/mirror/", "runtime/registry/", "runtime/tier/")
# The paths of a produce and a fetch do not even name one. latest_tiered is a constant of Kafka's ListOffsets.
PLAIN_PATHS = [f"{PARTITION}/{name}" for name in ("follower", "leader", "log", "partition.cpp", "reads", "repair")]
FEATURE_WORDS = r"(?<![a-z])(?<!latest_)tier|mirror|schema|write.cach|cached_topics"

# These use the rooms; no room uses them.
USERS = ["tests", "examples"]

# Libraries of others that only some folders may include, because they are dear to compile or would let a
# mailbox, a thread or a log line into a pure core. Header prefix -> folders.
OUTSIDE = {
    "caf/": ["actors", "cli", "tests", "examples"],
    "spdlog/": ["actors", "cli", "tests"],
    "CLI/": ["cli", "tests"],
    "google/protobuf/": ["runtime/schema", "actors/typed_records", "tests", "examples"],
    "toml++/": ["config", "tests"],
    "boost/": ["runtime/base", "runtime/net", "runtime/metadata", "runtime/raft", "runtime/storage", "runtime/worker/calls",
               "actors", "cli", "tests"],
}


def room_of(path):
    """The room that a path from the root belongs to, or None."""
    for room, names in PUBLIC.items():
        if any(path == f"include/troupe/{name}.hpp" for name in names):
            return room
    best = None
    for room in ROOMS:
        if (path == room or path.startswith(room + "/")) and (best is None or len(room) > len(best)):
            best = room
    return best


def may_be_installed(header):
    """Whether a public header may include this one, a path from the root."""
    room = room_of(header)
    name = header.removeprefix(f"{room}/").removesuffix(".hpp")
    if room == WIRE:
        return name not in WIRE_INTERNALS.split()
    return header.startswith("include/") or name in INSTALLED.get(room, "").split()


def allowed(room, header):
    """Whether a file of the room may include the header, a path from the root."""
    other = room_of(header)
    if other is None:
        return False
    if other == room or (room, header) in HEADER_ONLY:
        return True
    for rule in ROOMS[room]:
        name, _, prefix = rule.partition(":")
        is_public = header.startswith("include/")
        if rule == "*" or (name == other and (is_public if prefix == "public" else header[len(name) + 1:].startswith(prefix))):
            return True
    return False


def may_link(room, other):
    """Whether the room may include any header of the other one, and so needs its library."""
    return any(rule == "*" or rule.partition(":")[0] == other for rule in ROOMS[room])
