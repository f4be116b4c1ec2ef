#include "runtime/worker/rescale/rescale_plan.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/worker/placement/homes.hpp"
#include "runtime/worker/rescale/row_owner.hpp"
#include "runtime/worker/state/sized_text.hpp"
#include "runtime/worker/state/state_version.hpp"
#include "runtime/worker/time/time_rows.hpp"
#include "runtime/worker/time/window_table.hpp"

namespace troupe::worker {

namespace {

constexpr std::size_t listed_split_keys_max = 20;
constexpr std::size_t listed_state_max_bytes = 200;

class rescale_planner {
public:
  rescale_planner(const std::vector<changelog_rows>& state, const rescale_choices& choices)
      : state_(state), choices_(choices) {}

  result<rescale_plan> run() {
    for (std::int32_t instance = 0; instance < std::ssize(state_); ++instance)
      for (const auto& row : rows_of(instance))
        place(instance, row);
    for (const auto& [row_key, stray] : strays_)
      move(row_key, stray);
    if (!undecided_stores_.empty())
      return fail(errc::invalid_argument,
                  "it is not known whether these stores have the keys of the records: "
                      + printable(strings::join(undecided_stores_, ", "))
                      + "; name each with --move if its entries follow their keys, or else with --leave");
    if (!split_keys_.empty())
      return fail(errc::invalid_argument, describe_split_keys());
    return spread_common_rows().transform([this] { return std::move(plan_); });
  }

private:
  struct stray_row {
    std::string_view owner;
    std::vector<std::int32_t> holders;
  };

  const changelog_rows& rows_of(std::int32_t instance) const {
    static const changelog_rows none;
    return instance < std::ssize(state_) ? state_[static_cast<std::size_t>(instance)] : none;
  }

  /// The key that a row moves with; nothing if it belongs to its instance.
  std::optional<std::string_view> owner_of(const row_owner& row) {
    if (!row.named_store)
      return row.key;
    const std::string store{*row.named_store};
    if (choices_.moved_stores.contains(store))
      return row.key;
    if (!choices_.left_stores.contains(store))
      undecided_stores_.insert(store);
    return std::nullopt;
  }

  void place(std::int32_t instance, const changelog_rows::value_type& row) {
    const std::string_view row_key = row.first;
    const auto table = row_key.substr(0, row_key.find(state_name_separator));
    if (table == idle_table || table == grace_table || table == homes_table) {
      auto& common = common_rows_[row.first];
      common = std::max(common, row.second);
    }
    const auto owner = owner_of(owner_of_row(row_key));
    if (owner && home_of(*owner, choices_.instances) != instance) {
      auto& stray = strays_[row_key];
      stray.owner = *owner;
      stray.holders.push_back(instance);
    }
  }

  void move(std::string_view row_key, const stray_row& stray) {
    const std::string key{row_key};
    const auto home = home_of(stray.owner, choices_.instances);
    auto holders = stray.holders;
    if (rows_of(home).contains(key))
      holders.push_back(home);
    auto source = holders.front();
    if (holders.size() > 1) {
      const auto kept = choices_.kept.find(std::string{stray.owner});
      if (kept == choices_.kept.end() || std::ranges::count(holders, kept->second) == 0)
        return note_split(stray.owner, key, holders);
      source = kept->second;
      plan_.discarded_rows += holders.size() - 1;
    }
    for (const auto holder : stray.holders)
      plan_.writes.push_back({holder, key});
    if (source == home)
      return;
    plan_.writes.push_back({home, key, rows_of(source).at(key)});
    ++plan_.moved_rows;
  }

  void note_split(std::string_view owner, const std::string& row_key, std::vector<std::int32_t> holders) {
    auto& text = split_keys_[owner];
    if (!text.empty() && row_key.starts_with(reserved_table_prefix))
      return;
    std::ranges::sort(holders);
    text = " in " + printable(row_key.substr(0, row_key.find(state_name_separator))) + ": "
           + strings::join(holders, ", ", [&](std::int32_t holder) {
               const auto shown = "'" + printable(rows_of(holder).at(row_key).substr(0, listed_state_max_bytes)) + "'";
               return "instance " + std::to_string(holder) + " has "
                      + (row_key.starts_with(reserved_table_prefix) ? "an entry" : shown);
             });
  }

