#include "runtime/schema/protobuf/printer.hpp"

#include "runtime/schema/protobuf/option_text.hpp"

#include <algorithm>
#include <limits>
#include <set>

#include <google/protobuf/descriptor.pb.h>

namespace troupe::schema::protobuf {

namespace {

namespace pb = google::protobuf;

using field_list = std::vector<const pb::FieldDescriptor*>;

/// libprotobuf offers only a count and an accessor for each list.
template <class Owner, class Item>
auto list_of(const Owner& owner, int (Owner::*count)() const, Item (Owner::*at)(int) const) {
  std::vector<std::remove_cvref_t<Item>> items;
  items.reserve(static_cast<std::size_t>((owner.*count)()));
  for (int i = 0; i < (owner.*count)(); ++i)
    items.push_back((owner.*at)(i));
  return items;
}

bool is_group(const pb::FieldDescriptor& field) { return field.type() == pb::FieldDescriptor::TYPE_GROUP; }

bool is_plain_message(const pb::Descriptor* type) { return !type->options().map_entry(); }

std::string type_text(const pb::FieldDescriptor& field) {
  if (field.message_type())
    return "." + field.message_type()->full_name();
  return field.enum_type() ? "." + field.enum_type()->full_name() : field.type_name();
}

std::string label_text(const pb::FieldDescriptor& field) {
  if (field.is_optional())
    return field.has_optional_keyword() ? "optional " : "";
  return field.is_repeated() ? "repeated " : "required ";
}

std::string range_text(int first, int last, int max) {
  return std::to_string(first) + (first == last ? "" : " to " + (last == max ? "max" : std::to_string(last)));
}

std::string in_brackets(const std::vector<std::string>& options) {
  std::string text;
  for (const auto& option : options)
    text += (text.empty() ? " [" : ", ") + option;
  return text.empty() ? text : text + "]";
}

/// The messages of a file or a message that are still to be printed.
struct pending_messages {
  std::vector<const pb::Descriptor*> all;
  std::set<const pb::Descriptor*> declared_by_fields{};
  std::size_t next = 0;
  bool spells_entries = false;

  bool declares_type(const pb::FieldDescriptor& field) const {
    return is_group(field) || (field.is_map() && !spells_entries);
  }

  void note(const field_list& fields) {
    for (const auto* field : fields)
      if (declares_type(*field))
        declared_by_fields.insert(field->message_type());
  }
};

class printer {
public:
  printer(const pb::FileDescriptor& file, declaration_order order) : file_(file), order_(order), options_(file) {}

  std::string run() {
    line(std::string{"syntax = \""} + pb::FileDescriptor::SyntaxName(file_.syntax()) + "\";");
    if (!file_.package().empty())
      line("package " + file_.package() + ";");
    wants_gap_ = true;
    print_imports();
    wants_gap_ = true;
    print_options(file_.options());
    pending_messages messages{
        list_of(file_, &pb::FileDescriptor::message_type_count, &pb::FileDescriptor::message_type)};
    auto extensions = list_of(file_, &pb::FileDescriptor::extension_count, &pb::FileDescriptor::extension);
    messages.note(extensions);
    print_messages(messages, 0);
    print_extensions(extensions, messages);
    for (int i = 0; i < file_.enum_type_count(); ++i)
      print_enum(*file_.enum_type(i));
    for (int i = 0; i < file_.service_count(); ++i)
      print_service(*file_.service(i));
    return std::move(text_);
  }

private:
  void line(const std::string& content) {
    if (std::exchange(wants_gap_, false))
      text_ += '\n';
    text_.append(2 * depth_, ' ').append(content) += '\n';
  }

  void open(const std::string& head) {
    wants_gap_ = depth_ == 0;
    line(head + " {");
    ++depth_;
  }

  void close() {
    --depth_;
    line("}");
  }

  template <class Items, class Key = std::identity>
  void sort_if_asked(Items&& items, Key key = {}) const {
    if (order_ == declaration_order::sorted)
      std::ranges::stable_sort(items, {}, key);
  }

  void print_imports() {
    std::map<const pb::FileDescriptor*, std::string> modifiers;
    for (int i = 0; i < file_.weak_dependency_count(); ++i)
      modifiers[file_.weak_dependency(i)] = "weak ";
    for (int i = 0; i < file_.public_dependency_count(); ++i)
      modifiers[file_.public_dependency(i)] = "public ";
    auto imports = list_of(file_, &pb::FileDescriptor::dependency_count, &pb::FileDescriptor::dependency);
    sort_if_asked(imports, &pb::FileDescriptor::name);
    for (const auto* imported : imports)
      line("import " + modifiers[imported] + string_literal(imported->name()) + ";");
  }

  void print_options(const pb::Message& options) {
    for (const auto& option : options_.of(options))
      line("option " + option + ";");
  }

  /// Leaves `taken` positions to the fields that are printed next, and prints the messages that come before them.
  void print_messages(pending_messages& messages, std::ptrdiff_t taken) {
    do {
      for (; messages.next < messages.all.size() && !messages.declared_by_fields.contains(messages.all[messages.next]);
           ++messages.next) {
        open("message " + messages.all[messages.next]->name());
        print_body(*messages.all[messages.next]);
      }
      messages.next += taken > 0;
    } while (--taken > 0);
  }

  /// A block of fields, or a single field if `head` is empty.
  void print_fields(const std::string& head, const field_list& fields, pending_messages& messages) {
    if (auto taken = std::ranges::count_if(fields, [&](const auto* field) { return messages.declares_type(*field); });
        taken > 0)
      print_messages(messages, taken);
    if (!head.empty())
      open(head);
    if (const auto* oneof = fields.front()->real_containing_oneof())
      print_options(oneof->options());
    for (const auto* field : fields)
      print_field(*field, messages);
    if (!head.empty())
      close();
  }

