troupe_test(schema-protobuf ROOMS runtime/schema)
