#include "actors/builtin/credential_file.hpp"

#include "actors/builtin/user_file.hpp"
#include "runtime/base/text.hpp"
#include "runtime/security/text.hpp"

#include <fcntl.h>

namespace troupe::builtin {

namespace {

constexpr std::int64_t credential_file_max_bytes = 1 << 20;

} // namespace

std::string read_credential(const std::vector<std::string>& directories, const std::string& path) {
  // Kubernetes mounts each file of a Secret as a symbolic link. Its target must be allowed.
  const std::filesystem::path base = directories.empty() ? "" : directories.front();
  const file_location location{directories, weakly_canonical(absolute(base / path))};
  const auto file = location.open(location.name(), O_RDONLY);
  const std::int64_t size_bytes = file ? file->status().st_size : 0;
  if (size_bytes == 0 || size_bytes > credential_file_max_bytes)
    throw std::runtime_error{printable(path) + " is missing, empty or larger than 1 MiB"};
  const auto found = security::parse_secret(file->read(0, size_bytes), path);
  if (!found)
    throw std::runtime_error{found.error().detail};
  return found->reveal();
}

} // namespace troupe::builtin
