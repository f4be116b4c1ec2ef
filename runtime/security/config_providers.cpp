#include "runtime/security/config_providers.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/security/text.hpp"

#include <cstdlib>
#include <filesystem>

#include <re2/re2.h>

namespace troupe::security {

namespace {

/// A file of 4 MiB must not grow into gigabytes by repeating a reference.
constexpr std::size_t provided_max_bytes = 4 << 20;

class provider_resolver {
public:
  provider_resolver(const property_map& properties, const provider_sources& sources)
      : properties_(properties), sources_(sources) {}

  result<std::string> resolve(std::string_view text) {
    static const RE2 reference{R"((\$\{([^}:]*):(?:([^}:]*):)?([^}]*)\}))", RE2::Latin1};
    std::string out;
    re2::StringPiece rest{text.data(), text.size()};
    re2::StringPiece whole;
    for (std::string alias, path, key; RE2::FindAndConsume(&rest, reference, &whole, &alias, &path, &key);) {
      if (!is_provider(alias))
        continue; // a password may contain anything
      auto value = provide(alias, path, key);
      if (!value)
        return fail(errc::invalid_config, "config provider " + printable(alias) + ": " + value.error().detail);
      provided_bytes_ += value->size();
      if (provided_bytes_ > provided_max_bytes)
        return fail(errc::invalid_config, "config providers give more than 4 MiB");
      out.append(text.data(), whole.data()).append(*value);
      text = {rest.data(), rest.size()};
    }
    return out.append(text);
  }

private:
  std::string setting(const std::string& key) const {
    const auto found = properties_.find(strings::lower(key));
    return found == properties_.end() ? "" : found->second.value;
  }

  bool is_declared(const std::string& alias) const {
    const auto aliases = setting("config.providers");
    return !alias.empty()
           && std::ranges::any_of(strings::split(aliases, ','), [&](auto one) { return strings::trim(one) == alias; });
  }

  bool is_provider(const std::string& alias) const {
    return is_declared(alias) || alias == "env" || alias == "file" || alias == "dir" || alias == "directory";
  }

  result<std::string> provide(const std::string& alias, const std::string& path, const std::string& key) const {
    const auto prefix = "config.providers." + alias;
    const auto type = setting(prefix + ".class");
    if (!is_declared(alias) || type.empty())
      return fail(errc::invalid_config, "list it in config.providers, and set " + printable(prefix) + ".class");
    if (type.ends_with(".EnvVarConfigProvider"))
      return variable(key, setting(prefix + ".param.allowlist.pattern"));
    const auto allowed = setting(prefix + ".param.allowed.paths");
    if (type.ends_with(".DirectoryConfigProvider"))
      return file(path + '/' + key, allowed).and_then([&](const std::string& content) {
        return parse_secret(content, path + '/' + key).transform([](const secret& found) { return found.reveal(); });
      });
    if (!type.ends_with(".FileConfigProvider"))
      return fail(errc::invalid_config,
                  printable(type) + " is not supported; use Kafka's provider for variables, files or directories");
    return file(path, allowed).and_then([&](const std::string& content) -> result<std::string> {
      const auto entries = parse_properties(content);
      if (const auto found = entries.find(strings::lower(key)); found != entries.end())
        return found->second.value;
      return fail(errc::invalid_config, printable(path) + " has no key " + printable(key));
    });
  }

  result<std::string> variable(const std::string& name, const std::string& allowlist) const {
    if (!allowlist.empty() && !RE2::FullMatch(name, RE2{allowlist, RE2::Quiet}))
      return fail(errc::invalid_config, printable(name) + " does not match its allowlist.pattern");
    if (auto value = sources_.variable(name))
      return std::move(*value);
    return fail(errc::invalid_config, "the environment variable " + printable(name) + " is not set");
  }

  result<std::string> file(const std::string& path, const std::string& allowed) const {
    auto as_directory = [](std::string_view text) {
      return (std::filesystem::path{text} / "").lexically_normal().string();
    };
    auto contains = [&](std::string_view root) {
      return !strings::trim(root).empty() && as_directory(path).starts_with(as_directory(strings::trim(root)));
    };
    if (!allowed.empty() && std::ranges::none_of(strings::split(allowed, ','), contains))
      return fail(errc::invalid_config, printable(path) + " is outside its allowed.paths");
    return sources_.file(path);
  }

  const property_map& properties_;
  const provider_sources& sources_;
  std::size_t provided_bytes_ = 0;
};

} // namespace

provider_sources provider_sources::of_process() {
  auto variable = [](const std::string& name) {
    const char* value = std::getenv(name.c_str());
    return value ? std::optional<std::string>{value} : std::nullopt;
  };
  return {variable, read_small_file};
}

result<property_map> resolve_config_providers(const std::string& path, property_map properties,
                                              const provider_sources& sources) {
  static const RE2 used_key{R"(^(bootstrap|metadata|client|security|sasl|ssl|https|schema|basic|bearer)\.)",
                            RE2::Latin1};
  provider_resolver resolver{properties, sources};
  for (auto& [key, given] : properties) {
    if (!RE2::PartialMatch(key, used_key))
      continue;
    for (auto* text : {&given.value, &given.verbatim}) {
      auto resolved = resolver.resolve(*text);
      if (!resolved)
        return fail(errc::invalid_config,
                    path + ':' + std::to_string(given.line) + ": " + printable(key) + ": " + resolved.error().detail);
      *text = std::move(*resolved);
    }
  }
  return properties;
}

} // namespace troupe::security
