#!/usr/bin/env python3
"""Fails on an include or a DEPENDS that the layer table (rooms.py) does not list, on an include against
folder_rules.py, and on a use of CAF against runtime_rules.py.

    layer_check.py [ROOT]       check the tree
    layer_check.py --self-test  check the check: every planted violation must be found
"""

import os
import re
import sys
import tempfile

import folder_rules
from rooms import (FEATURE_HEADERS, FEATURE_WORDS, FEATURES, HEADER_ONLY, OPT_IN, OUTSIDE, PARTITION, PLAIN_PATHS,
                   ROOMS, USERS, allowed, may_be_installed, may_link, room_of)
from runtime_rules import plain_structs, violations

SOURCES = (".cpp", ".hpp")
INCLUDE = re.compile(r'^[ \t]*#[ \t]*include[ \t]*([<"])([^">]+)[">]', re.M)
LIBRARY = re.compile(r"^[ \t]*troupe_library\(\s*(\S+)(.*?)\)", re.M | re.S)
KEYWORDS = {"SOURCES", "DEPENDS", "LINK"}


def files(root, suffixes):
    for top in ["include", "runtime", "config", "actors", "cli"] + USERS:
        for folder, folders, names in os.walk(os.path.join(root, top)):
            folders.sort()
            for name in sorted(names):
                if name.endswith(suffixes):
                    yield os.path.relpath(os.path.join(folder, name), root)


def read(root, path):
    with open(os.path.join(root, path), encoding="utf-8") as file:
        return file.read()


def line_of(text, position):
    return text.count("\n", 0, position) + 1


def inside(path, folders):
    return any(path == folder or path.startswith(folder + "/") for folder in folders)


def depends(text):
    """The rooms that a CMakeLists.txt declares, each with its DEPENDS."""
    text = re.sub(r"#[^\n]*", "", text)
    for match in LIBRARY.finditer(text):
        keyword, rooms = None, []
        for word in match.group(2).split():
            if word in KEYWORDS:
                keyword = word
            elif keyword == "DEPENDS":
                rooms.append(word)
        yield match.group(1), rooms


def linked(room, other, declared):
    """Whether the room's library has the other one in it or beside it. A room and its sub-room are one to the linker."""
    return other in declared[room] or (other + "/").startswith(room + "/") or room.startswith(other + "/")


def project_header(match):
    """The path from the root that an include names; None for a header of another library."""
    header = match.group(2)
    if header.startswith("troupe/"):
        return "include/" + header
    return None if match.group(1) == "<" or header.startswith(tuple(OUTSIDE)) else header


def is_opt_in(header, public):
    """Whether that public header must not include it."""
    name = os.path.basename(public).removesuffix(".hpp")
    return any(header.startswith(prefix) and name not in names for prefix, names in OPT_IN.items())


def check_public(root):
    problems = []
    for path in (path for path in files(root, SOURCES) if inside(path, ["include"])):
        seen, chains = {path}, [[path]]
        while chains:
            chain = chains.pop()
            if room_of(chain[-1]) and not may_be_installed(chain[-1]):
                problems.append(f"{path}:1: a public header pulls in an internal one: {' -> '.join(chain[1:])}")
            elif is_opt_in(chain[-1], path):
                problems.append(f"{path}:1: a public header pulls in a codec or its library: {' -> '.join(chain[1:])}")
            elif os.path.isfile(os.path.join(root, chain[-1])):
                found = {project_header(match) or match.group(2) for match in INCLUDE.finditer(read(root, chain[-1]))} - seen
                seen |= found
                chains += [[*chain, header] for header in sorted(found)]
    return problems


def check_includes(root, declared):
    problems = []
    for path in files(root, SOURCES):
        text = read(root, path)
        room = None if inside(path, USERS) else room_of(path)
        if room is None and not inside(path, USERS):
            problems.append(f"{path}:1: this folder is no room of the layer table")
            continue
        for match in INCLUDE.finditer(text):
            header, where = match.group(2), f"{path}:{line_of(text, match.start())}"
            for prefix, folders in OUTSIDE.items():
                if header.startswith(prefix) and not inside(path, folders) and not inside(room or path, folders):
                    problems.append(f"{where}: <{header}> is only for {', '.join(folders)}")
            header = project_header(match)
            if header is None or path.startswith("examples/"):  # each is copied into a project with its own root
                continue
            if not os.path.exists(os.path.join(root, header)):
                problems.append(f"{where}: \"{header}\" is not a path from the root")
            elif room is not None and inside(header, USERS):
                problems.append(f"{where}: {room} must not use {header}")
            elif room is not None and not allowed(room, header):
                problems.append(f"{where}: {room} may not include {header}")
            elif room in declared and (room, header) not in HEADER_ONLY and not linked(room, room_of(header), declared):
                problems.append(f"{where}: {room} includes {header}, but does not name {room_of(header)} in DEPENDS")
    return problems


