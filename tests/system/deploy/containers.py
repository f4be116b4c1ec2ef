"""The image with the settings of the Compose file and the StatefulSet, and the systemd unit's mounts. Start it with
run.sh."""

import contextlib
import os
import pathlib
import re
import signal

import node
import process
import wire
import yaml
from black_holes import Network, host
from engine import Container, Image
from monitored import DEPLOY, issue_certificates
from report import Cases, check, check_equal, main

cases = Cases("containers")
RECORDS = b"one\ntwo\nthree\n"


def write(container, replicas, *options):
    container.run("troupe", "topic", "create", "orders", "--replication-factor", replicas, *options)
    container.run("troupe", "produce", "orders", *options, input=RECORDS)


def check_records(container, *options):
    check_equal(
        container.run("troupe", "consume", "orders", "--from", "beginning", "--until-end", *options), RECORDS, "records"
    )


def await_advertised(address, port, wanted):
    with wire.Connection(port, host=address) as connection:
        process.wait_until(lambda: connection.metadata([])[0] == wanted, 60, f"the brokers {wanted}", step_s=0.1)


def group_volume(folder, group, files, mode):
    """As Kubernetes mounts it: owned by root and the pod's fsGroup."""
    folder.mkdir()
    folder.chmod(0o2770)
    os.chown(folder, 0, group)
    for name, text in files.items():
        (folder / name).write_text(text)
        (folder / name).chmod(mode)
    return folder


@cases.case
def the_file_tree_is_complete_and_belongs_to_root(image, _):
    owned = {str(path.relative_to(image.root)) for path in image.root.rglob("*") if path.lstat().st_uid != 0}
    check_equal(owned, {"var/lib/troupe", "etc/troupe/certs"}, "paths of the user")
    check_equal(
        [path for path in image.root.rglob("*") if path.lstat().st_mode & 0o6000], [], "setuid and setgid files"
    )
    tools = Container(image, "tools")
    check_equal(tools.run("id", "-un"), b"troupe\n", "the user")
    check(b"BEGIN CERTIFICATE" in tools.run("cat", "/usr/lib/ssl/cert.pem"), "OpenSSL's default trust store")
    tools.run("ls", "/usr/share/doc/libc6/copyright", "/var/lib/dpkg/status.d/libc6")


@cases.case
def the_default_command_serves_as_pid_1_and_keeps_its_data(image, network):
    with Container(image, "single", network.holders[1]) as single:
        single.await_health()
        status = single.status()
        check_equal(
            (status["NSpid"][-1], status["Uid"][0], int(status["CapEff"][0], 16)),
            ("1", "10001", 0),
            "PID, user and capabilities",
        )
        await_advertised(host(1), 9092, {1: ("localhost", 9092)})
        write(single, 1)
        check_equal(single.stop(), 0, "exit status after SIGTERM")
        check("node: stopped" in single.log.read_text(), "an orderly stop")
        single.start().await_health()
        check_records(single)


@cases.case
def the_variables_of_kafkas_image_apply(image, network):
    env = {
        "KAFKA_NODE_ID": 7,
        "KAFKA_PROCESS_ROLES": "broker,controller",
        "KAFKA_LISTENERS": "PLAINTEXT://:29092,CONTROLLER://:9093",
        "KAFKA_ADVERTISED_LISTENERS": "PLAINTEXT://broker:29092",
        "KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER",
        "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
        "KAFKA_CONTROLLER_QUORUM_VOTERS": "7@broker:9093",
        "KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR": 1,
        "KAFKA_HEAP_OPTS": "-Xmx1G",
        "TROUPE_PORT": "tcp://10.77.0.1:9092",
    }
    with Container(image, "broker", network.holders[1], env=env) as broker:
        broker.await_health()
        await_advertised(host(1), 29092, {7: ("broker", 29092)})
    with Container(image, "invalid", env={"TROUPE_NUM_PARTITIONS": "many"}) as invalid:
        check_equal(invalid.process.wait(60), 2, "exit status")
        check("TROUPE_NUM_PARTITIONS" in invalid.log.read_text(), "the error names the variable")


