# The command line: everything but the node itself, whose run_node() the executable brings along.
troupe_library(actors/node/command
  SOURCES arguments.cpp bench_command.cpp bench_load.cpp cert_command.cpp key_files.cpp latency_histogram.cpp log_command.cpp manual.cpp option_listing.cpp
          cluster_command.cpp cluster_file.cpp cluster_look.cpp cluster_status.cpp cluster_upgrade.cpp cluster_view.cpp cluster_view_look.cpp
          up/child_process.cpp up/cluster_watch.cpp up/process_supervisor.cpp up/run_cluster.cpp up/status_board.cpp
          up/up_command.cpp command_line.cpp completion.cpp config_command.cpp help_commands.cpp http_get.cpp
          group_assignment.cpp group_client.cpp group_command.cpp group_coordinator.cpp group_describe.cpp group_membership.cpp group_reset.cpp
          group_session.cpp interruption.cpp
          json_line.cpp kafka_client.cpp kafka_connection.cpp
          kafka_socket.cpp moment.cpp node_command.cpp offsets.cpp outcome.cpp producer.cpp
          progress.cpp reassign_command.cpp replica_placement.cpp consume_command.cpp consumer.cpp line_input.cpp produce_command.cpp record_collector.cpp
          record_format.cpp status_command.cpp text_table.cpp topic_alter.cpp topic_command.cpp topic_describe.cpp topic_records.cpp
          topic_maker.cpp topic_settings.cpp
  DEPENDS actors/client actors/remote config runtime/base runtime/metadata runtime/security runtime/record runtime/storage runtime/wire
  LINK nlohmann_json::nlohmann_json)
target_compile_definitions(troupe_actors_node_command PRIVATE TROUPE_VERSION="${PROJECT_VERSION}")
