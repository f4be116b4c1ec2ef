"""The image with the settings of the Compose file and the StatefulSet, and the systemd unit's mounts. Start it with
run.sh."""

import base64
import contextlib
import functools
import os
import pathlib
import re
import signal
import urllib.request

import helm
import kafka_modules
import node
import process
import wire
import yaml
from black_holes import Network, host
from engine import Container, Image
from monitored import DEPLOY, issue_certificates
from report import Cases, check, check_contains, check_equal, main
from tls_files import Authority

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
    kafkas = {"var/lib/kafka/data", "bitnami/kafka", "bitnami/kafka/data", "tmp/kraft-combined-logs", "tmp/kafka-logs"}
    kafkas |= {"var/lib/kafka", "etc/confluent/docker/ensure", "opt/bitnami/kafka/config"}
    check_equal(owned, {"var/lib/troupe", "etc/troupe/certs", *kafkas}, "paths of the user")
    check_equal(
        [path for path in image.root.rglob("*") if path.lstat().st_mode & 0o6000], [], "setuid and setgid files"
    )
    tools = Container(image, "tools")
    check_equal(tools.run("id", "-un"), b"troupe\n", "the user")
    check(b"BEGIN CERTIFICATE" in tools.run("cat", "/usr/lib/ssl/cert.pem"), "OpenSSL's default trust store")
    tools.run("ls", "/usr/share/doc/libc6/copyright", "/var/lib/dpkg/status.d/libc6")
    tools.run("sh", "-c", "ls /opt/troupe/lib/librocksdb.so.* /opt/troupe/lib/libpq.so.5")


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
        "TROUPE_HTTP_LISTENER": "0.0.0.0:8080,insecure",
    }
    with Container(image, "broker", network.holders[1], env=env) as broker:
        broker.await_health()
        await_advertised(host(1), 29092, {7: ("broker", 29092)})
        ready = f"http://{host(1)}:8080/health/ready"
        check_equal(urllib.request.urlopen(ready, timeout=30).status, 200, "http_listener")
    with Container(image, "invalid", env={"TROUPE_NUM_PARTITIONS": "many"}) as invalid:
        check_equal(invalid.process.wait(60), 2, "exit status")
        check("TROUPE_NUM_PARTITIONS" in invalid.log.read_text(), "the error names the variable")


def replay_testcontainers(module, image, network):
    image.set_hosts({kafka_modules.HOSTNAME: host(1), "kafka": host(1)})
    argv, script = module.argv(), image.root / module.script[1:]
    entrypoint, command = (argv[:1], argv[1:]) if module.replaces_entrypoint else (None, argv)
    mounts = {"/var/lib/troupe": (image.volume(f"anonymous-{id(module)}", "/var/lib/troupe"), "rw")}
    env = {**kafka_modules.COMMON, **module.env}
    script.unlink(missing_ok=True)
    with Container(image, kafka_modules.HOSTNAME, network.holders[1], mounts, env, entrypoint, command) as broker:
        upload = image.folder / "upload"
        upload.write_text("\n".join(["#!/bin/bash", *module.lines]))
        upload.chmod(0o644 if module.interpreter else 0o777)
        upload.rename(script)
        if module.awaited:
            broker.await_log(module.awaited)
        else:
            broker.await_health()
        with wire.Connection(module.ports[0], host=host(1)) as connection:
            check_equal(connection.metadata([])[0], {1: kafka_modules.MAPPED}, "the advertised address")
        server = ("--server", f"kafka:{module.ports[1]}")
        write(broker, 1, *server)
        check_records(broker, "--group", "readers", *server)


for language, module in kafka_modules.MODULES.items():
    cases.add(f"testcontainers_for_{language}", functools.partial(replay_testcontainers, module))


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


def pod_container(image, objects, name, network, zone=""):
    pod = objects[f"StatefulSet/{name.rsplit('-', 1)[0]}"]["spec"]["template"]["spec"]
    return container_of(image, pod, objects, name, network, zone)


def container_of(image, pod, objects, name, network=None, zone=""):
    """A secret is the folder of its name in the image's folder."""
    (container,) = pod["containers"]
    folder, group = pathlib.Path(process.workdir("pod")), pod["securityContext"]["fsGroup"]
    check_equal("{runAsUser}:{runAsGroup}".format(**pod["securityContext"]), image.config["USER"], "the pod's user")
    contents = {"data": ({"lost+found": ""}, 0o700)}
    for volume in pod["volumes"]:
        if secret := volume.get("secret"):
            files = {file.name: file.read_text() for file in (image.folder / secret["secretName"]).iterdir()}
            files.pop("ca.key", None)
            if "items" in secret:
                files = {item["path"]: files[item["key"]] for item in secret["items"] if item["key"] in files}
            contents[volume["name"]] = (files, secret["defaultMode"])
        elif "emptyDir" in volume:
            contents[volume["name"]] = ({}, 0)
        else:
            contents[volume["name"]] = (objects[f"ConfigMap/{volume['configMap']['name']}"]["data"], 0o644)
    mounts = {
        mount["mountPath"]: (
            group_volume(folder / mount["name"], group, *contents[mount["name"]]),
            "ro" if mount.get("readOnly") else "rw",
        )
        for mount in container["volumeMounts"]
    }
    fields = {"metadata.namespace": "shop", "metadata.labels['topology.kubernetes.io/zone']": zone}
    env = {
        one["name"]: fields[one["valueFrom"]["fieldRef"]["fieldPath"]] if "valueFrom" in one else one.get("value", "")
        for one in container["env"]
    }
    return Container(image, name, network, mounts, env, container.get("command"), container["args"])


