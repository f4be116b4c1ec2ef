#include "runtime/object_store/s3/removal.hpp"

#include "runtime/object_store/s3/responses.hpp"

#include <algorithm>

namespace troupe::objects {

namespace {

constexpr std::size_t bulk_keys_max = 1'000;
/// Half of the write lane, so that puts go on.
constexpr std::size_t single_deletes_max = 8;

std::vector<std::string> take_last(std::vector<std::string>& keys, std::size_t count_max) {
  auto first = keys.end() - static_cast<std::ptrdiff_t>(std::min(count_max, keys.size()));
  std::vector<std::string> taken{std::make_move_iterator(first), std::make_move_iterator(keys.end())};
  keys.erase(first, keys.end());
  return taken;
}

/// Runs one step at a time: a bulk delete, or a group of single deletes.
class bucket_removal : public std::enable_shared_from_this<bucket_removal> {
public:
  bucket_removal(s3_client& client, std::atomic<bool>& lacks_bulk_delete, std::vector<std::string> keys,
                 completion<void> done)
      : client_(client), lacks_bulk_delete_(lacks_bulk_delete), keys_(std::move(keys)), done_(std::move(done)) {
    std::ranges::reverse(keys_); // they are taken from the end
  }

  void next_step() {
    if (!outcome_ || (keys_.empty() && singles_.empty()))
      return std::exchange(done_, nullptr)(std::move(outcome_));
    if (singles_.empty() && keys_.size() > 1 && !lacks_bulk_delete_)
      return delete_in_bulk(take_last(keys_, bulk_keys_max));
    auto group = take_last(singles_.empty() ? keys_ : singles_, single_deletes_max);
    in_flight_ = group.size();
    for (const auto& key : group)
      delete_single(key);
  }

private:
  void delete_in_bulk(std::vector<std::string> keys) {
    const auto& location = client_.location();
    singles_ = std::move(keys);
    // Valid keys need no escaping.
    std::string xml = R"(<Delete xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Quiet>true</Quiet>)";
    for (const auto& key : singles_)
      xml.append("<Object><Key>").append(location.url.prefix).append(key).append("</Key></Object>");
    client_.send({.label = "remove " + std::to_string(singles_.size()) + " objects from " + location.name_of(""),
                  .permission = "s3:DeleteObject",
                  .head = {"POST", location.path_of(""), {{"delete", ""}}, {{"content-type", "application/xml"}}},
                  .body = {bytes::copy_of(xml + "</Delete>")},
                  .read = [this](const http_outcome& response) { return keep_failed(response.body.view()); }},
                 [self = shared_from_this()](result<void> outcome) {
                   if (!outcome && outcome.error() == errc::invalid_request)
                     self->lacks_bulk_delete_ = true;
                   else if (outcome || outcome.error() != errc::not_found)
                     self->outcome_ = std::move(outcome);
                   self->next_step();
                 });
  }

  /// A single delete then retries the key, or explains its failure.
  result<void> keep_failed(std::string_view xml) {
    auto failed = parse_delete_failures(xml);
    if (!failed)
      return fail(std::move(failed));
    auto kept = singles_;
    std::erase_if(kept, [&](const std::string& key) {
      return std::ranges::find(*failed, client_.location().url.prefix + key) == failed->end();
    });
    // If a failure names no key of the request, any of them may remain.
    if (kept.size() >= failed->size())
      singles_ = std::move(kept);
    return {};
  }

  void delete_single(const std::string& key) {
    client_.send({.label = "remove " + client_.location().name_of(key),
                  .permission = "s3:DeleteObject",
                  .head = {"DELETE", client_.location().path_of(key)},
                  .read = [](const http_outcome& response) { return check_empty(response.body.view()); }},
                 [self = shared_from_this()](result<void> outcome) {
                   std::unique_lock lock{self->mutex_};
                   if (!outcome && outcome.error() != errc::not_found)
                     self->outcome_ = std::move(outcome);
                   if (--self->in_flight_ > 0)
                     return;
                   lock.unlock();
                   self->next_step();
                 });
  }

  s3_client& client_;
  std::atomic<bool>& lacks_bulk_delete_;
  std::vector<std::string> keys_;    ///< not tried yet
  std::vector<std::string> singles_; ///< in a bulk delete, or left by one
  completion<void> done_;
  std::mutex mutex_; ///< between the single deletes of a step
  std::size_t in_flight_ = 0;
  result<void> outcome_;
};

} // namespace

void remove_from_bucket(s3_client& client, std::atomic<bool>& lacks_bulk_delete, std::vector<std::string> keys,
                        completion<void> done) {
  auto removal = std::make_shared<bucket_removal>(client, lacks_bulk_delete, std::move(keys), std::move(done));
  client.post([removal] { removal->next_step(); });
}

} // namespace troupe::objects
