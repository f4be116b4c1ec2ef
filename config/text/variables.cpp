#include "config/text/variables.hpp"

#include "runtime/base/input_file.hpp"
#include "runtime/base/strings.hpp"

#include <cstdlib>

namespace troupe::config {

namespace {

bool is_variable_name(std::string_view name) {
  return !name.empty()
         && name.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_") == name.npos;
}

bool is_bare_value(std::string_view value) {
  return value == "true" || value == "false"
         || (!value.empty() && value.find_first_not_of("+-._0123456789") == value.npos);
}

std::string escape_for_toml(std::string_view value) {
  std::string escaped;
  for (char c : value)
    if (static_cast<unsigned char>(c) < ' ' || c == 0x7F || c == '"' || c == '\\')
      escaped += "\\u00" + strings::upper(strings::hex({&c, 1}));
    else
      escaped += c;
  return escaped;
}

class variable_expander {
public:
  variable_expander(std::string_view text, const std::string& source, const variable_lookup& lookup)
      : rest_(text), at_{source, 1, 1}, lookup_(lookup) {}

  checked<std::string> run() && {
    const auto limit = std::max(rest_.size(), input_limits{}.max_bytes);
    while (!rest_.empty() && found_.size() < errors_max && expanded_.size() <= limit)
      step();
    if (expanded_.size() > limit)
      found_.push_back({at_, "the variables make the file too large",
                        "the limit is " + std::to_string(limit / limits::mib) + " MiB"});
    if (!found_.empty())
      return std::unexpected(std::move(found_));
    return std::move(expanded_);
  }

private:
  std::string_view take(std::size_t count) {
    auto taken = rest_.substr(0, count);
    rest_.remove_prefix(taken.size());
    for (auto c : taken) {
      at_.line += c == '\n' ? 1 : 0;
      at_.column = c == '\n' ? 1 : at_.column + 1;
    }
    return taken;
  }

  void step() {
    auto c = rest_.front();
    auto expands = !quote_.starts_with('\'');
    if (expands && rest_.starts_with("$${")) {
      expanded_ += take(3).substr(1);
    } else if (expands && rest_.starts_with("${")) {
      substitute();
    } else if (quote_.empty() && c == '#') {
      expanded_ += take(rest_.find('\n'));
    } else if (quote_.empty() && (c == '"' || c == '\'')) {
      quote_ = take(rest_.starts_with(std::string(3, c)) ? 3 : 1);
      expanded_ += quote_;
    } else if ((!quote_.empty() && rest_.starts_with(quote_)) || (quote_.size() == 1 && c == '\n')) {
      expanded_ += take(std::exchange(quote_, {}).size());
    } else {
      expanded_ += take(quote_.starts_with('"') && c == '\\' ? 2 : 1);
    }
  }

  void substitute() {
    auto where = at_;
    take(2);
    auto body = take(rest_.find_first_of("{}\n"));
    auto separator = body.find(":-");
    std::string name{body.substr(0, separator)};
    if (!rest_.starts_with('}') || !is_variable_name(name))
      return found_.push_back({where, "invalid variable", "write ${NAME} or ${NAME:-default}, or $${ for a plain ${"});
    take(1);
    auto value = lookup_(name);
    if (separator != body.npos && (!value || value->empty()))
      value = body.substr(separator + 2);
    else if (value)
      value = escape_for_toml(*value);
    if (!value)
      found_.push_back({where, "variable " + name + " is not set", "export it, or write ${" + name + ":-default}"});
    else if (quote_.empty() && !is_bare_value(*value))
      found_.push_back(
          {where, "variable " + name + " is not a number or boolean", "for text, put it in double quotes"});
    else
      expanded_ += *value;
  }

  std::string_view rest_;
  place at_;
  const variable_lookup& lookup_;
  std::string_view quote_; ///< ends the current string; empty outside of one
  std::string expanded_;
  mistakes found_;
};

} // namespace

std::optional<std::string> environment_variable(const std::string& name) {
  auto* value = std::getenv(name.c_str());
  return value ? std::optional<std::string>{value} : std::nullopt;
}

checked<std::string> expand_variables(std::string_view text, const std::string& source, const variable_lookup& lookup) {
  return variable_expander{text, source, lookup}.run();
}

} // namespace troupe::config
