// Certificates and keys as files: whole or not there at all, keys for nobody but their owner, and none lost by mistake.
#pragma once

#include "runtime/security/certificates.hpp"
#include <troupe/error.hpp>

#include <string>

namespace troupe::command {

/// "ca" is ca.pem and ca.key in the directory.
std::string certificate_path(const std::string& directory, const std::string& name);
std::string key_path(const std::string& directory, const std::string& name);

/// Never replaces a file. A secret one is readable by its owner only.
result<void> write_new_file(const std::string& path, std::string_view text, bool is_secret);
result<void> replace_secret_file(const std::string& path, std::string_view text);

/// Makes the directory as well. Errors, one sentence each: already_exists without `force`.
result<void> write_key_pair(const std::string& directory, const std::string& name, const security::key_pair& pair,
                            bool force);
result<security::key_pair> read_key_pair(const std::string& directory, const std::string& name);

} // namespace troupe::command
