// The key-value stores of one instance: named tables with one undo log, one list of changes and one size limit.
//
//     changelog key = table name '/' key        changelog value = the value, or null for a deletion
//
// A table is a hash map. It gets an ordered index when it is first scanned, so other tables do not pay for one.
// With a backend, the map holds only what has changed since the last persist(), and what was read recently.
#pragma once

#include "runtime/worker/state/backed_rows.hpp"
#include <troupe/error.hpp>

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

namespace troupe::worker {

/// Of a changelog record's key and value, which must fit the default max.message.bytes.
constexpr std::size_t state_entry_max_bytes = 1'000'000;
/// What an entry counts against the limit besides its key and value.
constexpr std::size_t state_entry_overhead_bytes = 112;
/// Of the entries in memory, with a backend: above the first they are dropped, and the second asks for a commit.
constexpr std::size_t state_cache_bytes = 4 << 20;
constexpr std::size_t state_cache_max_bytes = 8 << 20;
constexpr char state_name_separator = '/';
/// Starts the names of the tables that hold timers, windows and expiry times (time_rows.hpp).
constexpr std::string_view reserved_table_prefix = "__troupe.";
/// Precedes a table's name in the name of the table that holds the expiry times of its keys.
constexpr std::string_view expiry_table_prefix = "__troupe.expiry.";

// These tables have limits of their own, and do not count against that of the store.
constexpr std::string_view request_table = "__troupe.request";
constexpr std::string_view reply_table = "__troupe.reply";
constexpr std::string_view call_table = "__troupe.call";
constexpr std::string_view result_table = "__troupe.result";
constexpr std::string_view call_retry_table = "__troupe.call-retry";
inline bool is_table_of_calls(std::string_view name) { return name == call_table || name == call_retry_table; }

/// An exception during a call of the handler that is not the fault of its record.
struct instance_fault {
  std::string error;
  std::string context{}; ///< precedes `error` in the status
  bool is_store_full = false;
  std::string summary{}; ///< both texts without that of records; empty: there is none but the general one
};

class state_store;

/// Valid until the next call to its table.
struct state_row {
  std::string_view key;
  std::string_view value;
};

class state_table {
public:
  state_table(state_store& store, std::string name);

  /// Valid until the key changes or the call ends; null if there is no such key.
  const std::string* find(std::string_view key) const;
  /// A null value deletes the key. Errors, which change nothing: too_large (the entry), no_space (the store).
  result<void> set(std::string_view key, std::optional<std::string_view> value);
  /// As set(), without copying the value.
  result<void> move_in(std::string_view key, std::optional<std::string> value);
  void erase(std::string_view key) { (void)set(key, std::nullopt); } // a deletion cannot fail
  /// As set(), and replaces the key's expiry time, which set() keeps.
  result<void> put(std::string_view key, std::optional<std::string_view> value,
                   std::optional<std::int64_t> expires_at_ms = std::nullopt);
  std::vector<std::string> sorted_keys() const;
  /// The first row at or after `from`, or the first of all.
  std::optional<state_row> first_from(key_order order, std::optional<std::string_view> from);
  std::optional<state_row> first_after(key_order order, std::string_view key);
  /// Of a table whose values start with a time: the row with the lowest one, and of those the lowest key.
  std::optional<state_row> earliest();
  /// Likewise, among the rows whose keys start with sized(owner). It includes those that are set aside.
  std::optional<state_row> earliest_of(std::string_view owner);
  /// Leaves the row out of earliest() until put_back(), or until it is changed or read from the backend again.
  void set_aside(std::string_view key);
  void put_back(std::string_view key);
  std::size_t size() const noexcept { return totals_.entries; }
  std::size_t size_bytes() const noexcept { return totals_.size_bytes; }
  const std::string& name() const noexcept { return name_; }
  state_store& store() const noexcept { return *store_; }

private:
  friend class state_store;

  struct cell {
    std::optional<std::string> value{}; ///< a deleted key keeps its cell until the deletion is taken
    bool is_changed = false;
    bool is_dirty = false;  ///< it may differ from the backend
    bool is_backed = false; ///< the backend has the key
  };
  struct key_hash : std::hash<std::string_view> {
    using is_transparent = void;
  };
  using entry = std::pair<const std::string, cell>;

  struct by_key {
    using is_transparent = void;
    static std::string_view key_of(const entry* one) { return one->first; }
    static std::string_view key_of(std::string_view key) { return key; }
    bool operator()(const auto& a, const auto& b) const { return is_before(order, key_of(a), key_of(b)); }

