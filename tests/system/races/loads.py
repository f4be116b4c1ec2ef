"""Loads for the parts of a node that run on threads of their own, beyond those of the upgrade test.

Each load has three steps: advance() waits for progress, also while a node is down; administer() runs commands while all
nodes are up; finish() stops the load, checks its results, and returns a summary.
"""

import gzip
import json
import random
import time

import process
import web_client
from ask_load import AskLoad
from confluent_kafka import Producer
from report import check, check_equal
from small_bypass import bypassed_bytes
from workload import Client, client_settings, read_all, send

HOUR_MS = 3_600_000


def apply(brokers, name, topology):
    file = brokers.folder / f"{name}.toml"
    file.write_text(topology)
    brokers.command("apply", file)


def committed(brokers, topic):
    return brokers.command("consume", topic, "--from-beginning", "-e", "--isolation", "read_committed")


class HttpLoad(AskLoad):
    """Asks, streams that share their consumers, and compressed uploads."""

    def __init__(self, brokers):
        apply(brokers, "accounts", web_client.TOPOLOGY)
        super().__init__([member.web for member in brokers.members], clients=6, streams=9, pause_s=0.3)

    def advance(self):
        self.await_progress()

    def administer(self):
        body = gzip.compress(json.dumps([{"line": number} for number in range(200)]).encode())
        for front in self.fronts:
            front.await_ready().ok("/topics/failed?split=array", body, {"Content-Encoding": "gzip"})
            with front.follow("/topics/failed?from=beginning") as stream:  # left while records are still on their way
                check_equal(stream.values(1), [{"line": 0}], "the first uploaded record")
            check_equal(front.post("/actors/accounts/poor?timeout=60s", "-1").status, 402, "the status of a refusal")

    def finish(self):
        self.stop()
        return self.verify()


class BacklogLoad:
    """Old records for a script with timers, whose instances scan their inputs. Windows and HTTP calls follow it."""

    KEYS = 60
    TOPOLOGY = """
    topic = [{name = "beats", partitions = 3}, {name = "silences", partitions = 2}, {name = "silence-counts"}]

    [[actor]]
    name = "watch"
    type = "lua"
    inputs = ["beats"]
    outputs = ["silences"]
    options.script = '''
    function handle(record, state) troupe.schedule_at("silence", record.timestamp + 1000) end
    function expired(timer, state) troupe.send("silences", timer.key, {due = timer.due}) troupe.delete() end
    '''

    [[actor]]
    name = "count"
    type = "aggregate"
    inputs = ["silences"]
    outputs = ["silence-counts"]
    options = {by = [], window = "10s"}

    [[actor]]
    name = "alert"
    type = "http"
    inputs = ["silences"]
    options.url = "URL"
    """

    def __init__(self, brokers, service):
        self.brokers, self.service, self.keys = brokers, service, []
        apply(brokers, "backlog", self.TOPOLOGY.replace("URL", self.service.url))
        self.producer = Producer(client_settings(brokers, enable_idempotence=True))
        self.first_ms = int(time.time() * 1000) - HOUR_MS

    def advance(self):
        pass

    def administer(self):
        """Does not wait for the backlog, so that the next kill can meet it."""
        self.brokers.command("actor", "pause", "watch")
        for _ in range(self.KEYS):
            self.keys.append(f"sensor {len(self.keys)}")
            self.producer.produce("beats", b"1", self.keys[-1], timestamp=self.first_ms + 700 * len(self.keys))
        check_equal(self.producer.flush(120), 0, "unacknowledged beats")
        self.brokers.command("actor", "resume", "watch")

    def alerted_keys(self):
        return {request.headers["Troupe-Key"] for request in self.service.requests}

    def finish(self):
        process.wait_until(lambda: len(self.alerted_keys()) == len(self.keys), 180, "a call for each key", step_s=0.5)
        check_equal(sorted(row["key"] for row in committed(self.brokers, "silences")), sorted(self.keys), "the timers")
        check(committed(self.brokers, "silence-counts"), "no window has closed")
        return f"{len(self.keys)} timers"


class FileLoad:
    """Lines of a file pass a delay and a script with state, and end in files. They are traced and repaired."""

    TOPOLOGY = """
    topic = [{name = "lines", partitions = 2}, {name = "due-lines", partitions = 2}, {name = "line-counts"}]
    actor = [
      {name = "reader", type = "file_source", outputs = ["lines"], options.path = "app.log"},
      {name = "later", type = "delay", inputs = ["lines"], outputs = ["due-lines"], options.after = "1s"},
      {name = "lake", type = "file_sink", inputs = ["due-lines"], options = {directory = "lake", roll = "2s"}},
      {name = "tally", type = "lua", inputs = ["due-lines"], outputs = ["line-counts"], options.script = "SCRIPT"}]
    """
    SCRIPT = (
        "function handle(record, state) state.n = (state.n or 0) + 1 troupe.send('line-counts', record.key, state) end"
    )

    def __init__(self, brokers, folder):
        self.brokers, self.folder, self.count = brokers, folder, 0
        self.advance()
        apply(brokers, "files", self.TOPOLOGY.replace("SCRIPT", self.SCRIPT))

    def advance(self):
        with (self.folder / "app.log").open("a") as log:
            log.writelines(f"{number}\n" for number in range(self.count, self.count + 50))
        self.count += 50

    def await_tally(self):
        def tally():
            return self.brokers.run("actor", "get", "tally", "app.log", code=None, deadline_s=120).out.strip()

        process.wait_until(lambda: tally() == f'{{"n":{self.count}}}', 180, "the count of lines", step_s=0.5)

    def administer(self):
        self.await_tally()
        check(self.brokers.command("trace", "line-counts", "--key", "app.log"), "the trace is empty")
        self.brokers.command("actor", "reset", "tally", "--key", "app.log", "--yes")

    def stored_lines(self):
        files = self.folder.glob("lake/**/*.jsonl.gz")
        return sorted(
            json.loads(line)["value"] for file in files for line in gzip.decompress(file.read_bytes()).splitlines()
        )

    def finish(self):
        self.await_tally()
        process.wait_until(lambda: len(self.stored_lines()) >= self.count, 180, "all lines in files", step_s=0.5)
        check_equal(self.stored_lines(), list(range(self.count)), "the lines in the files")
        return f"{self.count} lines in files"


