troupe_test(typed-records ROOMS actors/testing actors/typed_records LINK test-orders)
