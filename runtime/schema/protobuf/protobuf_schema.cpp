#include "runtime/schema/protobuf/protobuf_schema.hpp"

#include "runtime/schema/limits.hpp"
#include "runtime/schema/protobuf/decoder.hpp"
#include "runtime/schema/protobuf/encoder.hpp"
#include "runtime/schema/protobuf/linker.hpp"
#include "runtime/schema/protobuf/message_indexes.hpp"
#include "runtime/schema/protobuf/printer.hpp"
#include "runtime/schema/protobuf/resolution.hpp"

#include <google/protobuf/stubs/strutil.h>

namespace troupe::schema::protobuf {

namespace {

result<indexed_message> unambiguous(const indexed_message& found) {
  if (!found.alternative)
    return found;
  return fail(errc::invalid_record,
              "the record's message indexes can mean " + found.type->full_name() + " or "
                  + found.alternative->full_name()
                  + ", because only some clients count map fields; declare nested messages before map fields");
}

class protobuf_schema final : public parsed_schema {
public:
  protobuf_schema(std::string text, const source& read, linked_file linked)
      : text_(std::move(text)), linked_(std::move(linked)) {
    for (int i = 0; i < file().message_type_count(); ++i)
      number_messages(*file().message_type(i), read.file.message_type(i), read);
    // 0.3.0 stored a descriptor in this spelling, and the clients that send descriptors count every entry.
    if (!implicit_.empty() && text_ == print(file(), declaration_order::as_written))
      implicit_.clear();
  }

  const std::vector<int>& positions() const noexcept { return positions_; }
  result<indexed_message> message_in(std::string_view payload) const {
    return read_indexes(file(), payload, implicit_);
  }
  const pb::FileDescriptor& file() const noexcept { return *linked_.file; }

  format type() const noexcept override { return format::protobuf; }
  const std::string& text() const noexcept override { return text_; }
  std::string serialized() const override { return serialize(file(), "default"); } // the name that clients expect
  std::string identity() const override { return print(file(), declaration_order::as_written); }
  std::string normalized() const override { return print(file(), declaration_order::sorted); }

  std::string record_name(std::string_view payload) const override {
    auto found = message_in(payload.empty() ? std::string_view{"\0", 1} : payload);
    return found ? found->type->full_name() : "";
  }

  result<std::string> decode(std::string_view payload, const decode_options& options) const override {
    if (options.reader && options.reader->type() != type())
      return fail(errc::invalid_record, can_read(*options.reader, *this).front().message);
    auto written = message_in(payload).and_then(unambiguous);
    if (!written)
      return fail(std::move(written));
    const auto& full_name = written->type->full_name();
    const auto* read =
        options.reader ? file_of(*options.reader).pool()->FindMessageTypeByName(full_name) : written->type;
    if (!read)
      return fail(errc::invalid_record, "the reader lacks the message " + full_name);
    return decode_message(*read, written->data, options.style);
  }

  result<std::string> encode(std::string_view json_text, std::string_view message_name) const override {
    return find_message(file(), message_name).and_then([&](const pb::Descriptor* found) {
      return encode_message(*found, json_text).and_then([&](const std::string& data) {
        auto payload = indexes_of(*found, implicit_) + data;
        return message_in(payload).and_then(unambiguous).transform([&](const auto&) { return std::move(payload); });
      });
    });
  }

private:
  void number_messages(const pb::Descriptor& outer, const pb::DescriptorProto& declaration, const source& read) {
    for (int i = 0, position = 0; i < outer.nested_type_count(); ++i) {
      const auto* type = outer.nested_type(i);
      int line = 0;
      int column = 0;
      if (!type->options().map_entry()) {
        positions_.push_back(position++);
        number_messages(*type, declaration.nested_type(i), read);
      } else if (read.places.Find(&declaration.nested_type(i), pb::DescriptorPool::ErrorCollector::NAME, &line,
                                  &column)) {
        ++position;
      } else {
        implicit_.insert(type);
      }
    }
  }

  std::vector<incompatibility> reading_problems(const parsed_schema& writer) const override {
    return compare(file(), file_of(writer));
  }

  std::string text_;
  linked_file linked_;
  implicit_entries implicit_;
  std::vector<int> positions_;
};

result<linked_file> link_source(const result<std::unique_ptr<source>>& read, const resolved_references& references) {
  return read.and_then([&](const std::unique_ptr<source>& valid) { return link(*valid, references); });
}

result<schema_ptr> parse_text(std::string text, const resolved_references& references) {
  if (text.size() > limits::schema_bytes)
    return fail(errc::too_large, "the schema has more than " + std::to_string(limits::schema_bytes) + " bytes as text");
  const auto read = read_text(text);
  auto linked = link_source(read, references);
  if (!linked)
    return fail(std::move(linked));
  return std::make_shared<const protobuf_schema>(std::move(text), **read, std::move(*linked));
}

} // namespace

result<schema_ptr> parse_schema(std::string_view text, const resolved_references& references) {
  const pb::LogSilencer quiet;
  try {
    if (!is_serialized(text))
      return parse_text(std::string{text}, references);
    // The text is what gets stored, so the schema is built from it.
    return link_source(read_serialized(text), references).and_then([&](const linked_file& linked) {
      return parse_text(print(*linked.file, declaration_order::as_indexed), references);
    });
  } catch (const pb::FatalException& thrown) {
    return fail(errc::malformed, "libprotobuf cannot load the schema: " + library_message(thrown.message()));
  }
}

const pb::FileDescriptor& file_of(const parsed_schema& parsed) {
  return dynamic_cast<const protobuf_schema&>(parsed).file();
}

result<indexed_message> written_message(const parsed_schema& parsed, std::string_view payload) {
  return dynamic_cast<const protobuf_schema&>(parsed).message_in(payload);
}

std::vector<int> nested_positions(const parsed_schema& parsed) {
  const auto* own = dynamic_cast<const protobuf_schema*>(&parsed);
  return own ? own->positions() : std::vector<int>{};
}

std::string serialize(const pb::FileDescriptor& file, const std::string& file_name) {
  const pb::LogSilencer quiet;
  pb::FileDescriptorProto copy;
  file.CopyTo(&copy);
  copy.set_name(file_name);
  std::string text;
  pb::Base64Escape(copy.SerializePartialAsString(), &text);
  return text;
}

} // namespace troupe::schema::protobuf
