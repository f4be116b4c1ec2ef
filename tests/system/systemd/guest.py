"""The guest of build_guest.sh under QEMU. It has no network device, and takes its commands from a serial port."""

import base64
import pathlib
import socket
import tarfile

import commands
import process
from report import check


class Guest:
    """It runs on a copy of the image. Its disk /dev/vdb is an archive with the package as troupe.deb."""

    def __init__(self, image, package):
        self.image, self.folder = image, pathlib.Path(process.workdir("guest"))
        commands.run("cp", "--sparse=always", image / "root.img", self.folder, deadline_s=300)
        with tarfile.open(self.folder / "package.tar", "w") as archive:
            archive.add(package, "troupe.deb")
        self.boot()

    def boot(self):
        own_end, serial_port = socket.socketpair()
        own_end.settimeout(600)
        machine = "-accel kvm -accel tcg -m 1024 -nodefaults -nic none -display none -no-reboot"
        ports = "-serial file:console.log -chardev socket,id=shell,fd=0 -serial chardev:shell"
        disks = " ".join(
            f"-drive file={name},format=raw,if=virtio,cache=unsafe" for name in ("root.img", "package.tar")
        )
        kernel = ["-kernel", self.image / "vmlinuz", "-initrd", self.image / "initrd.img"]
        kernel += ["-append", "console=ttyS0 quiet panic=-1 mitigations=off no_timer_check cryptomgr.notests"]
        argv = ["qemu-system-x86_64", *f"{machine} {ports} {disks}".split(), *kernel]
        with serial_port:
            self.machine = process.launch(argv, self.folder / "qemu.log", cwd=self.folder, stdin=serial_port)
        self.shell = own_end.makefile("rwb")
        self.read_line()

    def read_line(self):
        line = self.shell.readline()
        check(line, f"the guest has ended: {[log.read_text()[-2000:] for log in self.folder.glob('*.log')]}")
        return line

    def cut_power(self):
        """The guest's page cache is lost. `make faults` also loses the disk's own cache."""
        self.machine.kill()
        self.machine.wait()

    def run(self, script, code=0):
        """Runs as root, and returns both output streams. The exit code must be `code`, unless that is None."""
        self.shell.write(base64.b64encode(script.encode()) + b"\n")
        self.shell.flush()
        status, encoded = self.read_line().split(b" ")
        output = base64.b64decode(encoded).decode(errors="replace").strip()
        check(code in (None, int(status)), f"`{script}` exited with {int(status)}: {output[-3000:]}")
        return output