def feature_of(path):
    """The folder below FEATURES that has the file, or None."""
    match = re.match(FEATURES + r"/(\w+)/", path)
    return match and match.group(1)


def check_features(root):
    problems = []
    for path in (path for path in files(root, SOURCES) if inside(path, [PARTITION])):
        text = read(root, path)
        found = {}
        if inside(path, PLAIN_PATHS):
            for match in re.finditer(FEATURE_WORDS, text, re.I):
                found[line_of(text, match.start())] = f"the partition's core names a feature: '{match.group()}'"
        for match in INCLUDE.finditer(text):
            header, line = match.group(2), line_of(text, match.start())
            if not inside(path, [FEATURES]) and header.startswith(FEATURE_HEADERS):
                found[line] = f"the partition's core includes a feature: {header}"
            elif feature_of(path) and feature_of(header) not in (None, feature_of(path)):
                found[line] = f"one feature includes another: {header}"
        problems += [f"{path}:{line}: {what}; use partition_feature" for line, what in sorted(found.items())]
    return problems


def check_folders(root):
    problems, includes = [], []
    for path in (path for path in files(root, SOURCES) if not inside(path, ["include", *USERS])):
        room, text = room_of(path), read(root, path)
        if outside := folder_rules.outside_layers(room, path):
            problems.append(outside)
        for match in INCLUDE.finditer(text):
            header = match.group(2)
            if room and header.startswith(room + "/") and room_of(header) == room:
                includes.append((room, path, line_of(text, match.start()), header))
    return problems + list(folder_rules.problems(includes))


def check_runtime_rules(root):
    texts = {path: read(root, path) for path in files(root, SOURCES) if not inside(path, USERS)}
    plain = plain_structs(texts.values())
    return [f"{path}:{line_of(text, position)}: {what}" for path, text in texts.items()
            for position, what in violations(path, text, plain)]


def check(root):
    problems, declared = [], {}
    for path in files(root, ("CMakeLists.txt",)):
        for room, others in depends(read(root, path)):
            declared[room] = others
            if room not in ROOMS:
                problems.append(f"{path}: {room} is no room of the layer table")
                continue
            for other in others:
                if other not in ROOMS or not may_link(room, other):
                    problems.append(f"{path}: {room} may not depend on {other}")
    problems += check_includes(root, declared) + check_public(root) + check_features(root)
    return problems + check_folders(root) + check_runtime_rules(root)


def plant(root, path, text):
    path = os.path.join(root, path)
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w", encoding="utf-8") as file:
        file.write(text)


