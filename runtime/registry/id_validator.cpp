#include "runtime/registry/id_validator.hpp"

#include "runtime/record/batch_inspector.hpp"
#include "runtime/registry/json.hpp"
#include "runtime/schema/framing.hpp"
#include "runtime/schema/limits.hpp"

#include <cstring>

namespace troupe::registry {

namespace {

constexpr std::size_t known_claims_max = 10'000;
constexpr std::size_t claims_in_flight_max = 64;
constexpr std::size_t reported_records_max = 100;

/// The front of the payload that would be Protobuf's message indexes.
std::string message_indexes(std::string_view payload) {
  read_cursor in{payload};
  auto count = std::min<std::int64_t>(in.varint(), schema::limits::depth);
  for (; count > 0 && in.ok(); --count)
    in.varint();
  return std::string{payload.substr(0, in.position())};
}

} // namespace

class id_validator::batch_check {
public:
  batch_check(id_validator& validator, std::uint64_t arrival, std::int64_t now_ms)
      : validator_(validator), arrival_(arrival), now_ms_(now_ms) {}

  struct field {
    bool is_key;
    metadata::subject_strategy strategy;
    std::string_view passed_prefix{}; ///< of the last record that passed, since the next one is most likely the same
  };

  void check(field& which, std::int32_t index, std::string_view data, const record::record_view& record) {
    if (record.header_count > 0 && record.raw_headers.find("_schema_id") != std::string_view::npos)
      data = id_header(which, record).value_or(data);
    const auto& passed = which.passed_prefix;
    if (passed.size() == schema::id_prefix_bytes
            ? data.size() < schema::id_prefix_bytes
                  || std::memcmp(data.data(), passed.data(), schema::id_prefix_bytes) != 0
            : passed.empty() || !data.starts_with(passed))
      check_slowly(which, index, data, record);
  }

  verdict found;

private:
  static std::optional<std::string_view> id_header(const field& which, const record::record_view& record) {
    std::optional<std::string_view> last;
    for (const auto& header : record.headers())
      if (header.key == (which.is_key ? schema::key_schema_id_header : schema::value_schema_id_header))
        last = header.value;
    return last;
  }

  void check_slowly(field& which, std::int32_t index, std::string_view data, const record::record_view& record) {
    auto size = schema::unframe(data) ? schema::id_prefix_bytes : 1 + schema::guid_bytes;
    if (!schema::unframe(data) && !(schema::unframe_guid(data) && id_header(which, record)))
      return reject(index, {errc::invalid_record, std::string{"the "} + (which.is_key ? "key" : "value")
                                                      + " does not start with a schema id, which the topic requires"});
    schema_claim claim{which.is_key, which.strategy, std::string{data.substr(1, size - 1)}};
    auto known = usable(claim);
    if (!known && which.strategy != metadata::subject_strategy::topic_name) {
      claim.message = message_indexes(data.substr(size));
      known = usable(claim);
    }
    if (!known || (known->problem == errc::none && now_ms_ - known->confirmed_ms >= refresh_ms))
      ask(claim);
    if (!known)
      found.must_wait = true;
    else if (known->problem != errc::none)
      reject(index, known->problem);
    else if (!claim.message)
      which.passed_prefix = data.substr(0, size);
  }

  const knowledge* usable(const schema_claim& claim) const {
    auto entry = validator_.known_.find(claim);
    if (entry == validator_.known_.end())
      return nullptr;
    const auto& known = entry->second;
    auto is_current =
        known.problem == errc::none ? now_ms_ - known.confirmed_ms < expiry_ms : known.asked_after >= arrival_;
    return is_current ? &known : nullptr;
  }

  void ask(const schema_claim& claim) {
    auto& in_flight = validator_.in_flight_;
    if (in_flight.size() < claims_in_flight_max && in_flight.emplace(claim, validator_.arrivals_).second)
      found.to_ask.push_back(claim);
  }

  void reject(std::int32_t index, const error& why) {
    if (found.refusal != errc::invalid_record) // which is final, unlike a registry that is unavailable
      found.refusal = {why.code, "record " + std::to_string(index) + ": " + why.detail};
    if (why == errc::invalid_record && found.records.size() < reported_records_max
        && (found.records.empty() || found.records.back().first != index))
      found.records.emplace_back(index, why.detail);
  }

  id_validator& validator_;
  std::uint64_t arrival_;
  std::int64_t now_ms_;
};

id_validator::verdict id_validator::check(const metadata::topic_options& topic, std::string_view batch,
                                          std::uint64_t arrival, std::int64_t now_ms) {
  auto view = record::batch_view::parse(batch);
  if (!view) // validate_batch() refuses it
    return {};
  batch_check checks{*this, arrival, now_ms};
  batch_check::field key{true, topic.key_subject_strategy};
  batch_check::field value{false, topic.value_subject_strategy};
  record::decompression_budget budget{limits::decompressed_large_batch_max_bytes};
  auto warrant =
      record::batch_inspector::walk(*view, budget, [&](std::int32_t index, const record::record_view& record) {
        if (topic.key_schema_validation && record.key)
          checks.check(key, index, *record.key, record);
        if (topic.value_schema_validation && record.value)
          checks.check(value, index, *record.value, record);
      });
  auto found = std::move(checks.found);
  if (warrant)
    found.warrant = *warrant;
  else
    found.refusal = warrant.error();
  found.must_wait = found.must_wait && found.refusal == errc::none;
  return found;
}

void id_validator::learn(const schema_claim& claim, const response& answer, std::int64_t now_ms) {
  auto asked = in_flight_.extract(claim);
  if (asked.empty())
    return;
  auto body = parse_object(answer.body).value_or(json::object());
  auto message = take_string(body, "message").value_or("").value_or("");
  auto general = claim;
  general.message.reset();
  if (answer.status == 200) {
    known_.erase(general);
    known_.erase(claim);
    auto code = body["is_valid"] == true ? errc::none : errc::invalid_record;
    known_[body["depends_on_message"] == true ? claim : general] = {{code, message}, asked.mapped(), now_ms};
    return;
  }
  for (const auto& one : {general, claim})
    if (auto before = known_.find(one); before != known_.end() && before->second.problem == errc::none) {
      before->second.confirmed_ms = now_ms;
      return;
    }
  // Producers retry after this error, as when a transaction cannot be verified.
  known_[claim] = {{errc::not_enough_replicas, "cannot check the schema id: " + message}, arrivals_};
}

void id_validator::trim() {
  if (known_.size() > known_claims_max)
    known_.clear();
}

} // namespace troupe::registry
