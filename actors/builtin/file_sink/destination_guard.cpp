#include "actors/builtin/file_sink/destination_guard.hpp"

#include "actors/worker/handler/wrong_node.hpp"
#include "runtime/base/strings.hpp"

namespace troupe::builtin {

namespace {

/// Spark, Trino and Athena skip folders whose names begin with a dot.
constexpr auto marker_folder = ".troupe/";

} // namespace

destination_guard::destination_guard(destination& to, std::string node, context& in)
    : to_(to), node_(std::move(node)), in_(in), rows_(in.store<std::string, std::string>("destination")) {}

std::string destination_guard::file_stem() const {
  return in_.name() + '-' + std::to_string(in_.instance()) + '-' + in_.run_id();
}

std::string destination_guard::marker_key() const {
  return marker_folder + in_.run_id() + '-' + std::to_string(in_.instance());
}

bool destination_guard::is_established() const { return rows_.get("name") == to_.name(); }

bool destination_guard::establish(std::int64_t open_roll) {
  const auto is_new = !is_established();
  if (is_new) {
    reject_former_run();
    rows_.erase("last");
  }
  if (const auto marker = to_.read(marker_key())) {
    reject_rewinds(*marker, open_roll);
  } else {
    // In a bucket, which all nodes see alike, a lifecycle rule may have expired the marker.
    if (to_.is_local() && !is_new)
      reject_missing_marker();
    if (to_.is_local() && in_.instance() != 0 && !to_.find(marker_folder, [](const auto&) { return true; }))
      return false;
    if (const auto created = await_renewing(to_.put(marker_key(), ""), in_); !created)
      throw outage{created.error().detail};
  }
  if (is_new)
    rows_.put("name", to_.name());
  return true;
}

void destination_guard::reject_former_run() {
  const auto name = std::make_shared<const RE2>("utc_date=.*/" + RE2::QuoteMeta(in_.name()) + '-'
                                                + std::to_string(in_.instance()) + R"(-([0-9a-f]{16})-\d+\.jsonl\.gz)");
  const auto former = to_.find("", [name, run = in_.run_id()](const std::string& key) {
    std::string its_run;
    return RE2::FullMatch(key, *name, &its_run) && its_run != run;
  });
  if (former)
    throw needs_operator{to_.name() + " has files from before this actor was reset or created again, such as " + *former
                         + ", so their records could be there twice. Choose another destination, or move or delete "
                           "these files, unless an actor of the same name in another cluster writes them"};
}

void destination_guard::reject_rewinds(const std::string& marker, std::int64_t open_roll) {
  const auto begun = strings::to_number<std::int64_t>(strings::trim(marker));
  if (!begun)
    return;
  if (*begun > open_roll)
    throw needs_operator{to_.name() + " has files that the actor has not written yet, so its state was restored to an "
                         + "earlier position, and it would replace them. Move or delete all its files, and run "
                         + "`troupe actor reset " + in_.name() + '`'};
  const auto last = rows_.get("last");
  if (!last)
    return;
  const auto space = last->find(' ');
  const auto key = last->substr(space + 1);
  if (*begun > strings::to_number<std::int64_t>(last->substr(0, space)).value())
    return;
  // A zombie may have written an older marker, and a reader may have moved the file. Hardly both.
  if (!to_.find(key.substr(0, key.rfind('/') + 1), [key](const std::string& found) { return found == key; }))
    throw needs_operator{to_.name() + " was restored to an earlier state: it lacks files such as " + key + ". "
                         + remedy("empty the file")};
}

std::string destination_guard::remedy(const std::string& marker_step) const {
  return "To write all records again, delete the actor's files and run `troupe actor reset " + in_.name()
         + "`. To continue without the missing ones, " + marker_step + ' ' + to_.name() + '/' + marker_key();
}

void destination_guard::reject_missing_marker() const {
  throw worker::wrong_node{"node " + node_ + " does not see the earlier files in the directory " + to_.name()
                           + ". Start the node that has them, or mount the shared directory. "
                           + remedy("create the empty file")};
}

void destination_guard::reject_unshared_directory() const {
  throw worker::wrong_node{"node " + node_ + " does not see the directory " + to_.name()
                           + " as instance 0 has prepared it. Share the directory, or pin the actor with `nodes`"};
}

std::future<result<void>> destination_guard::announce(std::int64_t roll) {
  if (to_.is_local() && !to_.read(marker_key())) // its file system may have been unmounted
    reject_missing_marker();
  return to_.put(marker_key(), std::to_string(roll + 1) + '\n');
}

void destination_guard::note_written(const sealed_file& file) {
  rows_.put("last", std::to_string(file.roll) + ' ' + file.key);
}

} // namespace troupe::builtin
