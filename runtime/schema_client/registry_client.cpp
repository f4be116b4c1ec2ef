#include "runtime/schema_client/registry_client.hpp"

#include "runtime/schema_client/documents.hpp"
#include "runtime/security/http_client.hpp"

#include <algorithm>

namespace troupe::schema_client {

namespace {

/// Dots are escaped too if the name consists of them, or HTTP clients would remove the segment.
std::string segment(std::string_view name) {
  return "/" + security::percent_encoded(name, name == "." || name == ".." ? "" : "-_.~");
}

std::string subject_path(std::string_view subject) { return "/subjects" + segment(subject); }

std::string version_suffix(std::int32_t number) {
  return "/versions/" + (number == latest_version ? "latest" : std::to_string(number));
}

std::string config_path(std::string_view subject) { return subject.empty() ? "/config" : "/config" + segment(subject); }

/// Parameters with an empty value are left out.
std::string query(std::initializer_list<std::pair<std::string_view, std::string_view>> parameters) {
  std::string text;
  for (const auto& [name, value] : parameters)
    if (!value.empty())
      text.append(text.empty() ? "?" : "&").append(name).append("=").append(security::percent_encoded(value));
  return text;
}

template <class Enum>
std::string_view flag(Enum value) {
  return value == Enum{} ? "" : "true";
}

reply<std::string> post_source(const failover& servers, const std::string& target, const schema_source& source) {
  return write_source(source).and_then([&](const std::string& body) { return servers.send({"POST", target, body}); });
}

template <class T>
bool is_missing(const reply<T>& got) {
  return !got && got.error().code == errc::not_found;
}

void discard(const std::string&) {}

} // namespace

registry_client::registry_client(std::vector<endpoint> endpoints, retry_options options)
    : servers_(std::make_shared<failover>(std::move(endpoints), std::move(options))) {}

result<registry_client> registry_client::connect(const http_settings& settings, retry_options options) {
  return http_endpoints(settings).transform([&](std::vector<endpoint> endpoints) {
    return registry_client{std::move(endpoints), std::move(options)};
  });
}

reply<std::vector<std::string>> registry_client::subjects(std::string_view prefix, with_deleted deleted) const {
  auto target = "/subjects" + query({{"subjectPrefix", prefix}, {"deleted", flag(deleted)}});
  return servers_->send({"GET", target}).and_then(read_names).transform([prefix](std::vector<std::string> names) {
    std::erase_if(names, [prefix](const auto& name) { return !name.starts_with(prefix); }); // some ignore the prefix
    std::ranges::sort(names);
    return names;
  });
}

reply<std::vector<std::int32_t>> registry_client::versions(std::string_view subject, with_deleted deleted) const {
  auto target = subject_path(subject) + "/versions" + query({{"deleted", flag(deleted)}});
  return servers_->send({"GET", target}).and_then(read_numbers).transform([](std::vector<std::int32_t> numbers) {
    std::ranges::sort(numbers);
    return numbers;
  });
}

reply<registered_schema> registry_client::version(std::string_view subject, std::int32_t number,
                                                  with_deleted deleted) const {
  auto target = subject_path(subject) + version_suffix(number) + query({{"deleted", flag(deleted)}});
  return servers_->send({"GET", target}).and_then(read_schema);
}

reply<std::vector<registered_schema>> registry_client::latest_versions(std::string_view prefix) const {
  auto names = subjects(prefix);
  if (!names)
    return fail(std::move(names));
  // This listing is optional, and Confluent's ends at 1,000 entries.
  auto listed = servers_->send({"GET", "/schemas" + query({{"subjectPrefix", prefix}, {"latestOnly", "true"}})})
                    .and_then(read_schemas);
  if (!listed && listed.error().is_transient())
    return listed;
  std::map<std::string, registered_schema> newest;
  for (auto& one : std::move(listed).value_or(std::vector<registered_schema>{}))
    if (auto& kept = newest[one.subject]; one.version > kept.version)
      kept = std::move(one);
  std::vector<registered_schema> found;
  for (const auto& subject : *names) {
    auto one = newest.contains(subject) ? reply<registered_schema>{newest[subject]} : version(subject);
    if (one)
      found.push_back(std::move(*one));
    else if (!is_missing(one))
      return fail(std::move(one));
  }
  return found;
}

reply<registered_schema> registry_client::by_id(std::int32_t id) const {
  auto found = servers_->send({"GET", "/schemas/ids/" + std::to_string(id)}).and_then(read_schema);
  if (found)
    found->id = id;
  return found;
}

reply<registered_schema> registry_client::by_guid(std::string_view guid) const {
  return servers_->send({"GET", "/schemas/guids" + segment(guid)}).and_then(read_schema);
}

reply<std::vector<subject_version>> registry_client::versions_of_id(std::int32_t id) const {
  return servers_->send({"GET", "/schemas/ids/" + std::to_string(id) + "/versions"}).and_then(read_subject_versions);
}

reply<std::vector<std::int32_t>> registry_client::referenced_by(std::string_view subject, std::int32_t number) const {
  auto target = subject_path(subject) + version_suffix(number) + "/referencedby";
  return servers_->send({"GET", target}).and_then(read_numbers);
}

reply<std::int32_t> registry_client::register_schema(std::string_view subject, const schema_source& source,
                                                     normalized how) const {
  auto target = subject_path(subject) + "/versions" + query({{"normalize", flag(how)}});
  return post_source(*servers_, target, source).and_then(read_id);
}

reply<registered_schema> registry_client::look_up(std::string_view subject, const schema_source& source,
                                                  normalized how) const {
  auto target = subject_path(subject) + query({{"normalize", flag(how)}});
  return post_source(*servers_, target, source).and_then(read_schema);
}

reply<compatibility_verdict> registry_client::check(std::string_view subject, const schema_source& source,
                                                    std::optional<std::int32_t> number) const {
  constexpr std::int32_t subject_not_found = 40401;
  auto target = "/compatibility" + subject_path(subject) + (number ? version_suffix(*number) : "/versions");
  auto verdict = post_source(*servers_, target + "?verbose=true", source).and_then(read_verdict);
  if (!verdict && !number && verdict.error().error_code == subject_not_found)
    return compatibility_verdict{true};
  return verdict;
}

reply<std::vector<std::int32_t>> registry_client::delete_subject(std::string_view subject, deletion how) const {
  return servers_->send({"DELETE", subject_path(subject) + query({{"permanent", flag(how)}})}).and_then(read_numbers);
}

reply<std::int32_t> registry_client::delete_version(std::string_view subject, std::int32_t number, deletion how) const {
  if (number == latest_version) {
    // A retry of "latest" could delete a second version.
    auto latest = version(subject, number, how == deletion::soft ? with_deleted::no : with_deleted::yes);
    if (!latest)
      return fail(std::move(latest));
    number = latest->version;
  }
  auto target = subject_path(subject) + version_suffix(number) + query({{"permanent", flag(how)}});
  return servers_->send({"DELETE", target}).and_then(read_number);
}

reply<std::optional<schema::compatibility>> registry_client::own_level(std::string_view subject) const {
  auto found = servers_->send({"GET", config_path(subject)}).and_then(read_level);
  if (is_missing(found))
    return std::nullopt;
  return found;
}

reply<schema::compatibility> registry_client::level(std::string_view subject) const {
  // With defaultToGlobal, a user who may read only this subject also gets the default.
  auto found = servers_->send({"GET", config_path(subject) + "?defaultToGlobal=true"}).and_then(read_level);
  if (!subject.empty() && (is_missing(found) || (found && !*found)))
    found = own_level({});
  return found.transform([](auto set) { return set.value_or(schema::compatibility::backward); });
}

reply<void> registry_client::set_level(std::string_view subject, schema::compatibility value) const {
  auto body = R"({"compatibility":")" + std::string{name(value)} + "\"}";
  return servers_->send({"PUT", config_path(subject), body}).transform(discard);
}

reply<void> registry_client::clear_level(std::string_view subject) const {
  auto done = servers_->send({"DELETE", config_path(subject)}).transform(discard);
  return is_missing(done) ? reply<void>{} : done;
}

result<void> registry_client::check_permission(std::string_view action, std::string_view subject) const {
  auto done = servers_->send({"GET", "/schemas/types" + query({{"permission", action}, {"subject", subject}})});
  if (!done && (done.error() == errc::permission_denied || done.error().is_transient()))
    return fail(std::move(done));
  return {};
}

} // namespace troupe::schema_client
