"""`make migration`: cluster links from Apache Kafka. Arguments are parts of the names of cases."""

import os
import sys

import packages
import sandbox

if sys.executable != str(packages.confluent_python()):
    os.execv(packages.confluent_python(), [packages.confluent_python(), "-B", *sys.argv])

import application_cases  # noqa: E402
import group_cases  # noqa: E402
import kafka_sources  # noqa: E402
import record_cases  # noqa: E402
import security_cases  # noqa: E402
import trouble_cases  # noqa: E402
from report import Cases, main  # noqa: E402

cases = Cases("migration")
for module in (record_cases, group_cases, application_cases, security_cases, trouble_cases):
    for case in module.cases.cases:
        cases.add(f"{module.cases.title}/{case.__name__}", case)
sandbox.enter()
with kafka_sources.SecureSource() as shared:
    main(cases, shared)
