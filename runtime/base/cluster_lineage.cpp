#include "runtime/base/cluster_lineage.hpp"

#include <charconv>
#include <tuple>

namespace troupe {

namespace {

template <class Number>
bool take_lineage_field(std::string_view& text, std::string_view label, Number& value) {
  if (!text.starts_with(label))
    return false;
  auto [end, failure] = std::from_chars(text.data() + label.size(), text.data() + text.size(), value);
  text.remove_prefix(static_cast<std::size_t>(end - text.data()));
  return failure == std::errc{};
}

} // namespace

cluster_lineage cluster_lineage::parse(std::string_view text) {
  cluster_lineage read{std::string{text.substr(0, text.rfind("+r"))}};
  auto suffix = text.substr(read.cluster_id.size());
  std::int32_t survivor = 0;
  auto is_complete = take_lineage_field(suffix, "+r", read.recoveries) && take_lineage_field(suffix, ".n", survivor)
                     && take_lineage_field(suffix, ".i", read.last_index)
                     && take_lineage_field(suffix, ".t", read.time_s);
  read.survivor = node_id{survivor};
  return is_complete && read.to_string() == text ? read : cluster_lineage{std::string{text}};
}

std::string cluster_lineage::to_string() const {
  if (recoveries == 0)
    return cluster_id;
  return cluster_id + "+r" + std::to_string(recoveries) + ".n" + std::to_string(survivor.value()) + ".i"
         + std::to_string(last_index) + ".t" + std::to_string(time_s);
}

bool cluster_lineage::supersedes(const cluster_lineage& other) const {
  if (cluster_id != other.cluster_id)
    return false;
  if (recoveries != other.recoveries)
    return recoveries > other.recoveries;
  return std::tie(time_s, survivor, last_index) < std::tie(other.time_s, other.survivor, other.last_index);
}

} // namespace troupe
