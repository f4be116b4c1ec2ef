troupe_test(tiering ROOMS actors/testing actors/operations actors/admin_client runtime/recovery runtime/tier runtime/simulated runtime/base)