GOOD = {
    "include/troupe/producer.hpp": "#include <caf/all.hpp>\n",
    "include/troupe/cluster_access.hpp": '#include "actors/interface/cluster_handles.hpp"\n',
    "actors/interface/cluster_handles.hpp": "",
    "runtime/metadata/image.hpp": "",
    "runtime/metadata/controller/controller_core.hpp": "",
    "actors/interface/a.hpp": '#include "runtime/metadata/controller/controller_core.hpp"\n',
    "runtime/base/a.hpp": "#include <vector>\n",
    "runtime/record/a.hpp": '#include "runtime/base/a.hpp"\n',
    "runtime/storage/a.cpp": '#include "runtime/record/a.hpp"\n',
    "runtime/wire/a.hpp": "",
    "runtime/wire/CMakeLists.txt": "troupe_library(runtime/wire SOURCES a.cpp DEPENDS runtime/base runtime/record LINK x)\n",
    "actors/kafka/a.hpp": '#include "caf/all.hpp"\n#include "runtime/wire/a.hpp"\n',
    "actors/partition/a.hpp": '#include <caf/all.hpp>\n',
    "runtime/tier/a.hpp": "",
    "actors/partition/reads/a.hpp": "case list_offset::latest_tiered: // at the frontier\n",
    "actors/partition/features/tiering/a.hpp": '#include "actors/partition/reads/a.hpp"\n#include "runtime/tier/a.hpp"\n',
    "actors/partition/features/a.cpp": '#include "actors/partition/features/tiering/a.hpp"\n',
    "actors/node/a.hpp": '#include "actors/kafka/a.hpp"\n#include "actors/partition/a.hpp"\n',
    "actors/client/producer_actor.hpp": "struct tick {\n  int round = 0; // of caf::actor\n};\nstruct retired {\n  caf::actor proxy;\n};\n",
    "actors/client/a.cpp": "self->delayed_send(self, f(1, 2), tick{1});\nif (cluster.run_until)\n  cluster.run_until(done);\n",
    "actors/scheduler/a.hpp": "#include <caf/detail/private_thread.hpp>\nvoid enqueue(caf::mailbox_element_ptr) override;\n",
    "actors/worker/handler/a.hpp": "",
    "actors/worker/instance/a.hpp": '#include "actors/worker/handler/a.hpp"\n',
    "runtime/raft/log/a.hpp": "",
    "runtime/raft/votes/a.hpp": '#include "runtime/raft/log/a.hpp"\n',
    "actors/kafka/server/a.hpp": '#include "actors/kafka/handlers/a.hpp"\n',
    "actors/kafka/handlers/a.hpp": '#include "actors/kafka/server/a.hpp"\n',
    "actors/kafka/native/a.hpp": '#include "actors/kafka/server/a.hpp"\n',
    "actors/simulated/a.hpp": "#include <caf/scheduler/test_coordinator.hpp>\n",
    "cli/a.cpp": '#include <CLI/CLI.hpp>\n#include <troupe/producer.hpp>\n#include "runtime/wire/a.hpp"\n',
    "cli/CMakeLists.txt": "troupe_library(cli SOURCES a.cpp DEPENDS actors/client runtime/wire)\n",
    "tests/unit/runtime/wire/a.cpp": '#include "caf/test/unit_test.hpp"\n#include "runtime/wire/a.hpp"\n',
}

