"""A cluster of real processes on this machine, each a `troupe node FILE --name nX` of one file."""
import json
import pathlib
import signal

import commands
import node
import process


class Member(node.Node):
    """One of them; started, killed and stopped like a node that is alone."""
    brokers_known = range(1, 100)
    admin = "off"  # or HOST:PORT

    def __init__(self, cluster, name, node_id):
        super().__init__(cluster.folder / name)
        self.cluster, self.name, self.node_id = cluster, name, node_id
        self.port, self.peer_port = cluster.fresh_port(), cluster.fresh_port()
        self.lines = []  # of its own in the file

    def argv(self):
        return [self.binary, "node", str(self.cluster.file), "--name", self.name]

    def entry(self):
        serves = [] if 'roles = "controller"' in self.lines else [f'listen = "{self.address}"']
        peer = [f'peer_listener = "127.0.0.1:{self.peer_port}"'] if self.peer_port else []
        return "\n".join(["[[node]]", *self.lines, *serves, f'name = "{self.name}"', f"id = {self.node_id}",
                          *peer, f'admin_listener = "{self.admin}"',
                          f'data_directory = "{self.data}"', ""])


class Cluster(commands.Target):
    """Started and stopped by hand or by `with`. Like a broker to whoever only wants an address and topics."""

    def __init__(self, folder, nodes=3, settings=None, data=None, members=None, controllers=0, admin=False,
                 program=None, peers=True):
        """`data`: a folder for each; `members`: those of another one, which is told nothing; `controllers`: so many are nothing
        else, and the others are no controllers; `admin`: each has an admin listener; `program`: what they run; `peers`: a
        single node that nobody joins needs no peer listener, and without one it does not wait 2 s for others at its first start."""
        self.folder = pathlib.Path(folder)
        self.folder.mkdir(parents=True, exist_ok=True)
        self.settings = dict(settings or {})
        self.ports = set()
        self.file = self.folder / "cluster.toml"
        self.members = list(members) if members else [Member(self, f"n{i}", i) for i in range(1, nodes + 1)]
        for member, folder in zip(self.members, data or []):
            member.data = pathlib.Path(folder)
        self.controllers = [Member(self, f"c{i}", 100 + i) for i in range(1, controllers + 1)]
        for member in [*self.controllers, *(self.members if controllers else [])]:
            member.lines = ['roles = "controller"' if member in self.controllers else 'roles = "broker"']
        for member in [*self.controllers, *self.members]:
            if admin:
                member.admin = f"127.0.0.1:{self.fresh_port()}"
            if program:
                member.binary = str(program)
            if not peers:
                member.peer_port = None
        self.write()

    def write(self, members=None):
        """The file, as things are now."""
        top = [f"{key} = {value}" for key, value in (node.TIMEOUTS | self.settings).items()]
        self.file.write_text("\n".join(top + [""] + [m.entry() for m in [*self.controllers, *(members or self.members)]]))

    def fresh_port(self):
        """One that no other member was given."""
        port = process.free_port()
        while port in self.ports:
            port = process.free_port()
        self.ports.add(port)
        return port

    def __enter__(self):
        return self.start()

    def __exit__(self, *_):
        for member in [*self.members, *self.controllers]:
            member.kill()

    @property
    def address(self):
        return ",".join(m.address for m in self.members)

    def start(self):
        for member in [*self.controllers, *self.members]:
            member.launch()
        process.wait_until(lambda: all(m.answers() for m in self.members), 60, "first answers of all nodes", step_s=0.01)
        self.await_membership()
        return self

    def join(self):
        """Launches one more member with a file of its own, which names only the peer listeners of the others."""
        node_id = max(m.node_id for m in self.members) + 1
        member = Member(self, f"n{node_id}", node_id)
        member.lines = ['join = "' + ",".join(f"127.0.0.1:{m.peer_port}" for m in self.members) + '"']
        member.cluster = Cluster(member.folder, settings=self.settings, members=[member])
        self.members.append(member)
        return member.launch()

    def partitions(self, *topics):
        """[(leader, replicas, ISR)] of all their partitions; empty if a topic is not known."""
        states = [self.ask(lambda c, topic=topic: c.replicas(topic)) for topic in topics]
        return [partition for state in states for partition in state.values()] if all(states) else []

    def is_balanced(self, *topics):
        """The living members hold three in-sync replicas of everything, and about as many replicas and leaders each."""
        partitions, living = self.partitions(*topics), [m.node_id for m in self.alive()]
        held = [sum(n in replicas for _, replicas, _ in partitions) for n in living]
        led = [sum(n == leader for leader, _, _ in partitions) for n in living]
        return (bool(partitions) and all(len(replicas) == len(isr) == 3 for _, replicas, isr in partitions)
                and sum(held) == 3 * len(partitions) and all(min(counts) >= 0.5 * max(counts) for counts in (held, led)))

    def stop(self):
        """Asks all of them to end; the first exit code that is not 0, or 0."""
        for member in self.members:
            member.process.send_signal(signal.SIGTERM)
        return next(filter(None, [member.ended() for member in self.members]), 0)

    def connect_leader(self, topic, partition=0):
        return self.member(self.leaders(topic)[partition]).connect()

    def member(self, node_id):
        return next(m for m in [*self.members, *self.controllers] if m.node_id == node_id)

    def alive(self):
        return [m for m in self.members if m.alive()]

    def ask(self, question, deadline_s=10, of=None):
        """What the first living node that can be reached answers."""
        for member in of or self.alive():
            try:
                with member.connect(deadline_s) as connection:
                    return question(connection)
            except (OSError, ValueError, ConnectionError):
                continue
        return None

    def brokers(self):
        answer = self.ask(lambda c: c.metadata([]))
        return len(answer[0]) if answer else 0

    def await_membership(self):
        """The part of await_settled() that holds while replicas are down."""
        node.await_settled(self.alive(), topics=())

    def await_settled(self, *topics):
        """See node.await_settled(), here for the living members. Without topics: all."""
        node.await_settled(self.alive(), topics or None)

    def commit(self, *args, **options):
        node.commit(self.alive(), *args, **options)

    def leaders(self, topic, of=None):
        """Partition -> node id of its leader; -1: none."""
        answer = self.ask(lambda c: c.metadata([topic]), of=of)
        error, found = answer[1].get(topic, (3, {})) if answer else (3, {})
        return {} if error else {number: leader for number, (_, leader) in found.items()}

    def controller(self):
        """The node that leads the metadata quorum."""
        def leads():
            done = self.alive()[0].tool("cluster", "status", "--json", "--bootstrap", self.alive()[0].address)
            quorum = json.loads(done.stdout or b"{}").get("quorum") or {}
            return max(quorum.get("leader", -1), 0)
        return process.wait_until(leads, 10, "a leader of the metadata quorum", step_s=0.05)

    def create_topic(self, name, partitions=1, replicas=3, configs=None):
        error = self.ask(lambda c: c.create_topic(name, partitions, configs, replicas), deadline_s=30)
        if error:
            raise AssertionError(f"creating {name}: error {error}")
        process.wait_until(lambda: self.led_by_somebody(name, partitions), 30, f"leaders of {name}")
        process.wait_until(lambda: self._is_known_everywhere(name), 30, f"{name} on every broker")
        return name

    def _is_known_everywhere(self, topic):
        """Fenced and unreachable brokers do not count."""
        listed = self.ask(lambda c: c.metadata([])[0]) or {}
        return not any(self.ask(lambda c: not c.replicas(topic), of=[m]) for m in self.alive() if m.node_id in listed)

    def led_by_somebody(self, topic, partitions):
        leaders = self.leaders(topic)
        return len(leaders) == partitions and all(leader > 0 and self.member(leader).alive() for leader in leaders.values())


class Degraded(Cluster):
    """Three nodes whose active controller is killed before first use and stays down. `members` are the other two."""
    down = None

    def start(self):
        super().start()
        if not self.down:
            self.down = self.member(self.controller())
            self.down.kill()
            self.members.remove(self.down)
            self.await_membership()
        return self
