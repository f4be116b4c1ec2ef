# Each checker is shown a history that is good, and one that is not.
troupe_test(simulation_checkers ROOMS actors/testing runtime/metadata LINK simulation-cluster-checkers)
