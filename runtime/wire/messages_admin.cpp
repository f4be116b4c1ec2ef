// The codecs of what administrators ask.
#include "runtime/wire/alter_configs.hpp"
#include "runtime/wire/alter_link.hpp"
#include "runtime/wire/alter_replica_log_dirs.hpp"
#include "runtime/wire/codec.hpp"
#include "runtime/wire/describe_configs.hpp"
#include "runtime/wire/describe_log_dirs.hpp"
#include "runtime/wire/describe_producers.hpp"
#include "runtime/wire/describe_tiers.hpp"
#include "runtime/wire/find_schema_registry.hpp"
#include "runtime/wire/list_config_resources.hpp"
#include "runtime/wire/read_actor.hpp"
#include "runtime/wire/refill_replica.hpp"
#include "runtime/wire/restore_topic.hpp"

namespace troupe::wire {

TROUPE_WIRE_MESSAGE(describe_configs_request)
TROUPE_WIRE_MESSAGE(describe_configs_response)
TROUPE_WIRE_MESSAGE(alter_configs_request)
TROUPE_WIRE_MESSAGE(alter_configs_response)
TROUPE_WIRE_MESSAGE(incremental_alter_configs_request)
TROUPE_WIRE_MESSAGE(incremental_alter_configs_response)
TROUPE_WIRE_MESSAGE(list_config_resources_request)
TROUPE_WIRE_MESSAGE(list_config_resources_response)
TROUPE_WIRE_MESSAGE(alter_replica_log_dirs_request)
TROUPE_WIRE_MESSAGE(alter_replica_log_dirs_response)
TROUPE_WIRE_MESSAGE(describe_log_dirs_request)
TROUPE_WIRE_MESSAGE(describe_log_dirs_response)
TROUPE_WIRE_MESSAGE(describe_producers_request)
TROUPE_WIRE_MESSAGE(describe_producers_response)
TROUPE_WIRE_MESSAGE(read_actor_request)
TROUPE_WIRE_MESSAGE(read_actor_response)
TROUPE_WIRE_MESSAGE(restore_topic_request)
TROUPE_WIRE_MESSAGE(restore_topic_response)
TROUPE_WIRE_MESSAGE(describe_tiers_request)
TROUPE_WIRE_MESSAGE(describe_tiers_response)
TROUPE_WIRE_MESSAGE(alter_link_request)
TROUPE_WIRE_MESSAGE(alter_link_response)
TROUPE_WIRE_MESSAGE(describe_links_request)
TROUPE_WIRE_MESSAGE(describe_links_response)
TROUPE_WIRE_MESSAGE(find_schema_registry_request)
TROUPE_WIRE_MESSAGE(find_schema_registry_response)
TROUPE_WIRE_MESSAGE(refill_replica_request)
TROUPE_WIRE_MESSAGE(refill_replica_response)

} // namespace troupe::wire
