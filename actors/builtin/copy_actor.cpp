#include "actors/builtin/copy_actor.hpp"

#include "runtime/schema/framing.hpp"

namespace troupe::builtin {

namespace {

/// Newer versions of RE2 take Abseil's string_view, to which the standard one does not convert.
bool contains_match(std::string_view text, const RE2& pattern) {
  return RE2::PartialMatch({text.data(), text.size()}, pattern);
}

/// An object with a string for each named group, or null for a group that took no part in the match.
json::value parse_groups(std::string_view line, const RE2& pattern) {
  if (constexpr std::string_view byte_order_mark = "\xEF\xBB\xBF"; line.starts_with(byte_order_mark))
    line.remove_prefix(byte_order_mark.size());
  line = line.substr(0, line.find_last_not_of("\r\n") + 1);
  std::vector<re2::StringPiece> groups(static_cast<std::size_t>(pattern.NumberOfCapturingGroups()) + 1);
  if (!pattern.Match({line.data(), line.size()}, 0, line.size(), RE2::UNANCHORED, groups.data(),
                     static_cast<int>(groups.size())))
    throw decode_error{"a line", line, "options.parse does not match it"};
  auto object = schema_client::json_node(json::kind::object);
  object.items.reserve(groups.size());
  for (const auto& [number, name] : pattern.CapturingGroupNames()) {
    auto member = std::ranges::find(object.items, name, &json::value::key); // alternatives may share a name
    if (member == object.items.end())
      member = object.items.insert(member, schema_client::json_node(json::kind::null, "null", name));
    if (const auto group = groups[static_cast<std::size_t>(number)]; group.data() != nullptr) {
      member->type = json::kind::string;
      member->text.assign(group.data(), group.size());
    }
    if (std::string printed; !json::print_string(printed, member->text))
      throw decode_error{"a line", line, "its group '" + name + "' is not UTF-8"};
  }
  object.index_members();
  return object;
}

class copy_actor {
public:
  static constexpr bool stateless = true;

  void start(context& in) {
    option_reader read{in.options()};
    options_.emplace(read);
    read.require_valid();
  }

  void operator()(const message& input, context& in) const {
    const auto& steps = *options_;
    if ((steps.filter && !contains_match(input.value(), *steps.filter))
        || (steps.key_filter && !contains_match(input.key(), *steps.key_filter))
        || (steps.exclude && contains_match(input.value(), *steps.exclude)))
      return;
    auto record = parsed(input);
    if (!record.meets(steps.where))
      return;
    auto output = input.forwarded();
    std::string key;
    std::string value;
    if (!steps.key.empty()) {
      output.key = key = record.key_from(steps.key);
      erase_header(output, schema::key_schema_id_header);
    }
    if (input.has_value() && (steps.parse || !steps.numbers.empty() || !steps.fields.empty() || !steps.drop.empty())) {
      output.value = value = chosen_fields(record);
      erase_header(output, schema::value_schema_id_header);
    }
    for (const auto& topic : in.outputs())
      in.send(topic, output);
  }

private:
  record_fields parsed(const message& input) const {
    if (!input.has_value()) // a tombstone must still delete its key in the outputs
      return record_fields{input};
    auto record =
        options_->parse ? record_fields{input, parse_groups(input.value(), *options_->parse)} : record_fields{input};
    for (const auto& field : options_->numbers)
      if (auto& found = record.get(field); !found.is(json::kind::null)) {
        found.text = record.number(field);
        found.type = json::kind::number;
      }
    return record;
  }

  std::string chosen_fields(record_fields& record) const {
    using enum schema_client::field_choice;
    for (const auto& [fields, choice] : {std::pair{&options_->fields, keep}, {&options_->drop, drop}}) {
      std::vector<std::string_view> paths;
      for (const auto& field : *fields)
        paths.push_back(field.steps);
      if (!paths.empty())
        schema_client::choose_fields(record.document_with(fields->front()), paths, choice);
    }
    return to_text(record.document_with({}));
  }

  std::optional<copy_options> options_;
};

} // namespace

copy_options::copy_options(option_reader& read)
    : filter(read.pattern("filter")), key_filter(read.pattern("key_filter")), exclude(read.pattern("exclude")),
      parse(read.pattern("parse")), numbers(read.value_fields("numbers")), where(read.conditions("where")),
      key(read.fields("key")), fields(read.value_fields("fields")), drop(read.value_fields("drop")) {
  if (parse && parse->NamedCapturingGroups().empty())
    read.reject("parse", "needs a named group, such as (?P<status>[0-9]+)");
  auto check = [&](const std::string& option, const field_path& field) {
    if (field.steps.empty() && (parse ? !field.is_on_key : option == "fields" || option == "drop"))
      read.reject(option, "names the whole value; write value.value for a field that is named value");
    else if (parse && !field.is_on_key && !parse->NamedCapturingGroups().contains(field.steps))
      read.reject(option, "names '" + field.name + "', which is not a group of options.parse");
  };
  for (const auto& condition : where)
    check("where", condition.field);
  for (const auto& [option, paths] :
       {std::pair{"numbers", &numbers}, {"key", &key}, {"fields", &fields}, {"drop", &drop}}) {
    if (read.has(option) && paths->empty())
      read.reject(option, "is an empty list; remove it");
    for (const auto& field : *paths)
      check(option, field);
  }
}

handler_type copy_type() {
  return handler_type::from([] { return copy_actor{}; });
}

} // namespace troupe::builtin
