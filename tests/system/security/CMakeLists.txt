troupe_system_tests(security)
troupe_slow(security/actor_acls)