    key_order order;
  };
  using timed_entry = std::pair<std::int64_t, const entry*>;
  struct by_time {
    bool operator()(const timed_entry& a, const timed_entry& b) const {
      return a.first != b.first ? a.first < b.first : a.second->first < b.second->first;
    }
  };
  /// The owner's name, the time and the key.
  using owned_entry = std::tuple<std::string_view, std::int64_t, std::string_view>;
  using key_index = std::set<const entry*, by_key>;

  /// The key's cell, which is read from the backend if needed. Null only without one.
  entry* load(std::string_view key) const;
  /// The cells that have a value, by key.
  std::vector<const entry*> sorted_entries() const;
  std::optional<state_row> seek(key_order order, std::optional<std::string_view> from, bool is_inclusive) const;
  void load_earliest();
  void drop_cache();
  void update_indexes(const entry& at, const std::optional<std::string>& value) const;
  /// Returns the previous value.
  std::optional<std::string> replace(entry& at, std::optional<std::string> value);

  state_store* store_;
  std::string name_;
  table_totals totals_;
  // Reads fill these. The indexes hold only the cells that have a value.
  mutable std::unordered_map<std::string, cell, key_hash, std::equal_to<>> cells_;
  mutable std::optional<key_index> keys_;
  mutable std::optional<std::set<timed_entry, by_time>> times_;
  mutable std::optional<std::set<owned_entry>> owned_;
  std::set<std::string, std::less<>> loaded_owners_; ///< all their rows are in `cells_`
  std::unique_ptr<backed_rows> backed_;
  /// The backend's rows with a lower time and key are in `cells_`, or all of them are.
  backed_rows::timed_key loaded_until_{INT64_MIN, {}};
  bool has_all_times_ = false;
  state_table* expiry_ = nullptr; ///< null until a key has had an expiry time
};

class state_store {
public:
  using change_visitor = std::function<void(std::string_view key, std::optional<std::string_view> value)>;

  explicit state_store(std::size_t max_bytes) : max_bytes_(max_bytes) {}
  state_store(const state_store&) = delete;
  state_store& operator=(const state_store&) = delete;

  /// Only on an empty store, which then has the backend's contents.
  void attach(std::shared_ptr<state_backend> backend);
  /// Only on an empty store. It takes all that `other` has, except its limit.
  void adopt(state_store& other);

  state_table& table(std::string_view name);
  std::size_t size_bytes() const noexcept { return size_bytes_; }
  /// Of the tables that have entries and are not reserved.
  std::vector<std::string> table_names() const;
  /// Whether it was used or restored, even if it is empty now.
  bool has_table(std::string_view name) const { return tables_.contains(name); }
  /// In the order in which they were first used or restored.
  const std::vector<state_table*>& reserved_tables() const noexcept { return reserved_; }

  /// Keeps the changes since the last accept() or roll_back().
  void accept() {
    undo_.clear();
    fault_.reset();
    if (cached_bytes_ > state_cache_bytes && dirty_.empty())
      drop_cache();
  }
  void roll_back();
  /// Runs `change`, which returns a result, and undoes it if that is an error.
  template <class Change>
  auto atomically(const Change& change) {
    const auto before = undo_.size();
    auto outcome = change();
    if (!outcome)
      undo_to(before);
    return outcome;
  }
  /// Kept until the call ends, because a handler may wrap the exception, and CAF turns it into an error.
  void note_fault(instance_fault fault) { fault_ = std::move(fault); }
  const std::optional<instance_fault>& fault() const noexcept { return fault_; }

  bool has_changes() const noexcept { return !changed_.empty(); }
  /// Accepts, and visits one changelog record for each key that changed since the last call.
  void take_changes(const change_visitor& visit);
  /// Applies a changelog record, regardless of the limit: committed state must always load. Error: malformed.
  result<void> restore(std::string_view key, std::optional<std::string_view> value);

  /// Null in memory.
  state_backend* backend() const noexcept { return backend_.get(); }
  /// Writes all changes to the backend, if there is one, together with `more`. They must be committed.
  void persist(backed_rows::changes more);
  /// Only a commit lets it drop entries from memory.
  bool needs_commit() const noexcept { return cached_bytes_ > state_cache_max_bytes && !dirty_.empty(); }

private:
  friend class state_table;

  struct location {
    state_table* table;
    state_table::entry* entry;
  };

  bool has_room(const state_table& in, std::size_t more_bytes) const;
  void undo_to(std::size_t size);
  void drop_cache();

  std::size_t max_bytes_;
  std::size_t size_bytes_ = 0;
  std::shared_ptr<state_backend> backend_;
  std::size_t cached_bytes_ = 0;
  std::vector<location> dirty_;
  std::map<std::string, state_table, std::less<>> tables_;
  std::vector<state_table*> reserved_;
  std::vector<location> changed_;
  std::vector<std::pair<location, std::optional<std::string>>> undo_;
  std::optional<instance_fault> fault_;
};

} // namespace troupe::worker
