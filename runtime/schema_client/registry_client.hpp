// A blocking client of Confluent's schema registry REST API. It caches nothing; see schema_cache.hpp.
//
//     auto registry = registry_client::connect({.urls = "http://127.0.0.1:8081"});
//     auto id = registry->register_schema("orders-value", {schema::format::avro, text});
#pragma once

#include "runtime/schema/compatibility.hpp"
#include "runtime/schema_client/failover.hpp"

namespace troupe::schema_client {

constexpr std::int32_t latest_version = -1;

/// A schema as the registry takes and returns it.
struct schema_source {
  schema::format type = schema::format::avro;
  std::string text{};
  std::vector<schema::reference> references{};

  friend auto operator<=>(const schema_source&, const schema_source&) = default;
};

/// What a response does not state is empty or 0.
struct registered_schema {
  std::string subject{};
  std::int32_t version = 0;
  std::int32_t id = 0;
  std::string guid{};
  schema_source source{};
};

struct subject_version {
  std::string subject;
  std::int32_t version = 0;

  friend auto operator<=>(const subject_version&, const subject_version&) = default;
};

struct compatibility_verdict {
  bool is_compatible = false;
  std::vector<std::string> messages{}; ///< printable
};

enum class with_deleted : bool { no, yes };
enum class normalized : bool { no, yes };
enum class deletion : std::uint8_t { soft, permanent };

/// Thread-safe. Copies share the choice of server. See reply.hpp for the errors.
class registry_client {
public:
  explicit registry_client(std::vector<endpoint> endpoints, retry_options options = {});
  /// Only checks the settings; the first call connects.
  static result<registry_client> connect(const http_settings& settings, retry_options options = {});

  /// Sorted.
  reply<std::vector<std::string>> subjects(std::string_view prefix = {}, with_deleted deleted = {}) const;
  reply<std::vector<std::int32_t>> versions(std::string_view subject, with_deleted deleted = {}) const;
  reply<registered_schema> version(std::string_view subject, std::int32_t number = latest_version,
                                   with_deleted deleted = {}) const;
  /// The latest version of each subject, in one request if the registry has GET /schemas. Sorted by subject.
  reply<std::vector<registered_schema>> latest_versions(std::string_view prefix = {}) const;
  reply<registered_schema> by_id(std::int32_t id) const;
  /// `guid` is in the 8-4-4-4-12 form.
  reply<registered_schema> by_guid(std::string_view guid) const;
  reply<std::vector<subject_version>> versions_of_id(std::int32_t id) const;
  /// The ids of the schemas that refer to this version.
  reply<std::vector<std::int32_t>> referenced_by(std::string_view subject, std::int32_t number) const;

  /// The id, which is the earlier one if the registry has this schema already.
  reply<std::int32_t> register_schema(std::string_view subject, const schema_source& source, normalized how = {}) const;
  /// The subject's version with this schema, or not_found.
  reply<registered_schema> look_up(std::string_view subject, const schema_source& source, normalized how = {}) const;
  /// Against one version, or else against all that a registration would check. A new subject accepts any valid schema.
  reply<compatibility_verdict> check(std::string_view subject, const schema_source& source,
                                     std::optional<std::int32_t> number = {}) const;

  /// These return the deleted versions. A permanent deletion must follow a soft one.
  reply<std::vector<std::int32_t>> delete_subject(std::string_view subject, deletion how = {}) const;
  reply<std::int32_t> delete_version(std::string_view subject, std::int32_t number, deletion how = {}) const;

  /// The level set for this subject, if any. For these three, an empty subject means the registry's default.
  reply<std::optional<schema::compatibility>> own_level(std::string_view subject) const;
  /// The level in effect.
  reply<schema::compatibility> level(std::string_view subject) const;
  reply<void> set_level(std::string_view subject, schema::compatibility value) const;
  /// Returns the subject to the registry's default.
  reply<void> clear_level(std::string_view subject) const;
  /// Whether the caller may "register", "delete" or "configure". Only Troupe's registry can tell, and others pass.
  result<void> check_permission(std::string_view action, std::string_view subject) const;

  /// Of the first server, for messages.
  const std::string& server_name() const { return servers_->name(); }
  std::int64_t now_ms() const { return servers_->now_ms(); }

private:
  std::shared_ptr<const failover> servers_;
};

} // namespace troupe::schema_client
