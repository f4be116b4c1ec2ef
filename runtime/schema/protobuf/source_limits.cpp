#include "runtime/schema/protobuf/source_limits.hpp"

#include "runtime/schema/fault.hpp"
#include "runtime/schema/limits.hpp"

namespace troupe::schema::protobuf {

namespace {

namespace pb = google::protobuf;

/// libprotobuf compares each range with every range and field of its type, and each option with those before it.
constexpr std::size_t pairs_max = 4 * ranges_max * ranges_max;

class limit_check {
public:
  result<void> run(const pb::FileDescriptorProto& file) {
    require(static_cast<std::size_t>(file.dependency_size()) <= limits::references, "the schema", limits::references,
            "imports");
    declare("", file.package(), file);
    visit_types(file.package(), file, 1);
    for (const auto& service : file.service()) {
      auto name = declare(file.package(), service.name(), service);
      for (const auto& method : service.method())
        declare(name, method.name(), method);
    }
    return outcome_;
  }

private:
  void require(bool holds, const std::string& place, std::size_t limit, const char* what) {
    if (!holds && outcome_)
      outcome_ = fail(errc::too_large, excerpt(place) + " has more than " + std::to_string(limit) + " " + what);
  }

  void count_pairs(const std::string& name, int ranges, int others, const char* what) {
    require(static_cast<std::size_t>(ranges) <= ranges_max, name, ranges_max, what);
    pairs_ += static_cast<std::size_t>(ranges) * static_cast<std::size_t>(ranges + others);
    require(pairs_ <= pairs_max, "the schema", pairs_max, "pairs of ranges and fields or of options to compare");
  }

  /// Returns the full name.
  template <class Element>
  std::string declare(const std::string& scope, const std::string& name, const Element& element) {
    if (!outcome_)
      return {};
    auto full_name = scope.empty() ? name : scope + "." + name;
    require(full_name.size() <= name_max_bytes, full_name, name_max_bytes, "bytes in its full name");
    require(++declarations_ <= declarations_max, "the schema", declarations_max, "declarations");
    count_pairs(full_name, element.options().uninterpreted_option_size(), 0, "options");
    return full_name;
  }

  static const auto& messages_of(const pb::FileDescriptorProto& file) { return file.message_type(); }
  static const auto& messages_of(const pb::DescriptorProto& message) { return message.nested_type(); }

  template <class Scope>
  void visit_types(const std::string& name, const Scope& scope, int depth) {
    for (const auto& field : scope.extension())
      declare(name, field.name(), field);
    for (const auto& type : scope.enum_type()) {
      auto own_name = declare(name, type.name(), type);
      count_pairs(own_name, type.reserved_range_size(), type.value_size(), "ranges");
      for (const auto& value : type.value())
        declare(name, value.name(), value);
    }
    for (const auto& type : messages_of(scope)) {
      auto own_name = declare(name, type.name(), type);
      require(depth <= nesting_max, own_name, nesting_max, "levels of messages");
      count_pairs(own_name, type.reserved_range_size() + type.extension_range_size(), type.field_size(), "ranges");
      for (const auto& field : type.field())
        declare(own_name, field.name(), field);
      for (const auto& oneof : type.oneof_decl())
        declare(own_name, oneof.name(), oneof);
      visit_types(own_name, type, depth + 1);
    }
  }

  result<void> outcome_;
  std::size_t declarations_ = 0;
  std::size_t pairs_ = 0;
};

} // namespace

result<void> check_limits(const pb::FileDescriptorProto& file) { return limit_check{}.run(file); }

} // namespace troupe::schema::protobuf