class JobLoad:
    """Workers with several jobs at a time. Each job that ends in 7 fails its first run."""

    SCRIPT = 'job=$(cat); case $job:$TROUPE_JOB_DELIVERY in *7:1) exit 1;; esac; echo "$job" >> "$0"'

    def __init__(self, brokers):
        self.brokers, self.count, self.done = brokers, 0, brokers.folder / "done-jobs"
        self.done.touch()
        brokers.create_topic("tasks", 3)
        self.producer = Producer(client_settings(brokers, enable_idempotence=True))
        worker = [brokers.binary, "consume", "tasks", "--queue", "--group", "doers", "--from-beginning"]
        worker += ["--server", brokers.address, "--parallel", 4, "--exec", "--", "sh", "-c", self.SCRIPT, self.done]
        self.workers = [process.launch(worker, brokers.folder / "workers.log") for _ in range(2)]

    def advance(self):
        for job in range(self.count, self.count + 20):
            self.producer.produce("tasks", b"%d" % job, partition=job % 3)
        self.count += 20
        check_equal(self.producer.flush(120), 0, "unacknowledged jobs")

    def administer(self):
        self.brokers.command("group", "describe", "doers")

    def finish(self):
        process.wait_until(lambda: len(set(self.done.read_text().split())) == self.count, 180, "all jobs", step_s=0.5)
        for worker in self.workers:
            worker.terminate()
            worker.wait(60)
        return f"{self.count} jobs with retries"


class LargeBatchWriter(Client):
    """Batches that bypass the journal, on four partitions at once."""

    def __init__(self, brokers):
        self.producer = Producer(client_settings(brokers, enable_idempotence=True))
        self.value = random.Random(1).randbytes(300_000)
        super().__init__()

    def step(self):
        for partition in range(4):
            self.producer.produce("bulk", self.value, partition=partition)
        check_equal(self.producer.flush(120), 0, "unacknowledged large batches")
        self.stopping.wait(1)
        return 4


class StorageLoad:
    """Flush tasks, removal tasks and reads from the disk: large batches, small segments and a short retention."""

    def __init__(self, brokers):
        self.brokers = brokers
        brokers.create_topic("bulk", 4, configs={"segment.bytes": 1 << 20, "retention.bytes": 3 << 20})
        self.writer = LargeBatchWriter(brokers)

    def advance(self):
        self.writer.advance(8)

    def administer(self):
        self.brokers.kcat("-C", "-t", "bulk", "-e", "-f", "", "-X", "auto.offset.reset=earliest", deadline_s=120)
        self.brokers.create_topic("brief", 8)
        self.brokers.command("produce", "brief", lines=range(100))
        self.brokers.command("topic", "delete", "brief")

    def finish(self):
        self.writer.stop()
        starts = [row["first_offset"] for row in self.brokers.command("topic", "offsets", "bulk")]
        check(min(starts) > 0, f"retention has not removed a segment of each partition: {starts}")
        check(sum(map(bypassed_bytes, self.brokers.members)) > 0, "no batch has bypassed the journal")
        return f"{self.writer.count} large batches"


class RestoreLoad:
    """Copies of a tiered topic, each made from the previous one, which is then deleted."""

    RECORDS = [(None, b"%d" % number) for number in range(50)]

    def __init__(self, brokers):
        self.brokers, self.copies = brokers, 0
        brokers.create_topic("copy-0", configs={"remote.storage.enable": "true"})
        send(Producer(client_settings(brokers, enable_idempotence=True)), "copy-0", self.RECORDS)
        self.cluster_id = brokers.command("cluster", "status")[0]["cluster"]

    def advance(self):
        pass

    def administer(self):
        source, copy = f"copy-{self.copies}", f"copy-{self.copies + 1}"
        restore = ["restore", "--from", f"file://{self.brokers.folder}/store", f"--cluster={self.cluster_id}"]
        self.brokers.command(*restore, "--topic", source, "--as", copy, "--yes")
        self.brokers.command("topic", "delete", source)
        self.copies += 1

    def finish(self):
        found = [(key, value) for _, key, value in read_all(self.brokers, f"copy-{self.copies}")]
        check_equal(found, self.RECORDS, "the records of the last copy")
        return f"{self.copies} restored copies"
