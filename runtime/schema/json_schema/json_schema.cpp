#include "runtime/schema/json_schema/json_schema.hpp"

#include "runtime/schema/json_schema/defaults.hpp"
#include "runtime/schema/json_schema/inclusion.hpp"
#include "runtime/schema/json_schema/linker.hpp"
#include "runtime/schema/json_schema/validator.hpp"

namespace troupe::schema::json_schema {

namespace {

class document_schema final : public parsed_schema {
public:
  static const document& document_of(const parsed_schema& other) {
    return static_cast<const document_schema&>(other).parsed_;
  }

  result<void> load(std::string_view text, const resolved_references& references) {
    for (const auto& [reference_name, target] : references)
      parsed_.references.emplace_back(reference_name, std::shared_ptr<const document>{target, &document_of(*target)});
    return parse_document(text, parsed_).transform([&] { text_ = json::to_text(parsed_.source); });
  }

  format type() const noexcept override { return format::json; }
  result<void> check_strictly() const override { return check_patterns(parsed_); }
  const std::string& text() const noexcept override { return text_; }
  std::string identity() const override { return json::to_text(parsed_.source, json::spelling::canonical); }
  std::string normalized() const override { return json::to_text(parsed_.source, json::spelling::sorted); }

  std::string record_name(std::string_view) const override {
    const auto* title = parsed_.source.find_string("title");
    return title ? *title : "";
  }

  result<std::string> decode(std::string_view payload, const decode_options& options) const override {
    if (!options.reader)
      return checked(payload, parsed_.root(), false);
    if (options.reader->type() != type())
      return fail(errc::invalid_record, can_read(*options.reader, *this).front().message);
    return checked(payload, document_of(*options.reader).root(), true);
  }

  result<std::string> encode(std::string_view json_text, std::string_view) const override {
    return checked(json_text, parsed_.root(), false);
  }

private:
  static result<std::string> checked(std::string_view text, const node& schema, bool with_defaults) {
    auto instance = json::parse(text, json::input::record);
    if (!instance)
      return fail(std::move(instance));
    auto work = budget::for_record(text.size());
    if (with_defaults)
      add_defaults(schema, *instance, work);
    validator checker{work};
    if (!checker.accepts(schema, *instance))
      return checker.failure.report("$");
    return json::to_text(*instance);
  }

  std::vector<incompatibility> reading_problems(const parsed_schema& writer) const override {
    return inclusion_problems(parsed_.root(), document_of(writer).root());
  }

  document parsed_;
  std::string text_;
};

} // namespace

result<schema_ptr> parse_schema(std::string_view text, const resolved_references& references) {
  auto parsed = std::make_shared<document_schema>();
  if (auto done = parsed->load(text, references); !done)
    return fail(std::move(done));
  return parsed;
}

} // namespace troupe::schema::json_schema
