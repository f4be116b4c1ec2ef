// Which of the source's topics and configs a link copies, and what stands in the way.
#pragma once

#include "runtime/metadata/configs/topic_config.hpp"
#include "runtime/metadata/link_settings.hpp"
#include "runtime/mirror/source_survey.hpp"

#include <set>

namespace troupe::mirror {

/// Internal topics are never selected. `filter` has the link's topic patterns.
bool is_selected(const metadata::name_filter& filter, const wire::metadata_response::metadata_response_topic& topic);

struct config_plan {
  std::vector<std::pair<std::string, std::string>> configs{}; ///< sorted
  std::vector<std::string> notes{};                           ///< on those that are not copied
  std::string problem{};                                      ///< the mirror would delete records that the source keeps
};

/// Configs that decide what is kept or accepted are copied with their effective values, since the brokers' defaults may
/// differ. Others are copied if the topic sets them, unless they concern the source's replicas or disks.
config_plan plan_configs(const wire::describe_configs_response::describe_configs_result& source);

struct topic_plan {
  std::vector<metadata::sync_link::topic> changes{};
  std::vector<wire::topic_sync_report> reports{}; ///< by name
  std::set<std::string> missing{};                ///< mirrors whose topic or records the source lacked
};

struct topic_context {
  const metadata::metadata_image& image;
  const metadata::cluster_link& link;
  const metadata::topic_defaults& defaults;
  const source_survey& survey;
};

/// The source's topics that the round is about: the link's own, and those that it selects.
std::set<std::string> surveyed_topics(const topic_context& context);

/// `missing_before` is from the last round: a single response may come from a broker that is behind.
topic_plan plan_topics(const topic_context& context, const std::set<std::string>& missing_before);

} // namespace troupe::mirror
