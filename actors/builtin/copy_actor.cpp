#include "actors/builtin/copy_actor.hpp"

#include "runtime/schema/framing.hpp"
#include "runtime/schema_client/legacy_text.hpp"

namespace troupe::builtin {

namespace {

/// Release 0.5.0 stored an empty list as the empty expression, which matches everything.
std::unique_ptr<RE2> filter_option(option_reader& read, const std::string& key) {
  read.ignore_empty_list(key, key == "exclude" ? std::nullopt : std::optional<std::string>{""});
  return read.pattern(key);
}

/// `header.NAME` leads into the value if the record has no such header.
bool is_field_of_row(const field_path& field, const message& tombstone) {
  const auto header = schema_client::header_name_of(field);
  return is_inside_value(field) && !(header && tombstone.header(*header));
}

/// A tombstone does not show which value its row had, so each comparison with a field of that counts as `unknown`.
bool holds_for_tombstone(const field_condition& condition, record_fields& tombstone, bool unknown) {
  if (const auto& one = condition.comparison)
    return is_field_of_row(one->field, tombstone.input()) ? unknown : tombstone.meets({condition});
  return std::ranges::any_of(condition.alternatives, [&](const auto& all) {
    return std::ranges::all_of(all, [&](const auto& part) { return holds_for_tombstone(part, tombstone, unknown); });
  });
}

class copy_actor {
public:
  static constexpr bool stateless = true;
  static constexpr bool survives_bad_records = true;

  void start(context& in) {
    option_reader read{in.options()};
    options_.emplace(read);
    read.require_valid();
    record_.emplace(message{}, options_->nulls);
    for (const auto& field : options_->fields)
      kept_.push_back(field.steps);
    for (const auto& field : options_->drop)
      dropped_.push_back(field.steps);
    rewrites_value_ = options_->lines.is_used() || !options_->nulls.spellings.empty() || !options_->numbers.empty()
                      || !kept_.empty() || !dropped_.empty();
    reads_fields_ = !options_->numbers.empty() || !kept_.empty() || !dropped_.empty()
                    || std::ranges::any_of(options_->key, is_inside_value);
  }

  void operator()(const message& input, context& in) {
    using schema_client::contains_match;
    const auto& steps = *options_;
    const auto is_untestable =
        input.has_key() && !input.has_value() && steps.tombstones != copy_options::tombstone_rule::test;
    if ((steps.filter && !is_untestable && !contains_match(input.value(), *steps.filter))
        || (steps.key_filter && !contains_match(input.key(), *steps.key_filter))
        || (steps.exclude && !is_untestable && contains_match(input.value(), *steps.exclude)))
      return;
    auto& record = *record_;
    const auto releaser = record.releaser();
    record.reset(input);
    // A tombstone must still delete its key in the outputs, unless that key comes from the value.
    if (input.has_value() ? !parse(record) : std::ranges::any_of(steps.key, is_inside_value))
      return;
    if (is_untestable ? !is_kept_tombstone(record) : !record.meets(steps.where))
      return;
    auto output = input.forwarded();
    std::string key;
    if (!steps.key.empty()) {
      output.key = key = record.key_from(steps.key);
      erase_header(output, schema::key_schema_id_header);
    }
    if (input.has_value() && rewrites_value_) {
      output.value = chosen_fields(record);
      erase_header(output, schema::value_schema_id_header);
      erase_header(output, csv_header_name);
    }
    for (const auto& topic : in.outputs())
      in.send(topic, output);
    if (printed_.size() > kept_json_max_bytes)
      std::string{}.swap(printed_);
  }

private:
  /// options.tombstones decides if it is unknown whether the row has passed.
  bool is_kept_tombstone(record_fields& record) const {
    using rule = copy_options::tombstone_rule;
    const auto passes = [&](bool unknown) {
      return (unknown || (!options_->filter && !options_->exclude))
             && std::ranges::all_of(options_->where,
                                    [&](const auto& one) { return holds_for_tombstone(one, record, unknown); });
    };
    if (passes(false))
      return true;
    if (!passes(true) || options_->tombstones == rule::drop)
      return false;
    if (options_->tombstones == rule::fail)
      throw decode_error{"a tombstone without options.tombstones", record.input().key(),
                         "it has no value to test; set that option to keep or drop"};
    return true;
  }