  std::string describe_split_keys() const {
    auto text = std::to_string(split_keys_.size()) + (split_keys_.size() == 1 ? " key has" : " keys have")
                + " a state in several instances; choose one for each with --keep KEY=INSTANCE";
    std::size_t listed = 0;
    for (auto one = split_keys_.begin(); one != split_keys_.end() && listed < listed_split_keys_max; ++one, ++listed)
      text += ". '" + printable(one->first) + "'" + one->second;
    return text;
  }

  std::int32_t former_instances() const {
    if (const auto stored = common_rows_.find(changelog_key(homes_table, homes_count_key));
        stored != common_rows_.end())
      return std::clamp(strings::to_number<std::int32_t>(stored->second).value_or(1), 1, choices_.instances);
    return choices_.former_instances > 1 ? choices_.former_instances : static_cast<std::int32_t>(state_.size());
  }

  /// All instances continue at the lowest watermark and share it, so no window closes on unread input. The floors keep
  /// the closed windows of the other keys from opening again.
  void share_watermarks() {
    // This also applies before there is a watermark, because the backlog may hold the first window or timer.
    common_rows_[changelog_key(homes_table, homes_forwarded_key)] = "";
    const auto row = changelog_key(watermark_table, {});
    if (std::ranges::none_of(state_, [&](const auto& rows) { return rows.contains(row); }))
      return;
    std::set<std::int64_t> distinct;
    std::string floors;
    for (std::int32_t instance = 0; instance < former_instances(); ++instance) {
      const auto time_ms = rows_of(instance).contains(row) ? read_time(rows_of(instance).at(row)) : 0;
      distinct.insert(time_ms);
      append_time(floors, time_ms);
    }
    append_time(common_rows_[row], *distinct.begin());
    if (distinct.size() > 1)
      common_rows_[changelog_key(homes_table, homes_floors_key)] += sized(floors);
  }

  /// Every instance gets the version of the rows that it receives.
  result<void> spread_common_rows() {
    const auto version_row = changelog_key(version_table, version_key);
    std::set<std::string> versions;
    for (const auto& rows : state_)
      if (const auto found = rows.find(version_row); found != rows.end() || !rows.empty())
        versions.insert(found == rows.end() ? "1" : found->second);
    if (versions.size() > 1)
      return fail(errc::invalid_argument, "its instances have state of the versions "
                                              + printable(strings::join(versions, " and "))
                                              + ": let all of them migrate first");
    if (!versions.empty() && *versions.begin() != "1")
      common_rows_[version_row] = *versions.begin();
    share_watermarks();
    if (choices_.assigns_homes)
      common_rows_[changelog_key(homes_table, homes_assigned_key)] = "";
    common_rows_[changelog_key(homes_table, homes_count_key)] = std::to_string(choices_.instances);
    for (std::int32_t instance = 0; instance < choices_.instances; ++instance)
      for (const auto& [key, value] : common_rows_)
        if (const auto found = rows_of(instance).find(key); found == rows_of(instance).end() || found->second != value)
          plan_.writes.push_back({instance, key, value});
    return {};
  }

  static std::string changelog_key(std::string_view table, std::string_view key) {
    return std::string{table}.append(1, state_name_separator).append(key);
  }

  const std::vector<changelog_rows>& state_;
  const rescale_choices& choices_;
  rescale_plan plan_;
  std::map<std::string_view, stray_row> strays_;
  std::map<std::string, std::string> common_rows_;
  std::map<std::string_view, std::string> split_keys_;
  std::set<std::string> undecided_stores_;
};

} // namespace

result<rescale_plan> plan_rescale(const std::vector<changelog_rows>& state, const rescale_choices& choices) {
  return rescale_planner{state, choices}.run();
}

} // namespace troupe::worker
