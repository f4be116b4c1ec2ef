// The relocatable folder that scripts/dist/pack.sh builds around a program.
//
// Its libraries are Debian's and look for their data in Debian's directories, which the host may lack or fill with
// incompatible files. They are directed to the folder by calls, because child processes would inherit variables.
#pragma once

#include <clocale>
#include <optional>
#include <string>

namespace troupe {

/// Absolute paths.
struct bundle {
  std::string launcher;        ///< starts this program again; /proc/self/exe is only its dynamic loader
  std::string openssl_modules; ///< a directory
  std::string locales;         ///< a directory
  std::string ca_file;         ///< SSL_CERT_FILE, else the host's trusted authorities, else the folder's
  std::string time_zones{};    ///< a directory
};

/// Empty unless this process was started from such a folder.
const std::optional<bundle>& running_bundle();

/// The authorities that this process trusts by default, for a library that does not look for them itself.
std::string system_ca_file();

/// The character classes of C.UTF-8, or null if that locale is not installed.
locale_t unicode_locale();

} // namespace troupe
