#include "runtime/schema/avro/avro_schema.hpp"

#include "runtime/base/cursor.hpp"
#include "runtime/schema/avro/decoder.hpp"
#include "runtime/schema/avro/encoder.hpp"
#include "runtime/schema/avro/parser.hpp"
#include "runtime/schema/avro/printer.hpp"
#include "runtime/schema/avro/resolution.hpp"
#include "runtime/schema/limits.hpp"

namespace troupe::schema::avro {

namespace {

class avro_schema final : public parsed_schema {
public:
  explicit avro_schema(document parsed)
      : parsed_(std::move(parsed)), text_(print_document(parsed_, json::spelling::as_written)) {}

  static const document& document_of(const parsed_schema& other) {
    return static_cast<const avro_schema&>(other).parsed_;
  }

  format type() const noexcept override { return format::avro; }
  result<void> check_strictly() const override { return check_names_and_defaults(parsed_, text_.size()); }
  const std::string& text() const noexcept override { return text_; }
  std::string resolved() const override { return print_resolved(parsed_); }
  std::string identity() const override { return print_document(parsed_, json::spelling::canonical); }
  std::string normalized() const override { return print_document(parsed_, json::spelling::sorted); }

  std::string record_name(std::string_view payload) const override {
    const auto* type = parsed_.root;
    read_cursor in{payload};
    if (auto index = static_cast<std::size_t>(in.varlong()); in.ok() && index < type->branches.size())
      type = type->branches[index];
    return type->full_name;
  }

  result<std::string> decode(std::string_view payload, const decode_options& options) const override {
    const auto& reader = options.reader ? *options.reader : *this;
    if (reader.type() != type())
      return fail(errc::invalid_record, can_read(reader, *this).front().message);
    return decode_record(*document_of(reader).root, *parsed_.root, payload, options.style);
  }

  result<std::string> encode(std::string_view json_text, std::string_view) const override {
    return encode_record(*parsed_.root, json_text);
  }

private:
  std::vector<incompatibility> reading_problems(const parsed_schema& writer) const override {
    budget work{limits::comparison_steps};
    return resolution_problems(*parsed_.root, *document_of(writer).root, work);
  }

  document parsed_;
  std::string text_;
};

} // namespace

result<schema_ptr> parse_schema(std::string_view text, const resolved_references& references) {
  document parsed;
  for (const auto& [reference_name, target] : references)
    parsed.references.emplace_back(reference_name,
                                   std::shared_ptr<const document>{target, &avro_schema::document_of(*target)});
  if (auto done = parse_document(text, parsed); !done)
    return fail(std::move(done));
  auto is_reordered = parsed.is_reordered;
  auto made = std::make_shared<const avro_schema>(std::move(parsed));
  if (is_reordered) // each definition has moved to its first use, where it may be nested too deeply
    if (auto stored = json::parse(made->text(), json::input::schema); !stored)
      return fail(std::move(stored));
  return made;
}

} // namespace troupe::schema::avro
