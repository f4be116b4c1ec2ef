#include "runtime/base/bundle.hpp"

#include <cstdlib>
#include <filesystem>

#include <fcntl.h>
#include <nss.h>
#include <unistd.h>

namespace troupe {

namespace {

std::string choose_ca_file(const std::string& fallback) {
  if (const auto* chosen = std::getenv("SSL_CERT_FILE"); chosen && *chosen != '\0')
    return chosen;
  for (const auto* path : {"/etc/ssl/certs/ca-certificates.crt",                // Debian, Ubuntu, Arch, Alpine
                           "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", // Fedora, Red Hat, Amazon
                           "/etc/ssl/ca-bundle.pem",                            // SUSE
                           "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/cert.pem"})
    if (::access(path, F_OK) == 0)
      return path;
  return fallback;
}

/// The loader is lib/NAME, and the program libexec/NAME.
std::optional<bundle> find_bundle() {
  std::error_code ignored;
  auto loader = std::filesystem::read_symlink("/proc/self/exe", ignored);
  auto root = loader.parent_path().parent_path();
  if (loader.parent_path().filename() != "lib"
      || !std::filesystem::is_regular_file(root / "libexec" / loader.filename(), ignored))
    return std::nullopt;
  return bundle{root / "bin" / loader.filename(), root / "lib/ossl-modules", root / "lib/locale",
                choose_ca_file(root / "share/ca-certificates.crt"), root / "share/zoneinfo"};
}

/// Before main(), because the environment may only change while there is one thread.
[[gnu::constructor]] void direct_c_library_to_bundle() {
  const auto& folder = running_bundle();
  if (!folder)
    return;
  // These services are built in. The host's other modules were linked against another C library.
  ::__nss_configure_lookup("hosts", "files dns");
  for (const auto* database : {"passwd", "group", "services"})
    ::__nss_configure_lookup(database, "files");
  const auto* inherited = std::getenv("LOCPATH"); // glibc never frees a replaced value
  // By descriptor, because a colon in the folder's name would split the path.
  auto locales = ::open(folder->locales.c_str(), O_PATH | O_CLOEXEC);
  ::setenv("LOCPATH", ("/proc/self/fd/" + std::to_string(locales)).c_str(), 1);
  unicode_locale();
  ::close(locales);
  if (inherited)
    ::setenv("LOCPATH", inherited, 1);
  else
    ::unsetenv("LOCPATH");
}

} // namespace

const std::optional<bundle>& running_bundle() {
  static const auto found = find_bundle();
  return found;
}

std::string system_ca_file() {
  return running_bundle() ? running_bundle()->ca_file : choose_ca_file("/etc/ssl/certs/ca-certificates.crt");
}

locale_t unicode_locale() {
  static auto* const locale = ::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  return locale;
}

} // namespace troupe
