"""A stream that resumes after its node has been put back from an older copy of the data."""

import shutil

import cluster
import process
from commands import troupe
from report import Cases, check_equal, main
from web_client import LINES, SETTINGS, Web

cases = Cases("http-restore")


@cases.case
def a_resumed_stream_gets_the_records_that_have_taken_the_offsets_of_lost_ones():
    web = Web(process.free_port())
    settings = {**SETTINGS, "http_listener": f'"127.0.0.1:{web.port}"'}
    with cluster.Cluster(process.workdir("restore"), nodes=1, settings=settings) as made:
        (node,) = made.members
        made.create_topic("orders", replicas=1)
        web.await_ready().ok("/topics/orders", "kept")
        node.stop()
        shutil.copytree(node.data, node.folder / "copy")
        node.start()
        web.await_ready().ok("/topics/orders", "lost")
        with web.follow("/topics/orders?from=beginning") as reader, web.follow("/topics/orders") as idle:
            reader.records(2)
        node.stop()
        shutil.rmtree(node.data)
        shutil.copytree(node.folder / "copy", node.data)
        troupe("recover", made.file, "--yes")
        node.start()
        web.await_ready().ok("/topics/orders", "a\nb\n", LINES)
        for last_id in (reader.last_id, idle.last_id):
            with web.follow("/topics/orders", last_id) as stream:
                check_equal(stream.event(), ("reset", {"partition": 0, "from": 2, "to": 1}), "the first event")
                check_equal(stream.values(2), ["a", "b"], "the new records")


if __name__ == "__main__":
    main(cases)
