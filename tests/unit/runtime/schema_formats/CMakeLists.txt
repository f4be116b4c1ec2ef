troupe_test(schema-formats ROOMS runtime/schema)
