troupe_test(schema-client ROOMS runtime/schema_client)