  /// False for a line that is no record, such as the header of a table.
  bool parse(record_fields& record) {
    if (options_->lines.is_used()) {
      const auto header = record.input().header(csv_header_name).value_or("");
      const auto is_record = options_->lines.parse(record.input().value(), parsed_, header);
      if (!is_record)
        throw decode_error{"a line", record.input().value(), is_record.error().detail};
      if (!*is_record)
        return false;
      record.swap_value(parsed_);
    } else if (reads_fields_ && is_blank_line(record.input())) {
      return false;
    }
    for (const auto& field : options_->numbers)
      if (auto& found = record.get(field); !found.is(json::kind::null)) {
        found.text = record.number(field);
        found.type = json::kind::number;
      }
    return true;
  }

  std::string_view chosen_fields(record_fields& record) {
    using enum schema_client::field_choice;
    if (!kept_.empty())
      schema_client::choose_fields(record.document_with(options_->fields.front()), kept_, keep);
    if (!dropped_.empty())
      schema_client::choose_fields(record.document_with(options_->drop.front()), dropped_, drop);
    printed_.clear();
    print(printed_, record.get({}));
    return printed_;
  }

  std::optional<copy_options> options_;
  std::vector<std::string_view> kept_;
  std::vector<std::string_view> dropped_;
  bool rewrites_value_ = false;
  bool reads_fields_ = false; ///< of the value, apart from `where`
  // These only keep their memory from one record to the next.
  std::optional<record_fields> record_;
  json::value parsed_;
  std::string printed_;
};

} // namespace

copy_options::copy_options(option_reader& read)
    : filter(filter_option(read, "filter")), key_filter(filter_option(read, "key_filter")),
      exclude(filter_option(read, "exclude")), lines(read), nulls(read), numbers(read.value_fields("numbers")),
      where(read.conditions("where")), key(read.fields("key")), fields(read.value_fields("fields")),
      drop(read.value_fields("drop")) {
  const std::map<std::string, tombstone_rule> rules{
      {"drop", tombstone_rule::drop}, {"keep", tombstone_rule::keep}, {"fail", tombstone_rule::fail}};
  if (const auto rule = rules.find(read.text("tombstones")); rule != rules.end())
    tombstones = rule->second;
  else if (read.has("tombstones"))
    read.reject("tombstones", "must be keep, drop or fail");
  read.since(metadata_level::kept_tombstones, {"tombstones"});
  std::vector<field_path> used;
  auto check = [&](const std::string& option, const field_path& field) {
    used.push_back(field);
    if (field.steps.empty() && (lines.is_used() ? !field.is_on_key : option == "fields" || option == "drop"))
      read.reject(option, "names the whole value; write value.value for a field that is named value");
    else if (!field.is_on_key && !(option == "where" && schema_client::header_name_of(field)))
      lines.check_field(read, option, field);
  };
  for (const auto& condition : where)
    for (const auto& field : condition.fields())
      check("where", field);
  for (const auto& [option, paths] :
       {std::pair{"numbers", &numbers}, {"key", &key}, {"fields", &fields}, {"drop", &drop}}) {
    if (read.has(option) && paths->empty())
      read.reject(option, "is an empty list; remove it");
    for (const auto& field : *paths)
      check(option, field);
  }
  if (!fields.empty())
    lines.require_only(used);
}

handler_type copy_type() {
  return handler_type::from([] { return copy_actor{}; }).with_traits([](handler_traits& traits, const auto&) {
    traits.passes_time_on = true;
    traits.sends_whole_records = true;
    traits.ignores_event_time = true;
    traits.is_self_contained = true;
  });
}

} // namespace troupe::builtin
