// The settings that AWS's SDKs share: environment variables, ~/.aws/config and ~/.aws/credentials.
#pragma once

#include <troupe/error.hpp>

#include <functional>
#include <map>
#include <optional>

namespace troupe::objects {

/// The value of an environment variable; empty if it is not set.
using environment = std::function<std::string(const char* name)>;

/// Keys are in lower case. One that is indented below `s3 =` is "s3.KEY".
struct aws_profile {
  std::map<std::string, std::string> values;

  /// Empty if it is absent.
  std::string operator[](const std::string& key) const;
};

/// Sections by name, without the prefix "profile ".
struct aws_profiles {
  std::map<std::string, aws_profile> sections;

  /// Adds a file's text, whose keys replace earlier ones. Those before the first section belong to "default".
  void read(std::string_view text, bool is_config = false);
  /// An exact match is preferred. Empty if there is none.
  aws_profile operator[](const std::string& name) const;
};

struct aws_setting {
  std::string value{};  ///< empty: it is not set
  std::string origin{}; ///< where an operator corrects it

  /// errc::invalid_config, with the origin and the value.
  std::unexpected<error> invalid(const std::string& advice) const;
  /// Nothing if it is not set. Fails unless it is from 1 to `max`.
  result<std::optional<int>> number(int max) const;
};

std::string selected_profile(const environment& variable);

/// A variable takes precedence over the selected profile.
struct aws_config {
  /// Reads both files, which need not exist. Fails with errc::invalid_config for an invalid setting.
  static result<aws_config> load(environment variable);

  /// The variable AWS_KEY, or else the profile's `key`.
  aws_setting get(const std::string& key) const;
  bool is(const std::string& key, std::string_view value) const;
  /// Or else `fallback`.
  result<std::string> region(const std::string& fallback) const;
  /// The URL that is configured for "s3" or "sts", if any.
  aws_setting endpoint(const std::string& service) const;
  std::string amazon_endpoint(const std::string& service, const std::string& region) const;

  environment variable;
  aws_profiles profiles{};
  std::string files{};                  ///< those that were read, for errors
  std::string unreadable_credentials{}; ///< the error, which matters only if that file's keys are needed
  std::optional<int> attempts_max{};
  std::optional<int> metadata_attempts_max{};
  std::optional<int> metadata_timeout_s{};
};

} // namespace troupe::objects
