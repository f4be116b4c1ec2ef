// Builds a json::value from the events of nlohmann's parser, which does not recurse.
#include "runtime/schema/fault.hpp"
#include "runtime/schema/json/value.hpp"
#include "runtime/schema/limits.hpp"

#include <map>
#include <nlohmann/json.hpp>

namespace troupe::schema::json {

namespace {

void keep_last_of_each_key(value& object) {
  std::map<std::string, std::size_t> remaining;
  for (const auto& member : object.items)
    ++remaining[member.key];
  std::erase_if(object.items, [&](const value& member) { return --remaining[member.key] > 0; });
  object.index_members();
}

class tree_builder {
public:
  tree_builder(errc mistake, std::size_t max_values, bool allows_repeated_keys)
      : mistake_(mistake), max_values_(max_values), allows_repeated_keys_(allows_repeated_keys) {}

  bool null() { return add(kind::null, "null"); }
  bool boolean(bool truth) { return add(kind::boolean, truth ? "true" : "false"); }
  bool number_integer(std::int64_t integer) { return add(kind::number, std::to_string(integer)); }
  bool number_unsigned(std::uint64_t integer) { return add(kind::number, std::to_string(integer)); }
  bool string(const std::string& text) { return add(kind::string, text); }
  bool binary(const nlohmann::json::binary_t&) { return false; }
  bool start_object(std::size_t) { return open(kind::object); }
  bool start_array(std::size_t) { return open(kind::array); }

  bool number_float(double, std::string digits) {
    std::ranges::replace(digits, ',', '.'); // the lexer uses the locale's decimal point
    return add(kind::number, digits);
  }

  bool key(const std::string& name) {
    key_ = name;
    return true;
  }

  bool end_array() {
    open_.pop_back();
    return true;
  }

  bool end_object() {
    if (auto repeated = open_.back()->index_members(); repeated && allows_repeated_keys_)
      keep_last_of_each_key(*open_.back());
    else if (repeated)
      return stop(mistake_, "the key " + in_quotes(open_.back()->items[*repeated].key) + " appears twice");
    return end_array();
  }

  bool parse_error(std::size_t, const std::string&, const nlohmann::json::exception& problem) {
    std::string_view text = problem.what();
    text = text.substr(0, text.find("; last read"));
    text.remove_prefix(text.find("] ") + 2);
    constexpr std::string_view lead = "parse error at ";
    if (!text.starts_with(lead))
      return stop(mistake_, "invalid JSON: " + excerpt(text));
    auto place = text.substr(lead.size(), text.find(':') - lead.size());
    auto cause = text.substr(text.find(" - ") == text.npos ? text.find(':') + 2 : text.find(" - ") + 3);
    failure = {mistake_, "invalid JSON at " + std::string{place} + ": " + excerpt(cause)};
    return false;
  }

  value root;
  error failure;

private:
  value& newest() { return open_.empty() ? root : open_.back()->items.back(); }

  bool add(kind type, std::string_view text) {
    if (++values_ > max_values_)
      return stop(errc::too_large, "the JSON has more than " + std::to_string(max_values_) + " values");
    if (!open_.empty()) {
      auto& items = open_.back()->items;
      items.reserve(4);
      items.emplace_back().key = std::exchange(key_, {});
    }
    newest().type = type;
    newest().text = text;
    return true;
  }

  bool open(kind type) {
    if (open_.size() == limits::depth)
      return stop(errc::too_large, "the JSON is nested more than " + std::to_string(limits::depth) + " levels deep");
    if (!add(type, {}))
      return false;
    open_.push_back(&newest());
    return true;
  }

  bool stop(errc code, std::string message) {
    fault place;
    place.set(code, std::move(message));
    for (auto level = open_.size(); level-- > 1;) {
      if (open_[level - 1]->is(kind::object))
        place.in_field(open_[level]->key);
      else
        place.in_item(open_[level - 1]->items.size() - 1);
    }
    failure = place.report("$").error();
    return false;
  }

  errc mistake_;
  std::size_t max_values_;
  bool allows_repeated_keys_;
  std::size_t values_ = 0;
  std::vector<value*> open_;
  std::string key_;
};

} // namespace

result<value> parse(std::string_view text, input what) {
  auto is_record = what == input::record || what == input::schemaless_record;
  auto mistake = is_record ? errc::invalid_record : errc::malformed;
  if (text.size() > limits::record_bytes)
    return fail(errc::too_large, "the JSON has " + std::to_string(text.size()) + " bytes; the limit is "
                                     + std::to_string(limits::record_bytes));
  if (auto zero = text.find('\0'); zero != text.npos) // the lexer would take it for the end
    return fail(mistake, "invalid JSON at byte " + std::to_string(zero) + ": a zero byte");
  tree_builder builder{mistake, is_record ? limits::record_values : limits::schema_values, what != input::record};
  if (!nlohmann::json::sax_parse(text.begin(), text.end(), &builder, nlohmann::json::input_format_t::json, true,
                                 what == input::schema_with_comments))
    return std::unexpected{std::move(builder.failure)};
  return std::move(builder.root);
}

} // namespace troupe::schema::json
