// The functions behind the public codecs, which turn errors into exceptions.
#include "actors/typed_records/codec_session.hpp"
#include "actors/typed_records/generated_schema.hpp"
#include "runtime/base/text.hpp"
#include "runtime/schema/framing.hpp"
#include "runtime/schema/protobuf/message_indexes.hpp"
#include "runtime/schema/protobuf/protobuf_schema.hpp"

#include <troupe/protobuf_codec.hpp>

#include <thread>

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

namespace troupe::detail {

namespace {

using schema_client::reply;
using typed_records::codec_session;

constexpr std::chrono::milliseconds registry_retry_pause{20};

/// Repeats `ask(session)` while the registry is unreachable, within the site's patience.
template <class Ask>
auto ask_registry(const record_site& site, const Ask& ask) {
  const auto& [link, patience] = site.schemas;
  if (!link)
    throw schema_unavailable{{errc::invalid_config, "the record has not come from a cluster with a schema registry"}};
  auto& session = link->session<codec_session>();
  const auto start = std::chrono::steady_clock::now();
  while (true) {
    auto got = ask(session);
    if (got || !got.error().is_transient() || link->is_immediate()
        || std::chrono::steady_clock::now() - start >= patience)
      return got;
    std::this_thread::sleep_for(registry_retry_pause);
  }
}

[[noreturn]] void throw_unavailable(const record_site& site, const error& why) {
  ++site.schemas.link->refusals;
  throw schema_unavailable{why};
}

template <class Ask>
auto require_from_registry(const record_site& site, const Ask& ask) {
  auto got = ask_registry(site, ask);
  if (!got)
    throw_unavailable(site, got.error());
  return std::move(*got);
}

/// A plain 404 comes from a wrong URL, and says nothing about the record's id.
bool is_fault_of_record(const schema_client::registry_error& why) {
  constexpr std::int32_t first_missing_item_code = 40401;
  if (why.code == errc::not_found)
    return why.error_code >= first_missing_item_code;
  return why.code == errc::invalid_record || why.code == errc::malformed || why.code == errc::too_large
         || why.code == errc::invalid_request;
}

template <class Ask>
auto read_record(const record_site& site, std::string_view expected, std::string_view data, const Ask& ask) {
  auto got = ask_registry(site, ask);
  if (!got && is_fault_of_record(got.error()))
    throw decode_error{expected, data, got.error().detail};
  if (!got)
    throw_unavailable(site, got.error());
  return std::move(*got);
}

typed_records::record_writer_ptr writer_for(const record_type& type, const record_site& site) {
  return require_from_registry(site,
                               [&](codec_session& session) { return session.writer(type, site.topic, site.is_key); });
}

std::string wrong_format(const schema_client::known_schema& writer) {
  return "schema id " + std::to_string(writer.id) + " is of type " + std::string{name(writer.parsed->type())};
}

} // namespace

std::string record_of_json(const record_type& type, std::string_view json, const record_site& site) {
  const auto writer = writer_for(type, site);
  auto data = writer->schema->encode(json);
  if (!data)
    throw std::invalid_argument{std::string{site.is_key ? "the key" : "the value"} + " does not match schema id "
                                + std::to_string(writer->schema->id) + " of subject '" + printable(writer->subject)
                                + "': " + data.error().detail};
  return std::move(*data);
}

std::string json_of_record(const record_type& type, std::string_view data, const record_site& site) {
  const std::string_view expected = type.format == record_format::avro ? "an Avro record" : "a JSON Schema record";
  const auto reader = require_from_registry(site, [&](codec_session& session) { return session.own_schema(type); });
  auto record = read_record(site, expected, data, [&](codec_session& session) {
    return session.schemas().decode(data, site.id_header, {reader.get(), schema::json_style::numeric});
  });
  if (record.writer->parsed->type() != typed_records::format_of(type))
    throw decode_error{expected, data, wrong_format(*record.writer)};
  return std::move(record.json);
}

std::string protobuf_prefix(const record_type& type, const record_site& site) {
  return writer_for(type, site)->protobuf_prefix;
}

std::string_view protobuf_data(const record_type& type, std::string_view data, const record_site& site) {
  const auto& expected = typed_records::message_of(type).full_name();
  const auto record = read_record(site, expected, data,
                                  [&](codec_session& session) { return session.schemas().open(data, site.id_header); });
  if (record.writer->parsed->type() != schema::format::protobuf)
    throw decode_error{expected, data, wrong_format(*record.writer)};
  const auto is_in_header = !record.header_rest.empty();
  auto found =
      schema::protobuf::written_message(*record.writer->parsed, is_in_header ? record.header_rest : record.data);
  if (!found)
    throw decode_error{expected, data, found.error().detail};
  if (found->type->full_name() != expected)
    throw decode_error{expected, data, "it is a " + found->type->full_name()};
  return is_in_header ? record.data : found->data;
}

void append_protobuf(std::string& out, const google::protobuf::Message& value) {
  if (!value.IsInitialized())
    throw std::invalid_argument{value.GetTypeName() + " lacks required fields: " + value.InitializationErrorString()};
  const auto start = out.size();
  out.resize(start + value.ByteSizeLong());
  if (out.size() > INT32_MAX)
    throw std::length_error{value.GetTypeName() + " is larger than 2 GiB"};
  google::protobuf::io::ArrayOutputStream space{out.data() + start, static_cast<int>(out.size() - start)};
  google::protobuf::io::CodedOutputStream stream{&space};
  stream.SetSerializationDeterministic(true);
  value.SerializeWithCachedSizes(&stream);
}

void parse_protobuf(std::string_view data, google::protobuf::Message& value) {
  const google::protobuf::LogSilencer quiet;
  if (!value.ParsePartialFromArray(data.data(), static_cast<int>(data.size())))
    throw decode_error{value.GetTypeName(), data, "it is malformed, or has a string that is not UTF-8"};
  if (!value.IsInitialized())
    throw decode_error{value.GetTypeName(), data, "it lacks required fields: " + value.InitializationErrorString()};
}

} // namespace troupe::detail

namespace troupe {

decoded_text codec<decoded_text>::decode(std::string_view data, const detail::record_site& site) {
  if (!site.id_header && schema::unframe(data).value_or(schema::framed{}).id <= 0)
    return {std::string{data}};
  auto read = [&](typed_records::codec_session& session) { return session.schemas().decode(data, site.id_header); };
  return {detail::read_record(site, "a record with a schema", data, read).json};
}

} // namespace troupe
