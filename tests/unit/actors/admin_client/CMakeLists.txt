troupe_test(admin_client ROOMS actors/admin_client actors/testing)
