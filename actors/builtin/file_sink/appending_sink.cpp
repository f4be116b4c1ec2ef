#include "actors/builtin/file_sink/appending_sink.hpp"

#include "actors/worker/handler/wrong_node.hpp"

#include <format>

#include <fcntl.h>
#include <unistd.h>

namespace troupe::builtin {

namespace {

/// With exactly-once, the committed end of each file. By inode, because an instance may move to another machine and
/// back.
auto& mark_store(context& in) { return in.store<std::string, std::string>("files"); }
/// The key in that store of file_claim::owner. It is stored, so that it outlasts a rename.
const std::string owner_key = "owner";
/// By path, the node that first wrote to it.
auto& first_nodes(context& in) { return in.store<std::string, std::string>("nodes"); }
/// Has the paths that were last written with at-least-once.
auto& appended_paths(context& in) { return in.store<std::string, std::string>("appended"); }

std::optional<file_mark> stored_mark(context& in, std::uint64_t inode) {
  const auto text = mark_store(in).get(std::to_string(inode));
  return text ? std::optional{file_mark::parse(*text)} : std::nullopt;
}

/// The mark of an empty file would match any content.
void store_mark(context& in, const file_mark& mark) {
  if (mark.offset > 0 && stored_mark(in, mark.inode) != mark)
    mark_store(in).put(std::to_string(mark.inode), mark.to_string());
}

/// An empty file beside the lines. The lines themselves prove nothing, since they may be rotated away.
std::string marker_of_node(const std::string& node) { return ".troupe-" + node; }

/// False if the directory takes no new files, as when only the file itself is writable.
bool create_marker(const file_location& location, const std::string& name) {
  try {
    if (!location.open(name, O_RDONLY)) {
      const auto marker = location.open(name, O_RDONLY | O_CREAT).value();
      marker.check(::fsync(location.directory().descriptor()), "sync the directory of");
    }
    return true;
  } catch (const std::system_error&) {
    return false;
  }
}

} // namespace

appending_sink::appending_sink(const file_sink_options& options, const node_permissions& node, const context& in)
    : node_(node), path_(options.path), key_separator_(options.key_separator) {
  RE2::GlobalReplace(&path_, R"(\{partition\})", std::to_string(in.instance()));
}

void appending_sink::start(context& in) {
  try {
    if (in.has_stores())
      require_same_directory(in);
    writer_.emplace(file_location{node_.directories, path_});
    if (in.is_exactly_once())
      return claim_file(in);
    if (const auto owner = in.has_stores() ? mark_store(in).get(owner_key) : std::nullopt)
      writer_->end_claim(*owner);
    writer_->require_unclaimed();
  } catch (const retry_later&) {
    throw;
  } catch (const std::runtime_error& thrown) {
    if (!in.has_stores() || !first_nodes(in).get(path_))
      throw;
    // The path has worked before, as it does until a file system is unmounted.
    throw outage{thrown.what()};
  }
  if (!in.has_stores())
    return;
  // A later change to exactly-once must not truncate to an outdated end.
  mark_store(in).for_each([&](auto&& key, auto&&) { mark_store(in).erase(key); });
  if (!appended_paths(in).get(path_))
    appended_paths(in).put(path_, "yes");
}

void appending_sink::require_same_directory(context& in) const {
  const auto first_node = first_nodes(in).get(path_);
  if (!first_node || *first_node == node_.name) {
    if (create_marker(file_location{node_.directories, path_}, marker_of_node(node_.name)) && !first_node)
      first_nodes(in).put(path_, node_.name);
    return;
  }
  const auto marker = marker_of_node(*first_node);
  std::string obstacle;
  try {
    if (file_location{node_.directories, path_}.open(marker, O_RDONLY))
      return;
  } catch (const std::runtime_error& thrown) {
    obstacle = std::string{" ("} + thrown.what() + ')';
  }
  throw worker::wrong_node{
      "node " + node_.name + " does not see the directory in which node " + *first_node + " has written " + path_
      + obstacle + ". Start that node, or share the directory. To continue here anyway, create the empty file " + marker
      + " in it"};
}

void appending_sink::claim_file(context& in) {
  const auto is_own = appended_paths(in).get(path_).has_value();
  const auto is_repeated = mark_store(in).get(owner_key).has_value();
  if (!is_repeated)
    mark_store(in).put(owner_key, std::format("{} {} {}", in.name(), in.instance(), in.now()));
  writer_->claim({*mark_store(in).get(owner_key), [in](std::uint64_t inode) mutable { return stored_mark(in, inode); },
                  is_repeated},
                 is_own ? unknown_content::keep : unknown_content::set_aside);
  if (is_own) {
    store_mark(in, writer_->end());
    appended_paths(in).erase(path_);
  }
  report_old_file(in);
}

void appending_sink::report_old_file(context& in) {
  const auto old_name = writer_->take_old_name();
  if (!old_name)
    return;
  const auto notice =
      "started a new file " + path_ + ", because its content matched no commit; that content is now in " + *old_name;
  in.warn(notice);
  in.report_problem(notice + "; `troupe actor restart " + in.name() + "` clears this");
}

void appending_sink::add(const message& input) {
  if (key_separator_)
    writer_->add(std::string{input.key()}.append(*key_separator_).append(input.value()));
  else
    writer_->add(input.value());
}

void appending_sink::flush(context& in) {
  const auto end = writer_ ? writer_->sync() : std::nullopt;
  if (!end || !in.has_stores())
    return;
  if (in.is_exactly_once())
    store_mark(in, *end);
  report_old_file(in);
  if (std::exchange(last_inode_, end->inode) == end->inode)
    return;
  if (const auto first_node = first_nodes(in).get(path_)) // the path may now lead to another directory
    create_marker(file_location{node_.directories, path_}, marker_of_node(*first_node));
}

} // namespace troupe::builtin
