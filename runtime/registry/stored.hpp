// What the registry stores.
#pragma once

#include "runtime/schema/compatibility.hpp"

#include <array>
#include <mutex>

namespace troupe::registry {

/// An MD5, or a GUID.
using digest = std::array<char, 16>;

digest digest_of(std::string_view data);
/// In the 8-4-4-4-12 form.
std::string digest_text(const digest& value);
std::optional<digest> parse_digest(std::string_view text);

/// The digests of parsed_schema::identity() and normalized().
struct fingerprints {
  digest identity{};
  digest normalized{};
};

/// Remembers the fingerprints of a stored schema, which is parsed only when a request needs them. Thread-safe.
class fingerprint_memo {
public:
  fingerprint_memo() = default;
  fingerprint_memo(const fingerprint_memo&) {}
  fingerprint_memo& operator=(const fingerprint_memo&) = delete;

  std::optional<fingerprints> get() const {
    const std::lock_guard lock{mutex_};
    return value_;
  }
  void set(const fingerprints& value) const {
    const std::lock_guard lock{mutex_};
    value_ = value;
  }

private:
  mutable std::mutex mutex_;
  mutable std::optional<fingerprints> value_;
};

/// What an id stands for.
struct schema_content {
  std::string type = "AVRO"; ///< an imported one may be unknown
  std::string text{};
  std::vector<schema::reference> references{};
  std::string metadata{}; ///< this and the next two are JSON objects, or empty
  std::string rule_set{};
  std::string unknown_fields{};
  digest guid{};
  /// The digest of its identity, or else of its text. It finds equal schemas in other subjects without parsing any.
  digest search_key{};
  fingerprint_memo memo{};
};

struct stored_version {
  std::string subject;
  std::int32_t version = 0;
  std::int32_t id = 0;
  bool is_deleted = false; ///< softly: its id still resolves
  std::shared_ptr<const schema_content> content;
};

struct stored_config {
  std::optional<schema::compatibility> level;
  std::optional<bool> normalize;
  bool has_rules = false;     ///< imported default or override rule sets
  std::string unknown_fields; ///< a JSON object, or empty
};

/// The subject under which the global config and mode are kept.
constexpr std::string_view global_scope;

constexpr std::string_view read_write_mode = "READWRITE";
constexpr std::string_view read_only_mode = "READONLY";
/// As the global mode, it applies even to subjects that have their own.
constexpr std::string_view read_only_override_mode = "READONLY_OVERRIDE";
constexpr std::string_view import_mode = "IMPORT";

/// Whether the name has the form ":.CONTEXT:NAME". Each context has its own ids.
inline bool is_in_context(std::string_view subject) { return subject.starts_with(":."); }

/// The GUID of a schema that was stored or imported without one.
digest default_guid(const schema_content& content);

} // namespace troupe::registry