@cases.case
def the_stateful_set_survives_a_new_address_and_grows(image, network):
    objects = helm.objects_of(helm.MANIFEST.read_text())
    spec = objects["StatefulSet/troupe"]["spec"]
    (container,) = spec["template"]["spec"]["containers"]
    ports = {port["name"]: port["containerPort"] for port in container["ports"]}
    names = [f"troupe-{i}.{spec['serviceName']}.shop.svc" for i in range(4)]

    def probe(kind, number):
        request = container[kind]["httpGet"]
        return "wget", "-q", "-O", "-", f"http://{host(number)}:{ports[request['port']]}{request['path']}"

    issue_certificates(image.folder / "troupe-certificates", range(4))
    with contextlib.ExitStack() as stack:
        pods = [
            stack.enter_context(pod_container(image, objects, f"troupe-{i}", network.holders[i + 1]))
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
        files = objects["ConfigMap/troupe"]["data"]  # as docs/containers.md says
        entry = files["troupe.toml"][files["troupe.toml"].index("[[node]]") :]
        files["troupe.toml"] += (
            entry.replace("id = 0", "id = 3").replace("count = 3", "count = 1").replace('"both"', '"broker"')
        )
        added = stack.enter_context(pod_container(image, objects, "troupe-3", network.holders[1]))
        await_advertised(host(2), ports["kafka"], {i: (name, ports["kafka"]) for i, name in enumerate(names)})
        added.await_health()
        check_records(added)


@cases.case
def the_chart_runs_with_security_racks_a_registry_and_a_worker(image, network):
    objects, authority = helm.objects_of(helm.render(helm.SECURE, "events")), Authority()
    names = [*(f"events-{i}" for i in range(4)), "events-worker-100"]
    image.set_hosts(
        {
            f"{name}.{name.rsplit('-', 1)[0]}-nodes.shop.svc {name}.example.test": host(i)
            for i, name in enumerate(names, 1)
        }
    )
    issue_certificates(image.folder / "events-certificates", [*range(4), 100])
    pem = authority.issue("server", alternative_names=f"DNS:*.events-nodes.shop.svc,IP:{host(1)}").read_text()
    group_volume(image.folder / "server", 0, {"tls.crt": pem, "tls.key": pem}, 0o600)
    group_volume(image.folder / "admin", 0, {"password": "secret"}, 0o600)
    login = image.folder / "client.properties"
    login.write_text(
        "security.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-512\nsasl.username=admin\nsasl.password=secret\n"
        f"ssl.ca.location=/ca.pem\nbootstrap.servers={host(1)}:9092\n"
    )
    files = {"/login": (login, "ro"), "/ca.pem": (authority.file, "ro")}
    client = Container(image, "client", mounts=files, env={"TROUPE_COMMAND_CONFIG": "/login"})
    with pod_container(image, objects, names[0], network.holders[1]) as without_zone:
        check_equal(without_zone.process.wait(60), 2, "exit status")
        check_contains(without_zone.log.read_text(), "racks need the pod label")
    with contextlib.ExitStack() as stack:
        pods = [
            stack.enter_context(pod_container(image, objects, name, network.holders[i], f"zone-{i % 3}"))
            for i, name in enumerate(names, 1)
        ]
        for pod in pods:
            pod.await_success("wget", "-qO-", "http://127.0.0.1:9644/health/caught-up")
        write(client, 3)
        check_records(client)
        check_contains(client.run("troupe", "cluster", "status").decode(), "zone-0", "zone-2")
        kcat = ["kcat", "-L", "-F", login, "-X", f"ssl.ca.location={authority.file}", "-b", f"{host(1)}:9094"]
        check_contains(process.run(kcat).stdout.decode(), "events-3.example.test:30095")
        basic = {"Authorization": "Basic " + base64.b64encode(b"admin:secret").decode()}
        https = urllib.request.HTTPSHandler(context=authority.context())
        request = urllib.request.Request(f"https://{host(1)}:8081/subjects", headers=basic)
        with urllib.request.build_opener(urllib.request.ProxyHandler({}), https).open(request, timeout=60) as response:
            check_equal(response.read(), b"[]", "subjects")
        client.run("troupe", "acl", "add", "--user", "ANONYMOUS", "--cluster", "--operation", "describe")
        for pod in (pods[0], pods[4]):  # as docs/containers.md says
            pod.await_success("wget", "-qO-", "http://127.0.0.1:9644/metrics")
        (worker,) = objects["StatefulSet/events-worker"]["spec"]["template"]["spec"]["containers"]
        pods[4].run(*worker["lifecycle"]["preStop"]["exec"]["command"])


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
    main(cases, Image(), Network(5))
