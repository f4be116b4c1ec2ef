#include "actors/typed_records/codec_session.hpp"

#include "actors/typed_records/generated_schema.hpp"
#include "runtime/base/text.hpp"
#include "runtime/schema/framing.hpp"

namespace troupe::typed_records {

namespace {

using detail::record_type;
using schema_client::known_schema;

schema_client::schema_source declared_source(const record_type& type) {
  schema_client::schema_source source{format_of(type), type.schema};
  for (const auto& one : type.options.references)
    source.references.push_back({one.name, one.subject, one.version});
  return source;
}

bool writes_latest(const record_type& type) {
  return type.options.writer == writer_schema::latest || (type.schema.empty() && !type.descriptor);
}

/// A lookup also finds a version that numbers nested messages differently. So this tries a registration first, which
/// keeps the numbers, and takes the indexes from the version that it gets.
reply<record_writer_ptr> nested_writer(const schema_client::schema_cache& schemas, const record_type& type,
                                       const std::string& subject, const schema_client::schema_source& source) {
  reply<std::int32_t> id = fail(errc::not_found);
  if (type.options.writer == writer_schema::register_own)
    id = schemas.registry().register_schema(subject, source, normalization_of(type.options));
  if (!id && !id.error().is_transient())
    id = id_under(schemas.registry(), subject, source, type.options);
  auto stored = id.and_then([&](std::int32_t found) { return schemas.by_id(found); });
  if (!stored)
    return fail(std::move(stored));
  auto indexes = indexes_in(*(*stored)->parsed, type);
  if (!indexes)
    return fail(std::move(indexes));
  return std::make_shared<const record_writer>(
      record_writer{.subject = subject, .schema = *stored, .protobuf_prefix = schema::frame(*id, *indexes)});
}

} // namespace

schema::format format_of(const record_type& type) {
  constexpr std::array formats{schema::format::avro, schema::format::json, schema::format::protobuf};
  return formats.at(static_cast<std::size_t>(type.format));
}

reply<schema::schema_ptr> codec_session::own_schema(const record_type& type) {
  if (type.schema.empty())
    return nullptr;
  {
    const std::shared_lock lock{mutex_};
    if (auto found = types_.find(&type); found != types_.end() && found->second.own)
      return found->second.own;
  }
  auto parsed = schemas_.parse(declared_source(type));
  if (!parsed)
    return schema_client::in_context(std::move(parsed), "the codec's schema is invalid");
  const std::lock_guard lock{mutex_};
  return types_[&type].own = *parsed;
}

reply<std::string> codec_session::subject_of(const record_type& type, std::string_view topic, bool is_key) {
  const auto& options = type.options;
  if (!options.subject.empty())
    return options.subject;
  if (options.subjects == subject_strategy::topic)
    return std::string{topic} + (is_key ? "-key" : "-value");
  auto own = own_schema(type);
  if (!own)
    return fail(std::move(own));
  auto name = type.descriptor ? message_of(type).full_name() : std::string{};
  if (*own)
    name = (*own)->record_name();
  if (name.empty())
    return fail(errc::invalid_config, "the codec's subject strategy needs a schema with a name or a title");
  return options.subjects == subject_strategy::record ? name : std::string{topic} + "-" + name;
}

reply<record_writer_ptr> codec_session::own_writer(const record_type& type, const std::string& subject) {
  const auto& registry = schemas_.registry();
  auto own = own_schema(type);
  if (!own)
    return fail(std::move(own));
  auto source = type.descriptor ? generated_source(registry, type) : declared_source(type);
  if (source && type.descriptor && message_of(type).containing_type())
    return nested_writer(schemas_, type, subject, *source);
  auto id = source.and_then([&](const auto& valid) { return id_under(registry, subject, valid, type.options); });
  return id.transform([&](std::int32_t found) {
    record_writer made{subject, std::make_shared<known_schema>(known_schema{found, *own})};
    if (type.descriptor)
      made.protobuf_prefix = schema::frame(found, own_indexes(type));
    return std::make_shared<const record_writer>(std::move(made));
  });
}

reply<record_writer_ptr> codec_session::latest_writer(const record_type& type, const std::string& subject,
                                                      const record_writer_ptr& earlier) const {
  const auto context = [&] { return "cannot write with the latest version of subject '" + printable(subject) + "'"; };
  auto latest = schemas_.version(subject);
  if (!latest)
    return fail(schema_client::in_context(std::move(latest), context()));
  const auto& found = **latest;
  if (earlier && earlier->schema->id == found.id)
    return earlier;
  if (found.parsed->type() != format_of(type))
    return fail(errc::policy_violation, context() + ": it is of type " + std::string{name(found.parsed->type())});
  record_writer made{.subject = subject, .schema = *latest, .follows_latest = true};
  if (type.descriptor) {
    auto indexes = indexes_in(*found.parsed, type);
    if (!indexes)
      return fail(errc::policy_violation, context() + ": " + indexes.error().detail);
    made.protobuf_prefix = schema::frame(found.id, *indexes);
  }
  return std::make_shared<const record_writer>(std::move(made));
}

reply<record_writer_ptr> codec_session::writer(const record_type& type, std::string_view topic, bool is_key) {
  const auto role = is_key ? &known_type::key_writers : &known_type::value_writers;
  record_writer_ptr earlier;
  {
    const std::shared_lock lock{mutex_};
    if (auto known = types_.find(&type); known != types_.end())
      if (auto found = (known->second.*role).find(topic); found != (known->second.*role).end())
        earlier = found->second;
  }
  if (earlier && !earlier->follows_latest)
    return earlier;
  auto subject = earlier ? earlier->subject : subject_of(type, topic, is_key);
  auto made = subject.and_then([&](const std::string& named) {
    return writes_latest(type) ? latest_writer(type, named, earlier) : own_writer(type, named);
  });
  if (made && *made != earlier) {
    const std::lock_guard lock{mutex_};
    (types_[&type].*role)[std::string{topic}] = *made;
  }
  return made;
}

} // namespace troupe::typed_records
