// Which of the source's topics and configs a link copies, and what stands in the way.
#pragma once

#include "runtime/metadata/configs/topic_config.hpp"
#include "runtime/metadata/link_settings.hpp"
#include "runtime/mirror/source_survey.hpp"

#include <set>

namespace troupe::mirror {

/// Brokers keep their own data in topics whose names start with two underscores, and so do some applications. Such a
/// topic is selected only by a pattern that spells out the underscores, and a known internal one never.
class topic_selection {
public:
  enum class verdict : std::uint8_t { ignored, selected, must_be_named };
  static constexpr auto must_be_named_text =
      "it is not copied, because its name starts with two underscores; if an "
      "application owns it, add it to --topics, and otherwise to --exclude-topics";

  explicit topic_selection(const metadata::link_settings& settings);

  verdict judge(std::string_view name, bool is_internal) const;
  bool contains(std::string_view name, bool is_internal) const { return judge(name, is_internal) == verdict::selected; }

private:
  metadata::name_filter all_;
  metadata::name_filter underscored_;
};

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
  std::vector<std::string> notes{};               ///< on topics that are left behind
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
