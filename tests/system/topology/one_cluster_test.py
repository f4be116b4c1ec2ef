"""A file that names its cluster keeps its nodes out of any other."""

import os
import pathlib
import pty
import re
import shutil
import subprocess

import cluster
import process
import small_disks
from commands import run, troupe
from report import Cases, check_contains, check_equal, expect, main

cases = Cases("one cluster")


@cases.case
def a_new_controller_waits_for_the_named_cluster():
    with cluster.Cluster(process.workdir("named"), nodes=1) as made:
        old, new = made.members[0], cluster.Member(made, "c2", 2)
        old.lines, new.lines, made.controllers = ['roles = "broker"'], ['roles = "controller"'], [new]
        made.write()
        advised = re.search(r'existing_cluster_id = (".*?")', troupe("plan", made.file).err)[1]
        made.settings["existing_cluster_id"] = advised
        made.write()
        check_equal(re.findall("second cluster|restart node", troupe("plan", made.file).text), [], "further advice")
        made.create_topic("kept", replicas=1)
        other = made.folder / "other.toml"
        other.write_text('existing_cluster_id = "other"\n[[topic]]\nname = "t"\n')
        check_contains(made.run("apply", other, "--prune", "--yes", code=1).err, "existing_cluster_id is other")
        check_equal(re.findall(r"^(kept|t)\s", made.run("topic", "list").out, re.M), ["kept"], "the topics")
        old.stop()
        new.launch()
        expect(lambda: "waiting for cluster" in new.log_text(), True, "that the new controller waits")
        old.start()
        expect(lambda: "[manual]" in troupe("plan", made.file, code=None).out, False, "manual steps")
        expect((new.data / "meta").exists, True, "the new directory")
        expect(lambda: advised.strip('"') in (new.data / "meta").read_text(), True, "that it has joined")
        old.stop()
        refusal = troupe(*old.argv()[1:], "--set", "existing_cluster_id=other", code=1).text
        check_contains(refusal, "belongs to cluster " + advised.strip('"'))


@cases.case
def an_empty_node_copies_nothing_from_a_cluster_of_another_init():
    folder = pathlib.Path(process.workdir("init"))
    troupe("init", folder)
    prefix = re.search(r'cluster_id_prefix = "(.*)"', (folder / "cluster.toml").read_text())[1]
    with cluster.Cluster(process.workdir("prefix"), settings={"cluster_id_prefix": f'"{prefix}"'}) as made:
        made.create_topic("foreign")
        empty = made.members[2]
        check_contains((empty.data / "meta").read_text(), "cluster " + prefix)
        empty.stop()
        shutil.rmtree(empty.data)
        refusal = troupe(*empty.argv()[1:], "--set", "cluster_id_prefix=other", code=1, deadline_s=120).text
        check_contains(refusal, "other...")
        copied = [file for file in empty.data.rglob("metadata/*") if b"foreign" in file.read_bytes()]
        check_equal(copied, [], "files with the other cluster's metadata")
        empty.start()
        made.await_settled()


@cases.case
def apply_offers_and_writes_the_id():
    with cluster.Cluster(process.workdir("written"), nodes=1, settings={"cluster_id_prefix": '"shop"'}) as made:
        made.file.chmod(0o640)
        before = made.file.read_text()
        check_contains(troupe("apply", made.file).err, "--write-cluster-id adds it")
        check_contains(troupe("apply", made.file, "--write-cluster-id", "--dry-run").err, "would add")
        check_equal(made.file.read_text(), before, "the file before the flag takes effect")

        other = made.folder / "other.toml"
        topic = '\n[[topic]]\nname = "t"\n'
        for text, cause in (
            (topic, "declares no nodes"),
            (before.replace('"shop"', '"bank"') + topic, "cluster_id_prefix is bank"),
            ('existing_cluster_id = ""\n' + before + topic, "already sets that option"),
        ):
            other.write_text(text)
            check_contains(made.run("apply", other, "--write-cluster-id", code=1).err, cause)
            check_equal(other.read_text(), text, "a refused file")
        check_equal(re.findall(r"^t\s", made.run("topic", "list").out, re.M), [], "topics after the refusals")

        link = made.folder / "link.toml"
        link.symlink_to(made.file)
        cluster_id = made.command("cluster", "status")[0]["cluster"]
        for _ in range(2):
            troupe("apply", link, "--write-cluster-id")
            check_equal(made.file.read_text(), f'existing_cluster_id = "{cluster_id}"\n{before}', "the file")
        check_equal((link.is_symlink(), made.file.stat().st_mode & 0o777), (True, 0o640), "the link and the mode")
        check_equal(re.findall("cluster.id", troupe("apply", made.file).err), [], "further notes")
        troupe("plan", made.file, "--check")


@cases.case
def the_id_keeps_line_endings_and_edits_and_needs_a_writable_file():
    with cluster.Cluster(process.workdir("edited"), nodes=1, peers=False) as made:
        line = f'existing_cluster_id = "{made.command("cluster", "status")[0]["cluster"]}"\n'
        text = made.file.read_text() + '\n[[topic]]\nname = "t"\n'
        file = made.folder / "copy.toml"
        for ending in ("\r\n", "\r"):
            file.write_text(text, newline=ending)
            made.run("apply", file, "--write-cluster-id")
            check_equal(file.read_bytes().decode(), (line + text).replace("\n", ending), "the file")

        text += '"retention.ms" = 1000\n'
        file.write_text(text)
        apply = [made.binary, "apply", str(file), "--write-cluster-id"]
        if process.run([*small_disks.UNSHARE, "true"]).returncode == 0:
            read_only = ["sh", "-c", 'mount --bind -o ro "$0" "$0" && exec "$@"', file]
            check_contains(run(*small_disks.UNSHARE, *read_only, *apply, "--yes", code=1).err, "it is not writable")

        terminal, device = pty.openpty()
        applying = subprocess.Popen(["timeout", "60", *apply], stdin=device, stdout=device, stderr=device)
        os.close(device)
        screen = b""
        while b"Type yes" not in screen:
            screen += os.read(terminal, 4096)
        text += "# " + "an edit while the prompt waits " * 3
        file.write_text(text)
        os.write(terminal, b"yes\n")
        check_equal((applying.wait(60), file.read_text()), (0, line + text), "the exit code and the edited file")
        os.close(terminal)


@cases.case
def a_single_node_does_not_start_without_its_data():
    made = cluster.Cluster(process.workdir("single"), nodes=1, peers=False, settings={"existing_cluster_id": '"a"'})
    check_contains(troupe("node", made.file, code=1).text, "is empty and this node has no peers")


if __name__ == "__main__":
    main(cases)
