troupe_test(record_filter ROOMS runtime/schema_client)
