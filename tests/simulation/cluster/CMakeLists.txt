find_package(CLI11 REQUIRED)
add_executable(simulation-cluster
  abandoned_changes.cpp admin.cpp auditor.cpp blocking_jobs.cpp client.cpp consumer.cpp driver.cpp faults.cpp features.cpp janitor.cpp
  journal_volumes.cpp main.cpp member.cpp observer.cpp operator_steps.cpp peer_words.cpp plan.cpp producer.cpp run_plan.cpp site.cpp stage.cpp stored.cpp synced_logs.cpp
  tail_reader.cpp workloads.cpp world.cpp)
add_library(simulation-workloads OBJECT
  ../applications/applications.cpp ../queues/queue_clients.cpp ../queues/queue_workload.cpp ../tiering/store_outages.cpp
  ../tiering/tiering_run.cpp ../tiering/tiering_workload.cpp ../transactions/committed_reader.cpp ../transactions/sequential_client.cpp
  ../transactions/transactional_producer.cpp ../transactions/workload.cpp ../write_caching/caching_workload.cpp)
add_library(simulation-links OBJECT
  ../links/link_audit.cpp ../links/link_checker.cpp ../links/link_clients.cpp ../links/link_faults.cpp ../links/link_operator.cpp
  ../links/link_plan.cpp ../links/link_run.cpp ../links/link_workload.cpp ../links/log_copy.cpp)
add_library(simulation-disasters OBJECT
  ../disasters/census.cpp ../disasters/copy_lineage.cpp ../disasters/disasters.cpp ../disasters/recovery.cpp ../disasters/store_commands.cpp ../disasters/survivors.cpp
  healing/changing_nodes.cpp healing/damaged_data.cpp healing/healing_run.cpp healing/lasting_fault.cpp healing/operator_client.cpp
  healing/sick_nodes.cpp ../restores/live_restore.cpp ../restores/restore_writer.cpp)
# Apart, so that tests can show each of them a bad history.
add_library(simulation-cluster-checkers STATIC
  checkers/agreement.cpp checkers/availability.cpp checkers/divergence.cpp checkers/durable.cpp checkers/eligibility.cpp
  checkers/epoch_ends.cpp checkers/followers.cpp
  checkers/leaders.cpp checkers/liveness.cpp checkers/minimum.cpp checkers/partitions.cpp checkers/realtime.cpp checkers/retention.cpp
  checkers/stability.cpp checkers/terms.cpp checkers/views.cpp
  ../disasters/conservation.cpp ../disasters/oracle.cpp
  ../queues/queue_checker.cpp ../restores/restore_checker.cpp ../tiering/local_log_checker.cpp ../tiering/store_checker.cpp
  ../tiering/stored_records.cpp ../transactions/transaction_checker.cpp ../write_caching/window_checker.cpp)
target_link_libraries(simulation-cluster-checkers PUBLIC simulation-parts)
set(parts simulation-workloads simulation-links simulation-disasters)
target_link_libraries(simulation-cluster PRIVATE ${parts})
target_link_options(simulation-cluster PRIVATE LINKER:--wrap=pthread_mutex_lock) # see blocking_jobs::lock()
foreach(target simulation-cluster ${parts})
  target_link_libraries(${target} PRIVATE simulation-cluster-checkers troupe_actors_simulated troupe_actors_operations)
endforeach()
foreach(target simulation-cluster simulation-cluster-checkers ${parts})
  troupe_group_sources(${target})
  troupe_precompile(${target} optimized)
  target_compile_options(${target} PRIVATE $<$<CONFIG:Release>:-O1>)
endforeach()

function(add_simulation_test name)
  add_test(NAME ${name} COMMAND simulation-cluster ${ARGN})
  set_tests_properties(${name} PROPERTIES LABELS actors TIMEOUT 1800)
endfunction()
add_simulation_test(simulation_cluster/first-seeds --seeds 1-4 --seconds 20)
troupe_quick(simulation_cluster/first-seeds NEEDS simulation-cluster)
add_simulation_test(simulation_cluster/combined --seeds 5-24 --seconds 20)
add_simulation_test(simulation_cluster/more-seeds --seeds 25-60 --seconds 20)
set_tests_properties(simulation_cluster/combined simulation_cluster/more-seeds PROPERTIES COST 300) # they start early
add_simulation_test(simulation_cluster/same-seed-same-run --seeds 1-10 --seconds 10 --twice)
add_simulation_test(simulation_cluster/seeds --only --seeds 1-50 --seconds 60)
add_simulation_test(simulation_cluster/thirty-brokers --only --brokers 30 --seeds 1-2 --seconds 15)
add_simulation_test(simulation_cluster/little-memory --only --memory 30000 --seeds 1-10 --seconds 20)
add_simulation_test(simulation_healing/seeds --only --healing --seeds 1-15 --seconds 20)
add_simulation_test(simulation_links/seeds --only --links --seeds 1-12 --seconds 10)
add_simulation_test(simulation_tiering/first-seeds --only --tiering --seeds 21-24 --seconds 20)
add_simulation_test(simulation_restores/seeds --only --live-restore --seeds 1-12 --seconds 2)
# A tiered partition whose newest objects are missing, and whose earlier backup is whole.
add_simulation_test(simulation_restores/earlier-backup --seeds 113591967846 --seconds 20)
# The only broker is fenced while a restore creates a topic, for which a producer waits.
add_simulation_test(simulation_restores/postponed-topic --seeds 908694728518 --seconds 20)
foreach(feature caching queues tiering transactions)
  add_simulation_test(simulation_${feature}/seeds --only --${feature} --seeds 1-20 --seconds 30)
  troupe_slow(simulation_${feature}/seeds)
endforeach()
troupe_slow(simulation_cluster/more-seeds simulation_cluster/seeds simulation_cluster/thirty-brokers simulation_healing/seeds
  simulation_links/seeds simulation_cluster/same-seed-same-run)
foreach(folder . healing ../disasters ../links ../queues ../tiering ../tiering/backups ../transactions ../write_caching)
  get_filename_component(path ${folder} ABSOLUTE)
  get_filename_component(room ${path} NAME)
  add_test(NAME simulation_${room}/mutants-apply COMMAND ${path}/mutants.sh --check)
  set_tests_properties(simulation_${room}/mutants-apply PROPERTIES LABELS actors)
endforeach()
