"""`troupe recover` says what happens without --keep, before it changes anything."""

import cluster
import process
from commands import troupe
from report import Cases, check_equal, main

cases = Cases("recover choice")


@cases.case
def only_an_open_choice_gets_a_warning():
    folder = process.workdir("choice")
    with cluster.Cluster(folder, nodes=1, peers=False) as made:
        made.stop()

        def warns(*flags):
            return "without --keep" in troupe("recover", made.file, "--dry-run", *flags).err

        check_equal(warns(), False, "a warning without a store")
        made.settings["object_store"] = f'"file://{folder}/store"'
        made.write()
        check_equal((warns(), warns("--keep", "disks")), (True, False), "warnings without and with --keep")


if __name__ == "__main__":
    main(cases)
