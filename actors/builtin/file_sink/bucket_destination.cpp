#include "actors/builtin/file_sink/destination.hpp"

namespace troupe::builtin {

namespace {

std::string without_last_slashes(const std::string& url) { return url.substr(0, url.find_last_not_of('/') + 1); }

class bucket_destination final : public destination {
public:
  bucket_destination(std::string url, std::shared_ptr<objects::object_store> store, context in)
      : url_(std::move(url)), store_(std::move(store)), in_(std::move(in)) {}

  const std::string& name() const override { return url_; }
  bool is_local() const override { return false; }

  std::future<result<void>> put(const std::string& key, std::string content) override {
    return request<void>([&](auto done) { store_->put(key, {bytes::copy_of(content)}, std::move(done)); });
  }

  std::optional<std::string> read(const std::string& key) override {
    const auto found = await_renewing(request<bytes>([&](auto done) { store_->get(key, {}, std::move(done)); }), in_);
    if (found)
      return std::string{found->view()};
    if (found.error() != errc::not_found)
      throw outage{found.error().detail};
    return std::nullopt;
  }

  std::optional<std::string> find(const std::string& folder, const objects::key_filter& matches) override {
    auto list = [&](auto done) { store_->list_matching(folder, matches, std::move(done)); };
    const auto found = await_renewing(request<std::vector<objects::listed_object>>(list), in_);
    if (!found)
      throw outage{found.error().detail};
    return found->empty() ? std::nullopt : std::optional{found->front().key};
  }

private:
  template <class T>
  static std::future<result<T>> request(const std::function<void(objects::completion<T>)>& start) {
    const auto promise = std::make_shared<std::promise<result<T>>>();
    auto future = promise->get_future();
    start([promise](result<T> outcome) { promise->set_value(std::move(outcome)); });
    return future;
  }

  std::string url_;
  std::shared_ptr<objects::object_store> store_;
  context in_;
};

} // namespace

result<std::shared_ptr<objects::object_store>> bucket_pool::open(const objects::store_settings& settings) {
  const std::lock_guard lock{mutex_};
  std::erase_if(by_url_, [](const auto& one) { return one.second.expired(); });
  if (auto shared = by_url_[settings.url].lock())
    return shared;
  auto opened = objects::open_store(settings);
  if (opened)
    by_url_[settings.url] = *opened;
  return opened;
}

std::unique_ptr<destination> open_bucket(const std::string& url, const node_permissions& node, bucket_pool& pool,
                                         const context& in) {
  auto settings = node.store;
  settings.url = without_last_slashes(url);
  if (!node.allows(url))
    throw needs_operator{"cannot write to " + url + ": it is outside the allowed_urls of node " + node.name};
  if (!node.store.url.empty() && (settings.url + '/').starts_with(without_last_slashes(node.store.url) + '/'))
    throw needs_operator{"cannot write to " + url + ": it lies inside the node's object_store, which holds the "
                         + "cluster's own data. Choose another bucket, or a prefix outside " + node.store.url};
  auto store = pool.open(settings);
  if (!store)
    throw needs_operator{"cannot write to " + url + ": " + store.error().detail};
  return std::make_unique<bucket_destination>(settings.url, std::move(*store), in);
}

} // namespace troupe::builtin
