#include "runtime/schema_client/schema_cache.hpp"

#include "runtime/base/text.hpp"
#include "runtime/schema/framing.hpp"
#include "runtime/schema/limits.hpp"
#include "runtime/schema_client/lookup_cache.hpp"

#include <algorithm>

namespace troupe::schema_client {

namespace {

template <class T>
reply<T> as_reply(result<T> outcome) {
  if (!outcome)
    return fail(outcome.error().code, printable(outcome.error().detail));
  return std::move(*outcome);
}

std::string label_of(const subject_version& named) {
  return "subject '" + printable(named.subject) + "'"
         + (named.version == latest_version ? "" : " version " + std::to_string(named.version));
}

} // namespace

/// One walk through references. A registry should have no cycles, but is not trusted with that.
class schema_cache::resolution {
public:
  explicit resolution(const schema_cache& cache) : cache_(cache) {}

  reply<schema::schema_ptr> parse(const schema_source& source) {
    schema::resolved_references references;
    for (const auto& one : source.references) {
      auto found = version({one.subject, one.version});
      if (!found && path_.empty())
        found = in_context(std::move(found), "reference '" + printable(one.name) + "'");
      if (!found)
        return fail(std::move(found));
      references[one.name] = (*found)->parsed;
    }
    return as_reply(schema::parse(source.type, source.text, references));
  }

  reply<known_schema_ptr> to_known(const reply<registered_schema>& found) {
    return found.and_then([this](const registered_schema& one) {
      return parse(one.source).transform([&](const schema::schema_ptr& parsed) {
        return std::make_shared<const known_schema>(known_schema{one.id, parsed});
      });
    });
  }

  reply<known_schema_ptr> version(const subject_version& named) {
    if (auto found = seen_.find(named); found != seen_.end())
      return found->second;
    if (std::ranges::find(path_, named) != path_.end())
      return fail(errc::malformed, "the references of " + label_of(named) + " form a cycle");
    if (path_.size() >= schema::limits::depth || seen_.size() + path_.size() > schema::limits::references)
      return fail(errc::too_large, "too many or too deeply nested references at " + label_of(named));
    auto key = "v" + std::to_string(named.version) + ":" + named.subject;
    auto known = cache_.entries_->get(key, lookup_cache::lifetime::of_subject, [&] { return fetch(named); });
    if (known)
      seen_[named] = *known;
    return known;
  }

private:
  reply<known_schema_ptr> fetch(const subject_version& named) {
    auto deleted = named.version == latest_version ? with_deleted::no : with_deleted::yes;
    path_.push_back(named);
    auto known = to_known(cache_.registry_.version(named.subject, named.version, deleted));
    path_.pop_back();
    return known;
  }

  const schema_cache& cache_;
  std::vector<subject_version> path_;
  std::map<subject_version, known_schema_ptr> seen_;
};

reply<std::string> known_schema::encode(std::string_view json, std::string_view message_name) const {
  return as_reply(parsed->encode(json, message_name)).transform([this](const std::string& payload) {
    return schema::frame(id, payload);
  });
}

schema_cache::schema_cache(registry_client registry, cache_options options)
    : registry_(std::move(registry)),
      entries_(std::make_shared<lookup_cache>(options, [client = registry_] { return client.now_ms(); })) {}

reply<known_schema_ptr> schema_cache::by_id(std::int32_t id) const {
  return entries_->get("i" + std::to_string(id), lookup_cache::lifetime::forever, [this, id] {
    return in_context(resolution{*this}.to_known(registry_.by_id(id)), "schema id " + std::to_string(id));
  });
}

reply<known_schema_ptr> schema_cache::by_guid(std::string_view guid) const {
  return entries_->get("g" + std::string{guid}, lookup_cache::lifetime::forever, [this, guid] {
    return in_context(resolution{*this}.to_known(registry_.by_guid(guid)), "schema GUID " + printable(guid));
  });
}

reply<known_schema_ptr> schema_cache::version(std::string_view subject, std::int32_t number) const {
  return resolution{*this}.version({std::string{subject}, number});
}

reply<schema::schema_ptr> schema_cache::parse(const schema_source& source) const {
  return resolution{*this}.parse(source);
}

reply<written_record> schema_cache::open(std::string_view data, std::optional<std::string_view> id_header) const {
  auto record_of = [](std::string_view rest, std::string_view header_rest) {
    return [=](known_schema_ptr writer) { return written_record{std::move(writer), rest, header_rest}; };
  };
  if (auto named = schema::unframe_guid(id_header.value_or("")))
    return by_guid(schema::guid_text(named->guid)).transform(record_of(data, named->rest));
  if (auto named = schema::unframe(id_header.value_or("")))
    return by_id(named->id).transform(record_of(data, named->payload));
  if (auto named = schema::unframe(data))
    return by_id(named->id).transform(record_of(named->payload, {}));
  return fail(errc::invalid_record, "it does not start with byte 0 and a schema id, and no header names its schema");
}

reply<decoded_record> schema_cache::decode(std::string_view data, std::optional<std::string_view> id_header,
                                           const schema::decode_options& options) const {
  auto record = open(data, id_header);
  if (!record)
    return fail(std::move(record));
  const auto& writer = *record->writer->parsed;
  auto label = [&] { return "schema id " + std::to_string(record->writer->id); };
  if (options.reader && options.reader->type() != writer.type())
    return fail(errc::invalid_record, label() + " is of type " + std::string{name(writer.type())} + ", not "
                                          + std::string{name(options.reader->type())});
  auto json = record->header_rest.empty() ? writer.decode(record->data, options) //
                                          : writer.decode(record->payload(), options);
  if (!json)
    return fail(json.error().code, label() + ": " + printable(json.error().detail));
  return decoded_record{std::move(record->writer), std::move(*json)};
}

} // namespace troupe::schema_client
