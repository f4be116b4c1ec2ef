#include "runtime/metadata/topic_name.hpp"

#include "runtime/base/limits.hpp"
#include "runtime/metadata/topic_traits.hpp"

#include <algorithm>
#include <string>

namespace troupe::metadata {

error check_topic_name(std::string_view name) {
  if (name.empty())
    return {errc::invalid_topic, "a topic needs a name"};
  if (name == "." || name == "..")
    return {errc::invalid_topic, std::string{name} + " cannot be used as a topic name"};
  if (name.size() > limits::topic_name_max_bytes)
    return {errc::invalid_topic, "the name has " + std::to_string(name.size()) + " bytes; "
                                     + std::to_string(limits::topic_name_max_bytes) + " are allowed"};
  auto allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' || c == '_'
           || c == '-';
  };
  if (!std::all_of(name.begin(), name.end(), allowed))
    return {errc::invalid_topic, "names consist of ASCII letters, digits, dot, underscore and dash"};
  return {};
}

error check_new_topic_name(std::string_view name) {
  if (name == "__cluster_metadata")
    return {errc::invalid_request, "the name " + std::string{name} + " is reserved for the metadata log"};
  return check_topic_name(name);
}

std::string lookalike_key(std::string_view name) {
  std::string key{name};
  std::replace(key.begin(), key.end(), '.', '_');
  return key;
}

error lookalike_error(std::string_view name, std::string_view other) {
  return {errc::invalid_topic, std::string{name} + " differs from the topic " + std::string{other}
                                   + " only by dots and underscores, which metrics can't tell apart"};
}

bool is_internal_topic(std::string_view name) noexcept { return traits_of(name).is_internal; }

} // namespace troupe::metadata
