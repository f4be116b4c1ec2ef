"""Runs the last stage of the Containerfile as an engine would: as PID 1, with its user, on a read-only root and without
capabilities."""

import json
import os
import pathlib
import shlex
import signal

import node
import process
from commands import run
from report import check


class Image:
    def __init__(self, context=None):
        """`context`: an archive with a Dockerfile and the root file system, instead of this machine's program."""
        self.folder = pathlib.Path(process.workdir("image"))
        self.root, self.hosts = self.folder / "root", self.folder / "hosts"
        if context:
            self.root.mkdir()
            run("tar", "-xf", context, "-C", self.folder, deadline_s=300)
            run("tar", "-xf", self.folder / "root.tar", "--numeric-owner", "-C", self.root, deadline_s=300)
        else:
            run(node.ROOT / "deploy/image/assemble.sh", node.BINARY, self.root, deadline_s=300)
        recipe = self.folder / "Dockerfile" if context else node.ROOT / "Containerfile"
        stage = recipe.read_text().split("FROM scratch\n")[1]
        self.config = dict(line.split(" ", 1) for line in stage.splitlines())
        self.set_hosts({})

    def set_hosts(self, addresses):
        """Stands in for DNS."""
        self.hosts.write_text(
            "".join(f"{address} {name}\n" for name, address in {"localhost": "127.0.0.1", **addresses}.items())
        )

    def volume(self, name, target):
        """A named volume starts as a copy of the image's directory."""
        if not (self.folder / name).exists():
            process.run(["cp", "-a", f"{self.root}{target}", self.folder / name]).check_returncode()
        return self.folder / name


class Container:
    def __init__(self, image, hostname, network=None, mounts=None, env=None, entrypoint=None, command=None):
        """`network`: a process whose network to join. `mounts`: {target: (source, "ro" or "rw")}."""
        self.image, self.hostname, self.network, self.env = image, hostname, network or os.getpid(), env or {}
        data = image.config["VOLUME"]
        self.mounts = {
            "/etc/hosts": (image.hosts, "ro"),
            "/dev/null": ("/dev/null", "rw"),
            data: (image.volume(hostname, data), "rw"),
            **(mounts or {}),
        }
        self.command = [
            *(entrypoint or json.loads(image.config["ENTRYPOINT"])),
            *(command or json.loads(image.config["CMD"])),
        ]
        self.log = image.folder / f"{hostname}.log"
        self.process = None

    def __enter__(self):
        return self.start()

    def __exit__(self, failure, *_):
        self.stop(signal.SIGKILL)
        if failure:
            print(f"--- {self.hostname}\n{self.log.read_text()[-1500:]}")

    def argv(self, command):
        root, config = self.image.root, self.image.config
        steps = [
            ["hostname", self.hostname],
            ["mount", "--bind", "-o", "ro", root, root],
            ["mount", "-t", "proc", "proc", root / "proc"],
        ]
        for target, (source, mode) in self.mounts.items():
            point = root / target[1:]
            (point.mkdir if os.path.isdir(source) else point.touch)(exist_ok=True)
            steps.append(["mount", "--bind", "-o", mode, source, point])
        user, group = config["USER"].split(":")
        steps.append(
            [
                "exec",
                "env",
                "-i",
                *config["ENV"].split(),
                *(f"{key}={value}" for key, value in self.env.items()),
                "setpriv",
                "--no-new-privs",
                "unshare",
                "--root",
                root,
                "--wd",
                config["WORKDIR"],
                "--setuid",
                user,
                "--setgid",
                group,
                *command,
            ]
        )
        return [
            "nsenter",
            "-t",
            self.network,
            "--net",
            "unshare",
            "--mount",
            "--uts",
            "--pid",
            "--fork",
            "sh",
            "-ec",
            "\n".join(shlex.join(map(str, step)) for step in steps),
        ]

    def start(self):
        self.log.write_text("")
        self.process = process.launch(self.argv(self.command), self.log)
        return self

    def status(self):
        """/proc/PID/status of the container's first process; empty if there is none."""
        for file in pathlib.Path("/proc").glob("[0-9]*/status"):
            try:
                fields = {line.split(":")[0]: line.split()[1:] for line in file.read_text().splitlines()}
            except OSError:
                continue
            if fields["PPid"] == [str(self.process.pid)]:
                return fields
        return {}

    def stop(self, number=signal.SIGTERM):
        for pid in self.status().get("Pid", []):
            os.kill(int(pid), number)
        return self.process.wait(60)

    def run(self, *command, input=None):
        """The output of a command that must succeed, with the container's files and network."""
        done = process.run(self.argv(command), 120, input)
        check(done.returncode == 0, f"{command}: {(done.stdout + done.stderr).decode()}")
        return done.stdout

    def wait_until(self, condition, what):
        def holds():
            check(self.process.poll() is None, f"{self.hostname} exited with {self.process.returncode}")
            return condition()

        process.wait_until(holds, 90, f"{self.hostname}: {what}", step_s=0.1)

    def await_log(self, text):
        self.wait_until(lambda: text in self.log.read_text(), text)

    def await_success(self, *command):
        self.wait_until(lambda: process.run(self.argv(command), 120).returncode == 0, command)

    def await_health(self):
        self.await_success(*json.loads(self.image.config["HEALTHCHECK"].split("CMD")[1]))
