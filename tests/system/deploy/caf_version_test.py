"""cmake/FindCAF.cmake against the version headers of other CAF releases."""

import pathlib

import node
import process
from report import Cases, check, check_equal, main

cases = Cases("caf_version")


@cases.case
def an_incompatible_caf_is_refused_by_name():
    for version, header, text in (
        ("0.17.5", "config.hpp", "#define CAF_VERSION 1705"),
        ("0.18.0", "config.hpp", "#define CAF_VERSION 1800"),
        (
            "1.1.0",
            "detail/build_config.hpp",
            "#define CAF_VERSION_MAJOR 1\n#define CAF_VERSION_MINOR 1\n#define CAF_VERSION_PATCH 0",
        ),
        ("of unknown version", "config.hpp", ""),
    ):
        root = pathlib.Path(process.workdir("caf"))
        (root / "include/caf/detail").mkdir(parents=True)
        (root / "lib").mkdir()
        for name in ("include/caf/all.hpp", "lib/libcaf_core.so", "lib/libcaf_io.so"):
            (root / name).touch()
        (root / "include/caf" / header).write_text(text + "\n")
        done = process.run(["cmake", "-S", node.ROOT, "-B", root / "build", f"-DCAF_ROOT={root}"], 120)
        check_equal(done.returncode, 1, f"exit status with {version}")
        said = " ".join(done.stderr.decode().split())
        check(f"CAF {version} in {root}/include is incompatible. Troupe needs CAF 0.17.6" in said, said)


if __name__ == "__main__":
    main(cases)
