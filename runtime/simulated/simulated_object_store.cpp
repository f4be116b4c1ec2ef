#include "runtime/simulated/simulated_object_store.hpp"

#include "runtime/object_store/object_store_checks.hpp"
#include <troupe/check.hpp>

#include <set>

namespace troupe::objects {

namespace {

bytes concatenated(const std::vector<bytes>& parts) {
  std::string content;
  for (const auto& part : parts)
    content += part.view();
  return bytes::copy_of(content);
}

} // namespace

void simulated_bucket::flip_byte(const std::string& key, std::uint64_t position) {
  auto found = objects_.find(key);
  CHECK(found != objects_.end() && position < found->second.size(), "only stored bytes can be damaged");
  found->second = bytes::copy_of(found->second.view()); // readers may share the old bytes
  found->second.mutable_data()[position] ^= '\xff';
}

void simulated_bucket::drop(const std::string& key) {
  auto erased = objects_.erase(key);
  CHECK(erased == 1, "only a stored object can be dropped");
}

std::int64_t simulated_bucket::draw_ms(std::int64_t min_ms, std::int64_t max_ms) {
  auto spread = static_cast<std::uint64_t>(std::max(max_ms, min_ms) - min_ms);
  return min_ms + static_cast<std::int64_t>(random_.below(spread + 1));
}

bool simulated_bucket::draw_fault(std::uint64_t one_in) {
  auto is_hit = one_in != 0 && random_.one_in(one_in);
  counters_.injected_faults += is_hit ? 1 : 0;
  return is_hit;
}

void simulated_bucket::store(const std::string& key, const bytes& content) {
  if (before_put)
    before_put(key, content);
  counters_.put_bytes += content.size();
  objects_[key] = content;
}

void simulated_bucket::erase(const std::string& key) {
  if (before_remove && objects_.contains(key))
    before_remove(key);
  objects_.erase(key);
}

result<bytes> simulated_bucket::read(const std::string& key, std::optional<byte_range> range) {
  auto found = objects_.find(key);
  if (found == objects_.end())
    return fail(errc::not_found, key);
  auto wanted = range.value_or(byte_range{0, found->second.size()});
  if (auto within = check_range(key, wanted, found->second.size()); !within)
    return fail(std::move(within));
  if (on_read)
    on_read(key, wanted);
  counters_.get_bytes += wanted.size_bytes;
  return bytes::copy_of(found->second.view().substr(wanted.position, wanted.size_bytes));
}

std::vector<listed_object> simulated_bucket::below(const std::string& folder) const {
  std::vector<listed_object> found;
  for (auto at = objects_.lower_bound(folder); at != objects_.end() && at->first.starts_with(folder); ++at)
    found.push_back({at->first, at->second.size()});
  return found;
}

simulated_object_store::timing simulated_object_store::draw_timing() {
  auto latency_ms = bucket_.draw_ms(bucket_.faults.latency_min_ms, bucket_.faults.latency_max_ms);
  return {bucket_.draw_ms(0, latency_ms), latency_ms};
}

result<void> simulated_object_store::admit(result<void> valid, const std::string& request) {
  if (valid && bucket_.draw_fault(is_disconnected || bucket_.faults.is_down ? 1 : bucket_.faults.failure_one_in))
    return fail(errc::io_error, request + ": simulated failure");
  return valid;
}

template <class T>
void simulated_object_store::schedule(timing when, result<void> admitted, std::function<result<T>()> effect,
                                      completion<T> done) {
  auto outcome = std::make_shared<result<T>>();
  auto id = ++requests_;
  (*responses_)[id] = [outcome, done = std::move(done)] { done(std::move(*outcome)); };
  auto respond = [id, responses = std::weak_ptr{responses_}] {
    if (auto waiting = responses.lock())
      waiting->extract(id).mapped()();
  };
  bucket_.defer_(when.effect_ms, [&bucket = bucket_, when, outcome, respond, admitted = std::move(admitted),
                                  effect = std::move(effect)] {
    *outcome = admitted.and_then(effect);
    bucket.defer_(when.response_ms - when.effect_ms, respond);
  });
}

void simulated_object_store::write(result<void> admitted, const std::string& request,
                                   std::function<result<void>()> store, timing when, completion<void> done) {
  if (admitted && refuses_puts)
    admitted = fail(errc::io_error, request + ": simulated failure");
  result<void> outcome;
  if (admitted && bucket_.draw_fault(bucket_.faults.late_put_one_in)) {
    bucket_.defer_(when.response_ms + bucket_.draw_ms(1, bucket_.faults.late_put_max_ms),
                   [store] { static_cast<void>(store()); });
    admitted = fail(errc::io_error, request + ": simulated connection reset");
  } else if (admitted && bucket_.draw_fault(bucket_.faults.unanswered_put_one_in)) {
    when.response_ms = std::max(when.response_ms, bucket_.faults.timeout_ms);
    outcome = fail(errc::timed_out, request + ": simulated timeout");
  }
  auto effect = [store = std::move(store), outcome] { return store().and_then([&] { return outcome; }); };
  schedule<void>(when, std::move(admitted), effect, std::move(done));
}

void simulated_object_store::put(std::string key, std::vector<bytes> content, completion<void> done) {
  ++bucket_.counters_.puts;
  const auto when = draw_timing();
  auto store = [&bucket = bucket_, key, object = concatenated(content)] {
    bucket.store(key, object);
    return result<void>{};
  };
  write(admit(check_key(key), "put " + key), "put " + key, store, when, std::move(done));
}

void simulated_object_store::copy_object(std::string source, std::string key, completion<void> done) {
  ++bucket_.counters_.copies;
  const auto when = draw_timing();
  const auto request = "copy " + source;
  auto admitted = admit(check_keys({source, key}), request);
  if (admitted && bucket_.faults.refuses_copies)
    admitted = fail(errc::invalid_request, request + ": simulated refusal");
  auto store = [&bucket = bucket_, source, key]() -> result<void> {
    const auto found = bucket.objects_.find(source);
    if (found == bucket.objects_.end())
      return fail(errc::not_found, source);
    bucket.store(key, found->second);
    return {};
  };
  write(std::move(admitted), request, store, when, std::move(done));
}

void simulated_object_store::get(std::string key, std::optional<byte_range> range, completion<bytes> done) {
  ++bucket_.counters_.gets;
  auto admitted = admit(check_key(key), "get " + key);
  auto effect = [&bucket = bucket_, key, range] { return bucket.read(key, range); };
  schedule<bytes>(draw_timing(), std::move(admitted), effect, std::move(done));
}

void simulated_object_store::list(std::string folder, completion<std::vector<listed_object>> done) {
  ++bucket_.counters_.lists;
  auto admitted = admit(check_folder(folder), "list " + folder);
  auto effect = [&bucket = bucket_, folder] { return bucket.below(folder); };
  schedule<std::vector<listed_object>>(draw_timing(), std::move(admitted), effect, std::move(done));
}

void simulated_object_store::list_folders(std::string folder, completion<std::vector<std::string>> done) {
  list(folder, [from = folder.size(), done = std::move(done)](result<std::vector<listed_object>> listed) {
    if (!listed)
      return done(fail(std::move(listed)));
    std::set<std::string> names;
    for (const auto& object : *listed)
      if (auto slash = object.key.find('/', from); slash != std::string::npos)
        names.insert(object.key.substr(from, slash - from));
    done(std::vector<std::string>{names.begin(), names.end()});
  });
}

void simulated_object_store::remove(std::vector<std::string> keys, completion<void> done) {
  ++bucket_.counters_.removes;
  auto request = "remove " + std::to_string(keys.size()) + " objects";
  auto admitted = admit(check_keys(keys), request);
  result<void> outcome;
  if (admitted && bucket_.draw_fault(bucket_.faults.partial_remove_one_in)) {
    std::erase_if(keys, [this](const std::string&) { return bucket_.random_.one_in(2); });
    outcome = fail(errc::io_error, request + ": simulated partial failure");
  }
  auto effect = [&bucket = bucket_, keys = std::move(keys), outcome] {
    for (const auto& key : keys)
      bucket.erase(key);
    return outcome;
  };
  schedule<void>(draw_timing(), std::move(admitted), effect, std::move(done));
}

} // namespace troupe::objects
