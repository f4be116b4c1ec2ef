"""Troupe's Avro against Apache Avro's Java library, on seeded random schemas and records. Part of `make ecosystem`."""

import os
import pathlib

import node
import process
from report import Cases, check, main

cases = Cases("avro")
HERE = pathlib.Path(__file__).resolve().parent
PROGRAM = pathlib.Path(node.BINARY).parent / "tests/system/avro/avro-cases"
JARS = node.ROOT / "build/avro"
PAIRS = int(os.environ.get("AVRO_PAIRS", "50000"))


def output_of(argv, given=None):
    done = process.run(argv, 900, given)
    check(done.returncode == 0, f"{argv[0]}: {(done.stdout[-1000:] + done.stderr[-1000:]).decode(errors='replace')}")
    return done.stdout


@cases.case
def schemas_verdicts_and_records_agree():
    if not JARS.is_dir():
        part = JARS.with_suffix(".part")
        output_of(
            ["mvn", "-q", "-B", "-f", HERE / "pom.xml", "dependency:copy-dependencies", f"-DoutputDirectory={part}"]
        )
        part.rename(JARS)
    judged = output_of(
        ["java", "-Dfile.encoding=UTF-8", "-cp", f"{JARS}/*", HERE / "AvroJudge.java"], output_of([PROGRAM, PAIRS])
    )
    rows = [line.split("\t") for line in judged.decode().split("\n")]
    differing = sorted(("\n".join(row[1:]) for row in rows if row[0] == "differs"), key=len)
    check(not differing, f"{len(differing)} cases differ. The shortest:\n" + "\n\n".join(differing[:3]))
    counts = {row[1]: int(row[2]) for row in rows if row[0] == "agrees"}
    for kind in ("schema", "invalid", "compatible", "incompatible", "record", "evolved", "logical"):
        check(counts.get(kind, 0) > PAIRS / 20, f"too few cases of the kind {kind}: {counts}")
    check(counts.get("unjudged", 0) < PAIRS / 20, f"too many known differences: {counts}")
    return ", ".join(f"{count} {kind}" for kind, count in counts.items())


main(cases)
