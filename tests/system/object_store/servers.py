"""`make object-stores`: the S3 client against real servers on loopback. Arguments select cases by name."""

import functools
import pathlib
import shutil

import node
import object_stores
import process
import report
import sandbox

CLIENT = pathlib.Path(node.BINARY).parent / "tests/integration/object_store/object-store-client"
DAY_MS = 86_400_000
cases = report.Cases("object_store")


def run_client(test, options):
    """The results that the test prints."""
    done = process.run(
        [CLIENT, "-n", "-v", "4", "-r", "300", "-t", test], 300, env={"object_store_timeout_ms": "30000", **options}
    )
    output = (done.stdout + done.stderr).decode(errors="replace")
    report.check(
        done.returncode == 0, "\n".join(line for line in output.splitlines() if not line.startswith("**"))[-3000:]
    )
    return "; ".join(line.removeprefix("result: ") for line in output.splitlines() if line.startswith("result: "))


def check_startup(options, *parts):
    outcome = run_client("startup_check", options)
    print(f"         {outcome}")
    report.check(
        outcome.startswith(parts[0]) and all(part in outcome for part in parts), f"expected {parts}, got: {outcome}"
    )


def contract(kind):
    with kind(process.workdir("store")) as server:
        run_client(
            "contract", {**server.node_options(), "folders": "real" if kind is object_stores.SeaweedFs else "implied"}
        )


def misconfigurations(kind):
    with kind(process.workdir("store")) as server:
        options = server.node_options()

        def with_changed(text):
            file = server.folder / "wrong"
            file.write_text(server.credentials_file.read_text().replace(text, text[:-4] + "0000"))
            return {**options, "object_store_credentials_file": str(file)}

        check_startup(
            {**options, "object_store": "s3://absent/cluster"}, "misconfigured", "the bucket 'absent' does not exist"
        )
        check_startup(with_changed(server.key), "misconfigured", "unknown access key id")
        check_startup(with_changed(server.secret), "misconfigured", "wrong secret access key")
        # Garage refuses only requests that are over a day old.
        check_startup({**options, "clock_behind_ms": str(2 * DAY_MS)}, "misconfigured", "clock skew", "s behind")
        check_startup(
            {**options, "object_store_endpoint": f"https://127.0.0.1:{server.port}"},
            "misconfigured",
            "does not use TLS",
        )
        # SeaweedFS accepts any region.
        check_startup(
            {**options, "object_store_region": "eu-west-3"},
            *(["ok"] if kind is object_stores.SeaweedFs else ["misconfigured", "wrong region", server.region]),
        )


def throughput(kind):
    with kind(process.workdir("store")) as server, object_stores.Proxy(server.port) as proxy:
        proxy.latency_s = 0.03
        return (
            f"direct: {run_client('throughput', server.node_options())}. "
            f"With 30 ms of latency: {run_client('throughput', server.node_options(proxy=proxy))}"
        )


for name, server_kind in object_stores.SERVERS.items():
    for body in (contract, misconfigurations, throughput):
        cases.add(f"{name}_{body.__name__}", functools.partial(body, server_kind))


@cases.case
def minio_with_tls():
    with object_stores.Minio(process.workdir("store"), tls=True) as server:
        options = server.node_options()
        run_client("contract", options)
        check_startup({**options, "object_store_ca_file": ""}, "misconfigured", "not trusted", "object_store_ca_file")
        check_startup(
            {**options, "object_store_ca_file": str(server.folder / "absent")}, "misconfigured", "cannot load the CA"
        )
        check_startup(
            {**options, "object_store_endpoint": f"http://127.0.0.1:{server.port}"}, "misconfigured", "scheme"
        )


@cases.case
def minio_behind_a_failing_proxy():
    with object_stores.Minio(process.workdir("store")) as server, object_stores.Proxy(server.port) as proxy:
        options = {**server.node_options(proxy=proxy), "object_store_timeout_ms": "1000"}
        proxy.fail()
        check_startup(options, "io_error", "object_store_endpoint")
        proxy.hang()
        check_startup(options, "timed_out", "object_store_timeout_ms")
        report.check("timed_out" in run_client("single_put", options), "a held put did not time out")
        report.check_equal(server.objects.list(), {}, "objects while requests are held")
        proxy.hang_responses()
        process.wait_until(server.objects.list, 20, "the late put")
        report.check("timed_out" in run_client("single_put", options), "an unanswered put did not time out")
        proxy.heal()
        check_startup(server.node_options(proxy=proxy), "ok")


if shutil.which("micromamba"):
    sandbox.enter()
    report.main(cases)
print("SKIPPED  object_store: micromamba is missing; it installs the servers from conda-forge")