BAD = {
    "the controller behind a public header": ("include/troupe/consumer.hpp", '#include "actors/interface/a.hpp"\n'),
    "the metadata image in a public header": ("include/troupe/consumer.hpp", '#include "runtime/metadata/image.hpp"\n'),
    "an actor's messages behind an installed header": ("actors/interface/cluster_handles.hpp", '#include "actors/interface/a.hpp"\n'),
    "a codec's library behind a public header": ("include/troupe/consumer.hpp", "#include <nlohmann/json.hpp>\n"),
    "an actor's public header in a core": ("runtime/client/b.cpp", "#include <troupe/producer.hpp>\n"),
    "a public header of no room": ("include/troupe/other.hpp", "\n"),
    "upwards": ("runtime/base/b.hpp", '#include "runtime/record/a.hpp"\n'),
    "sideways below": ("runtime/wire/b.cpp", '#include "runtime/storage/a.hpp"\n'),
    "an actor below": ("runtime/raft/b.cpp", '#include "actors/kafka/a.hpp"\n'),
    "caf below, quoted": ("runtime/metadata/b.cpp", '#include "caf/all.hpp"\n'),
    "caf below, in brackets": ("config/b.cpp", "#  include <caf/actor.hpp>\n"),
    "siblings": ("actors/kafka/b.cpp", '#include "actors/partition/a.hpp"\n'),
    "a handler and a log": ("actors/kafka/b.cpp", '#include "runtime/storage/a.hpp"\n'),
    "a partition and the wire": ("actors/partition/b.cpp", '#include "runtime/wire/a.hpp"\n'),
    "a feature in the leader": ("actors/partition/leader/b.cpp", '#include "actors/partition/features/tiering/a.hpp"\n'),
    "a feature in the manager": ("actors/partition/manager/b.cpp", '#include "actors/partition/features/tiering/a.hpp"\n'),
    "a feature's module in the partition": ("actors/partition/b.hpp", '#include "runtime/tier/a.hpp"\n'),
    "a feature's name in the log": ("actors/partition/log/b.cpp", "if (context_.is_tiered())\n"),
    "a feature in another": ("actors/partition/features/mirror/b.cpp", '#include "actors/partition/features/tiering/a.hpp"\n'),
    "an actor in a command": ("cli/b.cpp", '#include "actors/kafka/a.hpp"\n'),
    "a header that is not one of the allowed": ("cli/b.cpp", '#include "actors/client/producer_actor.hpp"\n'),
    "tests from a room": ("runtime/base/b.cpp", '#include "tests/unit/runtime/wire/a.hpp"\n'),
    "a relative path": ("runtime/base/b.cpp", '#include "a.hpp"\n'),
    "an unknown room": ("runtime/other/b.cpp", "\n"),
    "the command line elsewhere": ("actors/kafka/b.cpp", "#include <CLI/CLI.hpp>\n"),
    "DEPENDS upwards": ("runtime/base/CMakeLists.txt", "troupe_library(runtime/base SOURCES a.cpp\n  DEPENDS runtime/record)\n"),
    "DEPENDS on nothing known": ("runtime/raft/CMakeLists.txt", "troupe_library(runtime/raft DEPENDS runtime/bse)\n"),
    "missing in DEPENDS": ("runtime/storage/CMakeLists.txt", "troupe_library(runtime/storage SOURCES a.cpp DEPENDS runtime/base)\n"),
    "an enqueue override": ("actors/storage/b.hpp", "void enqueue(caf::mailbox_element_ptr, caf::execution_unit*) override;\n"),
    "a call of enqueue": ("actors/worker/instance/b.cpp", "actor->enqueue(nullptr, id, message, nullptr);\n"),
    "an internal header of CAF": ("actors/storage/b.cpp", "#include <caf/detail/private_thread.hpp>\n"),
    "an internal type of CAF": ("include/troupe/consumer.hpp", "using list = caf::detail::type_list<>;\n"),
    "a mailbox": ("actors/peer/b.cpp", "auto is_last = self->mailbox().empty();\n"),
    "a mailbox in the simulation": ("actors/simulated/b.cpp", "auto is_last = self->mailbox().empty();\n"),
    "the scheduler": ("cli/b.cpp", "auto workers = system.scheduler().num_workers();\n"),
    "a check for the test scheduler": ("actors/client/b.cpp", "dynamic_cast<caf::scheduler::test_coordinator*>(it);\n"),
    "a check for virtual time": ("actors/application/b.cpp", "auto has_threads = !access->run_until;\n"),
    "a check for a test build": ("runtime/base/b.cpp", "#ifdef TROUPE_TESTS\n#endif\n"),
    "a check for a test's environment": ("cli/b.cpp", 'auto* quick = std::getenv("TROUPE_TEST");\n'),
    "an actor in a delayed message": ("actors/remote/b.cpp", "caf::delayed_anon_send(owner(), wait, retired{proxy});\n"),
    "a delayed message of unknown type": ("actors/storage/b.cpp", "self->delayed_send(self, wait, std::move(order));\n"),
    "a delayed message that holds its sender": ("actors/admin/b.cpp", "self->delayed_send(other, wait, tick{});\n"),
    "a higher layer of the worker": ("actors/worker/handler/b.cpp", '#include "actors/worker/instance/a.hpp"\n'),
    "a file in no layer of the worker": ("runtime/worker/other/b.cpp", "\n"),
    "a cycle between two folders": ("runtime/raft/log/b.cpp", '#include "runtime/raft/votes/a.hpp"\n'),
    "a cycle beside a known one": ("actors/kafka/handlers/b.cpp", '#include "actors/kafka/native/a.hpp"\n'),
    "a library of no room": ("actors/other/CMakeLists.txt", "troupe_library(actors/other SOURCES a.cpp)\n"),
}


def self_test():
    with tempfile.TemporaryDirectory() as root:
        for path, text in GOOD.items():
            plant(root, path, text)
        plant(root, "runtime/storage/a.hpp", "")
        plant(root, "tests/unit/runtime/wire/a.hpp", "")
        assert check(root) == [], check(root)
        for name, (path, text) in BAD.items():
            plant(root, path, text)
            found = check(root)
            assert len(found) == 1, f"planted '{name}': {found}"
            os.remove(os.path.join(root, path))
            if path in GOOD:
                plant(root, path, GOOD[path])
        assert check(root) == []
    print(f"self-test: {len(BAD)} planted violations found, {len(GOOD)} good files accepted")


def main():
    if sys.argv[1:] == ["--self-test"]:
        return self_test()
    root = sys.argv[1] if len(sys.argv) > 1 else os.path.join(os.path.dirname(os.path.abspath(__file__)), "../..")
    problems = check(root)
    print("\n".join(problems) or f"layers: {sum(1 for _ in files(root, SOURCES))} files, nothing against the table")
    sys.exit(1 if problems else 0)


if __name__ == "__main__":
    main()
