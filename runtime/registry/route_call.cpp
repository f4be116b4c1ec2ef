#include "runtime/registry/route_call.hpp"

#include "runtime/base/limits.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/metadata/permission_text.hpp"

#include <algorithm>
#include <set>

namespace troupe::registry {

namespace {

constexpr std::size_t listing_max_bytes = 64 * limits::mib;

std::vector<char> chars_of(std::string_view text) { return {text.begin(), text.end()}; }

} // namespace

std::string cited(std::string_view text) {
  constexpr std::size_t shown_max_bytes = 300;
  return '\'' + printable(text.substr(0, shown_max_bytes)) + (text.size() > shown_max_bytes ? "...'" : "'");
}

std::string label_of(std::string_view subject, std::int32_t version) {
  return "version " + std::to_string(version) + " of subject " + cited(subject);
}

outcome<std::string> unqualified(std::string_view subject) {
  if (subject.starts_with(":.:") || subject.starts_with(":*:"))
    subject.remove_prefix(3);
  if (is_in_context(subject))
    return refuse(api_code::invalid_subject,
                  "Subject " + cited(subject) + " is in a context; only the default context is supported");
  return std::string{subject};
}

bool page::add(const std::function<json()>& item) {
  if (offset_ > 0) {
    --offset_;
  } else if (limit_ != 0) {
    text_ += (text_.size() > 1 ? "," : "") + to_text(item());
    limit_ -= limit_ > 0 ? 1 : 0;
  }
  return limit_ != 0 && text_.size() <= listing_max_bytes;
}

outcome<std::string> page::finish() {
  if (text_.size() > listing_max_bytes)
    return refuse(api_code::too_large, "The listing is larger than 64 MiB; read it in parts with offset and limit");
  return std::move(text_) + ']';
}

std::string_view route_call::argument(const std::string& name) const {
  auto found = what.query.find(name);
  return found == what.query.end() ? std::string_view{} : found->second;
}

bool route_call::flag(const std::string& name) const { return strings::equal_ignoring_case(argument(name), "true"); }

page route_call::paging() const {
  auto limit = strings::to_number<std::int32_t>(argument("limit")).value_or(0);
  return {strings::to_number<std::int32_t>(argument("offset")).value_or(0), limit > 0 ? limit : -1};
}

outcome<json> route_call::body() const {
  auto object = parse_object(what.body);
  if (!object)
    return refuse(api_code::bad_request, "Invalid request body: " + object.error().detail);
  return std::move(*object);
}

outcome<void> route_call::require(acl_operation operation, std::string_view of_subject) const {
  auto topic = topic_of_subject(of_subject);
  if (!rules.allows || rules.allows(operation, topic, true))
    return {};
  const auto resource = topic.empty() ? metadata::acl_resource::cluster : metadata::acl_resource::topic;
  return refuse(api_code::forbidden, "Not authorized: this needs " + metadata::permission_text(operation, resource)
                                         + (topic.empty() ? "" : ' ' + cited(topic)));
}

bool route_call::may_see(std::string_view of_subject) const {
  return !rules.allows || rules.allows(acl_operation::describe, topic_of_subject(of_subject), false);
}

bool route_call::may_see_references(const schema_content& content) const {
  std::set<const schema_content*> seen;
  for (std::vector waiting{&content}; rules.allows && !waiting.empty();) {
    const auto& references = waiting.back()->references;
    waiting.pop_back();
    for (const auto& reference : references) {
      if (!may_see(reference.subject))
        return false;
      if (const auto* target = state.find(reference.subject, reference.version);
          target && seen.insert(target->content.get()).second)
        waiting.push_back(target->content.get());
    }
  }
  return true;
}

outcome<void> route_call::require_writable() const {
  auto mode = state.effective_mode(subject);
  if (mode == read_write_mode || mode == import_mode)
    return {};
  return refuse(api_code::not_permitted,
                (subject.empty() ? "The registry" : "Subject " + cited(subject)) + " is in mode " + std::string{mode});
}

outcome<const stored_version*> route_call::selected_version(bool with_deleted) const {
  auto number =
      strings::equal_ignoring_case(selector, "latest") ? -1 : strings::to_number<std::int32_t>(selector).value_or(0);
  if (number == 0 || number < -1)
    return refuse(api_code::invalid_version,
                  "Version " + cited(selector) + " is not valid: use a number from 1 to 2147483647, or 'latest'");
  const auto* latest = state.latest(subject, with_deleted);
  if (!latest)
    return no_such_subject();
  const auto* found = number == -1 ? latest : state.find(subject, number);
  if (!found || (found->is_deleted && !with_deleted))
    return refuse(api_code::no_version, "Version " + std::to_string(number) + " not found.");
  return found;
}

std::unexpected<api_error> route_call::no_such_subject() const {
  return refuse(api_code::no_subject, "Subject " + cited(subject) + " not found.");
}

void route_call::write(const record_key& key, std::string_view value) {
  made.records.push_back({chars_of(encode_key(key)), chars_of(value)});
}

void route_call::write_tombstones(const record_key& key) {
  for (const auto& spelling : state.spellings_of(key))
    made.records.push_back({chars_of(spelling), std::nullopt});
}

} // namespace troupe::registry