  void print_field(const pb::FieldDescriptor& field, const pending_messages& messages) {
    auto tail = " = " + std::to_string(field.number()) + in_brackets(options_.of(field));
    if (const auto* entry = field.message_type(); field.is_map() && !messages.spells_entries)
      return line("map<" + type_text(*entry->field(0)) + ", " + type_text(*entry->field(1)) + "> " + field.name() + tail
                  + ";");
    if (!is_group(field))
      return line(label_text(field) + type_text(field) + " " + field.name() + tail + ";");
    open(label_text(field) + "group " + field.message_type()->name() + tail);
    print_body(*field.message_type());
  }

  /// Also prints the remaining messages.
  void print_extensions(const field_list& extensions, pending_messages& messages) {
    for (const auto* field : extensions)
      print_fields("extend ." + field->containing_type()->full_name(), {field}, messages);
    print_messages(messages, 0);
  }

  /// Each unit is one field, or the fields of a oneof.
  std::vector<field_list> units_of(const field_list& fields) const {
    std::vector<field_list> units;
    for (const auto* field : fields) {
      const auto* oneof = field->real_containing_oneof();
      if (!oneof || oneof->field(0) == field)
        units.emplace_back();
      units.back().push_back(field);
    }
    for (auto& unit : units)
      sort_if_asked(unit, &pb::FieldDescriptor::number);
    sort_if_asked(units, [](const field_list& unit) { return unit.front()->number(); });
    return units;
  }

  /// Closes the block.
  void print_body(const pb::Descriptor& type) {
    print_options(type.options());
    auto fields = list_of(type, &pb::Descriptor::field_count, &pb::Descriptor::field);
    auto extensions = list_of(type, &pb::Descriptor::extension_count, &pb::Descriptor::extension);
    pending_messages messages{list_of(type, &pb::Descriptor::nested_type_count, &pb::Descriptor::nested_type)};
    messages.spells_entries =
        order_ == declaration_order::as_indexed && !std::ranges::is_partitioned(messages.all, is_plain_message);
    messages.note(fields);
    messages.note(extensions);
    // A group cannot move without its field.
    if (order_ == declaration_order::sorted && std::ranges::none_of(messages.declared_by_fields, is_plain_message))
      std::ranges::stable_partition(messages.all, is_plain_message);
    for (const auto& unit : units_of(fields)) {
      const auto* oneof = unit.front()->real_containing_oneof();
      print_fields(oneof ? "oneof " + oneof->name() : "", unit, messages);
    }
    print_extensions(extensions, messages);
    for (int i = 0; i < type.enum_type_count(); ++i)
      print_enum(*type.enum_type(i));
    const auto max = type.options().message_set_wire_format() ? std::numeric_limits<int>::max() - 1
                                                              : pb::FieldDescriptor::kMaxNumber;
    auto ranges = list_of(type, &pb::Descriptor::extension_range_count, &pb::Descriptor::extension_range);
    sort_if_asked(ranges, &pb::Descriptor::ExtensionRange::start);
    for (const auto* range : ranges)
      line("extensions " + range_text(range->start, range->end - 1, max)
           + (range->options_ ? in_brackets(options_.of(*range->options_)) : "") + ";");
    print_reserved(type, 1, max);
    close();
  }

  /// The ranges of a message exclude their end, so `end_offset` is 1. Those of an enum include it.
  template <class Type>
  void print_reserved(const Type& type, int end_offset, int max) {
    auto ranges = list_of(type, &Type::reserved_range_count, &Type::reserved_range);
    sort_if_asked(ranges, &Type::ReservedRange::start);
    for (const auto* range : ranges)
      line("reserved " + range_text(range->start, static_cast<int>(std::int64_t{range->end} - end_offset), max) + ";");
    auto names = list_of(type, &Type::reserved_name_count, &Type::reserved_name);
    sort_if_asked(names);
    for (const auto& name : names)
      line("reserved " + string_literal(name) + ";");
  }

  void print_enum(const pb::EnumDescriptor& type) {
    open("enum " + type.name());
    print_options(type.options());
    auto values = list_of(type, &pb::EnumDescriptor::value_count, &pb::EnumDescriptor::value);
    // The first value is the default.
    sort_if_asked(std::ranges::subrange{values.begin() + 1, values.end()}, &pb::EnumValueDescriptor::number);
    for (const auto* value : values)
      line(value->name() + " = " + std::to_string(value->number()) + in_brackets(options_.of(value->options())) + ";");
    print_reserved(type, 0, std::numeric_limits<int>::max());
    close();
  }

  void print_service(const pb::ServiceDescriptor& service) {
    auto argument = [](bool is_stream, const pb::Descriptor* type) {
      return (is_stream ? "(stream ." : "(.") + type->full_name() + ")";
    };
    open("service " + service.name());
    print_options(service.options());
    for (const auto* method : list_of(service, &pb::ServiceDescriptor::method_count, &pb::ServiceDescriptor::method)) {
      auto head = "rpc " + method->name() + argument(method->client_streaming(), method->input_type()) + " returns "
                  + argument(method->server_streaming(), method->output_type());
      if (options_.of(method->options()).empty()) {
        line(head + ";");
      } else {
        open(head);
        print_options(method->options());
        close();
      }
    }
    close();
  }

  const pb::FileDescriptor& file_;
  const declaration_order order_;
  option_text options_;
  std::string text_;
  std::size_t depth_ = 0;
  bool wants_gap_ = false;
};

} // namespace

std::string print(const pb::FileDescriptor& file, declaration_order order) {
  const pb::LogSilencer quiet;
  return printer{file, order}.run();
}

} // namespace troupe::schema::protobuf
