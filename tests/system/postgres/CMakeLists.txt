troupe_system_tests(postgres)
troupe_default_timeouts(postgres/sink_crashes postgres/source_crashes)
troupe_slow(postgres/sink_crashes postgres/sink_failures postgres/sink_setup
            postgres/source_crashes postgres/source_failures postgres/source_setup)