@cases.case
def nodes_that_are_each_pid_1_share_one_network(image, _):
    with contextlib.ExitStack() as stack:
        nodes = [
            stack.enter_context(
                Container(
                    image,
                    f"shared-{i}",
                    env={
                        "TROUPE_NODE_ID": "hostname",
                        "TROUPE_LISTEN": f"127.0.0.1:{9091 + i}",
                        "TROUPE_ADMIN_LISTENER": "off",
                        "TROUPE_CONTROLLER_QUORUM_VOTERS": "1@127.0.0.1:9191,2@127.0.0.1:9192,3@127.0.0.1:9193",
                    },
                )
            )
            for i in (1, 2, 3)
        ]
        for one in nodes:
            one.await_log("node: ready")
        await_advertised("127.0.0.1", 9092, {i: ("127.0.0.1", 9091 + i) for i in (1, 2, 3)})
        write(nodes[0], 3)
        check_records(nodes[2])


def compose_container(image, service, network=None, env=None):
    mounts = {}
    for source, target, *flags in (volume.split(":") for volume in service["volumes"]):
        mounts[target] = (
            DEPLOY / "compose" / source if source.startswith(".") else image.volume(source, target),
            flags[0][:2] if flags else "rw",
        )
    command = [word.replace("$$", "$") for word in service.get("command", [])]
    return Container(image, service.get("hostname", "job"), network, mounts, env, service.get("entrypoint"), command)


@cases.case
def the_compose_cluster_waits_for_its_names(image, network):
    services = yaml.safe_load((DEPLOY / "compose/compose.yaml").read_text())["services"]
    job = compose_container(image, services.pop("certificates"))
    job.run(*job.command)
    image.set_hosts({})
    with compose_container(image, services["troupe-1"], env={"TROUPE_HOST_LOOKUP_TIMEOUT_MS": 300}) as impatient:
        check_equal(impatient.process.wait(60), 1, "exit status if the name never resolves")
        check(re.search("'troupe-1'.*gave up after 300", impatient.log.read_text()), "the error names the host")
    with contextlib.ExitStack() as stack:
        nodes = [
            stack.enter_context(compose_container(image, service, network.holders[i]))
            for i, service in enumerate(services.values(), 1)
        ]
        for one in nodes:
            one.await_log(f"cannot find the host '{one.hostname}'")
        image.set_hosts({name: host(i) for i, name in enumerate(services, 1)})
        for one in nodes:
            one.await_health()
        ports = [service["ports"][0].split(":") for service in services.values()]
        await_advertised(
            host(1), int(ports[0][2]), {i: (address, int(port)) for i, (address, port, _) in enumerate(ports, 1)}
        )
        check(b"ca.key" not in nodes[0].run("ls", "/etc/troupe/certs"), "the nodes can read the CA's key")
        write(nodes[0], 3)
        nodes[0].stop(signal.SIGKILL)
        check_records(nodes[1])
        job.run(*job.command)  # a second `up`
        nodes[0].start().await_success("troupe", "status")


def pod_container(image, objects, ordinal, network):
    pod = objects["StatefulSet"]["spec"]["template"]["spec"]
    (container,) = pod["containers"]
    folder, group = pathlib.Path(process.workdir("pod")), pod["securityContext"]["fsGroup"]
    check_equal("{runAsUser}:{runAsGroup}".format(**pod["securityContext"]), image.config["USER"], "the pod's user")
    secret = {file.name: file.read_text() for file in (image.folder / "secret").iterdir() if file.name != "ca.key"}
    contents = {
        "data": ({"lost+found": ""}, 0o700),
        "config": (objects["ConfigMap"]["data"], 0o644),
        "certificates": (secret, pod["volumes"][1]["secret"]["defaultMode"]),
    }
    mounts = {
        mount["mountPath"]: (
            group_volume(folder / mount["name"], group, *contents[mount["name"]]),
            "ro" if mount.get("readOnly") else "rw",
        )
        for mount in container["volumeMounts"]
    }
    env = {
        one["name"]: {"metadata.namespace": "shop"}[one["valueFrom"]["fieldRef"]["fieldPath"]]
        for one in container["env"]
    }
    return Container(
        image,
        f"{objects['StatefulSet']['metadata']['name']}-{ordinal}",
        network,
        mounts,
        env,
        command=container["args"],
    )


