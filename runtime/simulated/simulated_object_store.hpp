// An in-memory object store on virtual time, with seeded faults. Single-threaded.
#pragma once

#include "runtime/base/random.hpp"
#include "runtime/object_store/object_store.hpp"

#include <map>
#include <memory>

namespace troupe::objects {

/// Read when a request starts. A rate `*_one_in` of 0 means never, and 1 always.
struct store_faults {
  std::int64_t latency_min_ms = 1;
  std::int64_t latency_max_ms = 1;
  std::int64_t timeout_ms = 30'000;
  bool is_down = false;              ///< every request fails after its latency, without effect
  std::uint64_t failure_one_in = 0;  ///< the same for one request
  std::uint64_t late_put_one_in = 0; ///< the put fails, and takes effect up to late_put_max_ms afterwards
  std::int64_t late_put_max_ms = 60'000;
  std::uint64_t unanswered_put_one_in = 0; ///< the put takes effect, and fails with errc::timed_out at timeout_ms
  std::uint64_t partial_remove_one_in = 0; ///< each key is removed or not, and the request fails
  bool refuses_copies = false;
};

/// Requests count when they start, and bytes when they take effect.
struct store_counters {
  std::uint64_t puts = 0;
  std::uint64_t gets = 0;
  std::uint64_t lists = 0;
  std::uint64_t removes = 0;
  std::uint64_t injected_faults = 0;
  std::uint64_t put_bytes = 0;
  std::uint64_t get_bytes = 0;
  std::uint64_t copies = 0;
};

/// What the nodes of a simulation share. It must exist whenever a handle is called or a deferred function runs.
class simulated_bucket {
public:
  /// Must run the function after the delay, and never from inside the call.
  using defer_function = std::function<void(std::int64_t delay_ms, std::function<void()>)>;

  simulated_bucket(std::uint64_t seed, defer_function defer) : random_(seed), defer_(std::move(defer)) {}
  simulated_bucket(const simulated_bucket&) = delete;
  simulated_bucket& operator=(const simulated_bucket&) = delete;

  store_faults faults;
  /// Called just before the change. A remove of a missing key is not reported.
  std::function<void(const std::string& key, const bytes& content)> before_put;
  std::function<void(const std::string& key)> before_remove;
  /// Called for each read that finds its range.
  std::function<void(const std::string& key, byte_range range)> on_read;

  const std::map<std::string, bytes>& objects() const { return objects_; }
  const store_counters& counters() const { return counters_; }

  /// At once and without faults.
  void store(const std::string& key, const bytes& content);
  void erase(const std::string& key);

  /// Damage, which the observers do not see. The object, and the position in it, must exist.
  void flip_byte(const std::string& key, std::uint64_t position);
  void drop(const std::string& key);

private:
  friend class simulated_object_store;

  std::int64_t draw_ms(std::int64_t min_ms, std::int64_t max_ms);
  bool draw_fault(std::uint64_t one_in);
  result<bytes> read(const std::string& key, std::optional<byte_range> range);
  std::vector<listed_object> below(const std::string& folder) const;

  random_source random_;
  defer_function defer_;
  std::map<std::string, bytes> objects_;
  store_counters counters_;
};

/// One node's handle. Destroying it drops its completions, but its puts and removes in flight still take effect.
/// A request takes effect at a random moment within its latency.
class simulated_object_store final : public object_store {
public:
  explicit simulated_object_store(simulated_bucket& bucket) : bucket_(bucket) {}

  /// Like store_faults::is_down, for this handle only.
  bool is_disconnected = false;
  bool refuses_puts = false;

  void put(std::string key, std::vector<bytes> content, completion<void> done) override;
  /// Has the faults of a put.
  void copy_object(std::string source, std::string key, completion<void> done) override;
  void get(std::string key, std::optional<byte_range> range, completion<bytes> done) override;
  void list(std::string folder, completion<std::vector<listed_object>> done) override;
  void list_folders(std::string folder, completion<std::vector<std::string>> done) override;
  void remove(std::vector<std::string> keys, completion<void> done) override;

private:
  struct timing {
    std::int64_t effect_ms = 0;
    std::int64_t response_ms = 0; ///< not before effect_ms
  };

  timing draw_timing();
  /// The error of a request that is invalid or hits a fault.
  result<void> admit(result<void> valid, const std::string& request);
  /// Runs `store` with the faults of a put.
  void write(result<void> admitted, const std::string& request, std::function<result<void>()> store, timing when,
             completion<void> done);
  template <class T>
  void schedule(timing when, result<void> admitted, std::function<result<T>()> effect, completion<T> done);

  simulated_bucket& bucket_;
  /// Owns the outstanding completions. Deferred functions refer to them weakly.
  std::shared_ptr<std::map<std::uint64_t, std::function<void()>>> responses_ =
      std::make_shared<std::map<std::uint64_t, std::function<void()>>>();
  std::uint64_t requests_ = 0;
};

} // namespace troupe::objects
