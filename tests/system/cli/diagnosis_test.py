"""troupe doctor and troupe debug bundle."""

import json
import tarfile

import process
from commands import BINARY, run, troupe
from report import Cases, check, check_contains, check_equal, main
from secure_node import PASSWORD, USER, SecureNode, client_properties

cases = Cases("diagnosis")
PRIVATE = "4111-private"


def findings(done, level):
    return " ".join(f"{row['check']}: {row['message']}" for row in done.rows if row["level"] == level)


def unpack(path):
    with tarfile.open(path) as archive:
        return {one.name.partition("/")[2]: archive.extractfile(one).read().decode() for one in archive}


@cases.case
def the_doctor_tells_a_running_node_from_a_taken_port(broker):
    done = troupe("doctor", *broker.argv()[2:], "--json", code=None)
    check_equal({row["check"] for row in done.rows}, {"clock", "disk", "limits", "ports"}, "the checks")
    check_contains(findings(done, "ok"), f"{broker.address} (Kafka) is in use, and the node is running")
    check_equal(done.returncode, int(bool(findings(done, "error"))), "the exit code")
    empty = broker.folder / "empty"
    empty.mkdir()
    done = troupe("doctor", "--data", empty / "data", "--listen", broker.address, "--json", code=1)
    check_contains(findings(done, "error"), f"{broker.address} (Kafka) is in use")
    check_equal(list(empty.iterdir()), [], "what the doctor has left")


@cases.case
def the_doctor_finds_unfit_disks_and_limits(broker):
    doctor = (BINARY, "doctor", "--listen", f"127.0.0.1:{process.free_port()}", "--json", "--data")
    done = run("prlimit", "--nofile=256", *doctor, "/dev/shm/none", "--set", "memory_bytes=99TiB", "--strict", code=1)
    check_contains(findings(done, "warning"), "tmpfs", "256 open files", "memory_bytes")
    check_contains(findings(run(*doctor, broker.folder / "password", code=1), "error"), "cannot write")


@cases.case
def a_bundle_has_no_secret_and_no_record(broker):
    broker.produce("orders", [PRIVATE], "--key", PRIVATE, "-H", f"card={PRIVATE}")
    login, log, path = (broker.folder / name for name in ("client.properties", "journal.txt", "live.tar.gz"))
    login.write_text(
        "".join(f"{key}={value}\n" for key, value in client_properties("SASL_SSL", broker.authority).items())
    )
    messages = (
        f"actor billing: instance 0: key {PRIVATE}",
        f"billing: actor_handler 0 failed (cannot parse {PRIVATE})",
        f"the callback of an ask threw an exception: {PRIVATE}",
        f"cannot reach https://{USER}:{PASSWORD}@registry/",
    )
    lines = [f"Jan 31 host troupe[7]: 2026-01-31T12:00:00.000Z error    n1  {text}" for text in messages]
    lines += [f'{{"time":"2026-01-31T12:00:00.000Z","level":"error","node":1,"message":"{text}"}}' for text in messages]
    endings = [
        "troupe: cannot listen at 9092",
        "journal.cpp:10: CHECK(size > 0) failed",
        "Main process exited, code=killed",
    ]
    lines += endings
    log.write_text(broker.log_text() + "\n".join([*lines, f"a handler prints {PRIVATE}"]))
    server = ("-b", f"127.0.0.1:{broker.ports['SASL_SSL']}", "--config", login)
    own = (*broker.argv()[2:], "--set", f"ssl_key_password={PASSWORD}")
    troupe("debug", "bundle", *server, *own, "--log", log, "-o", path, deadline_s=120)
    files = unpack(path)
    for name, text in files.items():
        check(not any(secret in text for secret in (PRIVATE, PASSWORD, "PRIVATE KEY")), f"{name} leaks")
    check_contains(files["cluster/topic-describe.json"], "orders")
    check_contains(files["logs/file-1.log"], "actor billing: instance 0", "@registry", *endings)
    check_contains(" ".join(files), "/metrics.txt", "/v1-events.json", "broker-config-1", "host/options")
    check_equal(path.stat().st_mode & 0o777, 0o600, "the mode")
    check_contains(broker.refused("debug", "bundle", "-o", path), "already exists")


@cases.case
def a_bundle_of_a_stopped_node_says_what_it_lacks(broker):
    path = broker.folder / "stopped.tar.gz"
    bundle = ("debug", "bundle", "-b", "127.0.0.1:1", "--admin", "127.0.0.1:1", "-o", path)
    check_contains(troupe(*bundle, code=1).err, "nothing could be collected")
    troupe(*bundle, "--data", broker.folder / "stopped")
    manifest = json.loads(unpack(path)["manifest.json"])
    check("host/doctor.json" in manifest["files"], str(manifest))
    check_contains(str(manifest["missing"]), "the cluster", "the admin listener")


if __name__ == "__main__":
    with SecureNode() as started:
        main(cases, started)