@cases.case
def the_stateful_set_survives_a_new_address_and_grows(image, network):
    objects = {one["kind"]: one for one in yaml.safe_load_all((DEPLOY / "kubernetes/troupe.yaml").read_text())}
    spec = objects["StatefulSet"]["spec"]
    (container,) = spec["template"]["spec"]["containers"]
    ports = {port["name"]: port["containerPort"] for port in container["ports"]}
    names = [f"troupe-{i}.{spec['serviceName']}.shop.svc" for i in range(4)]

    def probe(kind, number):
        request = container[kind]["httpGet"]
        return "wget", "-q", "-O", "-", f"http://{host(number)}:{ports[request['port']]}{request['path']}"

    issue_certificates(image.folder / "secret", range(4))
    with contextlib.ExitStack() as stack:
        pods = [
            stack.enter_context(pod_container(image, objects, i, network.holders[i + 1]))
            for i in range(spec["replicas"])
        ]
        for number, pod in enumerate(pods, 1):
            pod.await_success(*probe("livenessProbe", number))
            pod.await_log("cannot find the host")
        check(b"503" in process.run(pods[0].argv(probe("readinessProbe", 1))).stderr, "ready without any peer")
        image.set_hosts(dict(zip(names[:3], map(host, (1, 2, 3)), strict=True)))
        for number, pod in enumerate(pods, 1):
            pod.await_success(*probe("readinessProbe", number))
        await_advertised(host(1), ports["kafka"], {i: (name, ports["kafka"]) for i, name in enumerate(names[:3])})
        write(pods[0], 3)
        pods[0].run(*container["lifecycle"]["preStop"]["exec"]["command"])
        check("this node may stop now" in pods[0].log.read_text(), "the hook ended without the node's consent")
        check_equal(pods[0].stop(), 0, "exit status")
        pods[0].network = network.holders[4]
        image.set_hosts(dict(zip(names, map(host, (4, 2, 3, 1)), strict=True)))
        pods[0].start().await_success("troupe", "status")
        files = objects["ConfigMap"]["data"]  # as docs/containers.md says
        entry = files["troupe.toml"][files["troupe.toml"].index("[[node]]") :]
        files["troupe.toml"] += (
            entry.replace("id = 0", "id = 3").replace("count = 3", "count = 1").replace('"both"', '"broker"')
        )
        added = stack.enter_context(pod_container(image, objects, 3, network.holders[1]))
        await_advertised(host(2), ports["kafka"], {i: (name, ports["kafka"]) for i, name in enumerate(names)})
        added.await_health()
        check_records(added)


@cases.case
def the_units_mounts_allow_another_disk(image, _):
    """ProtectSystem=strict mounts everything but ReadWritePaths read-only."""
    unit = dict(re.findall(r"^(\w+)=(.*)$", (node.ROOT / "scripts/deb/troupe.service").read_text(), re.M))
    writable = [path.lstrip("-") for path in unit["ReadWritePaths"].split()]

    def service(disk, extra=""):
        file = image.folder / "service.toml"
        file.write_text(
            extra + (node.ROOT / "scripts/deb/troupe.toml").read_text().replace("/var/lib/troupe", f"{disk}/troupe")
        )
        mounts = {
            disk: (image.volume(disk[1:], "/var/lib/troupe"), "rw" if disk in writable else "ro"),
            "/etc/troupe/troupe.toml": (file, "ro"),
        }
        program, *arguments = unit["ExecStart"].split()
        return Container(
            image, "service", mounts=mounts, env={"INVOCATION_ID": "1"}, entrypoint=[program], command=arguments
        )

    with service("/mnt") as allowed:
        allowed.await_health()
        write(allowed, 1)
    with service("/disk1") as refused:
        check_equal(refused.process.wait(60), 1, "exit status")
        check("ReadWritePaths" in refused.log.read_text(), "the error names the setting")
    with service("/mnt", "num_partitons = 3\n") as invalid:
        check_equal(str(invalid.process.wait(60)), unit["RestartPreventExitStatus"], "exit status")


if __name__ == "__main__":
    check(os.getpid() == 1, "this test needs its own namespaces: use run.sh")
    os.umask(0o022)
    main(cases, Image(), Network(4))
