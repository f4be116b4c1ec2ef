#include "runtime/object_store/object_directory.hpp"

#include "runtime/base/clock.hpp"
#include "runtime/base/closed_directory.hpp"
#include "runtime/object_store/object_store_checks.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/storage/fs/posix_file_system.hpp"

#include <filesystem>
#include <set>

#include <unistd.h>

namespace troupe::objects {

namespace {

namespace fs = std::filesystem;
using storage::posix_file_system;

/// Not a valid key, so listings skip it.
constexpr const char* uploads_folder = "~uploads";
constexpr std::int64_t upload_stale_ms = 3'600'000;
/// A concurrent remove may prune a new folder before the object is in it.
constexpr int publish_attempts_max = 100;

bool is_absent(std::error_code code) {
  return code == std::errc::no_such_file_or_directory || code == std::errc::not_a_directory;
}

std::unexpected<error> file_failure(std::error_code code, const std::string& operation, const std::string& path) {
  return fail(storage::posix_error_code(code.value()), operation + ' ' + path + ": " + code.message());
}

/// "a/b" for "a/b/c", and "" for "a".
std::string folder_above(const std::string& key) { return fs::path{key}.parent_path(); }

/// A folder that has been pruned meanwhile needs no sync.
result<void> sync_folder(const std::string& path) {
  auto synced = posix_file_system().sync_directory(path);
  return !synced && synced.error() == errc::not_found ? result<void>{} : synced;
}

/// Never creates `root`, whose file system may have been unmounted a moment ago.
std::error_code create_folders(fs::path root, const fs::path& folder) {
  std::error_code code;
  for (auto name = folder.begin(); name != folder.end() && !code; ++name)
    create_closed_directory(root /= *name, code);
  return code;
}

result<void> write_upload(const std::string& path, const std::vector<bytes>& content) {
  auto file = posix_file_system().open(path, {.create = true, .write = true});
  if (!file)
    return fail(std::move(file));
  std::uint64_t position = 0;
  for (const auto& part : content) {
    if (auto written = (*file)->write_at(position, part.view()); !written)
      return written;
    position += part.size();
  }
  return (*file)->sync();
}

void remove_stale_uploads(const std::string& uploads, std::int64_t now_ms) {
  auto& disk = posix_file_system();
  for (const auto& name : disk.list(uploads).value_or(std::vector<std::string>{}))
    if (auto path = fs::path{uploads} / name; disk.modified_at(path).value() < now_ms - upload_stale_ms)
      static_cast<void>(disk.remove(path));
}

} // namespace

result<void> object_directory::check_parent() const {
  std::error_code code;
  if (auto root = fs::status(root_, code); fs::exists(root) && !fs::is_directory(root))
    return fail(errc::invalid_config, root_ + " is not a directory: correct object_store");
  if (auto uploads = path_of(uploads_folder); was_used_ && !fs::exists(uploads, code) && (!code || is_absent(code)))
    return fail(errc::invalid_config, root_ + " has lost the content that this node wrote to it: mount its file system"
                                          + ", or create the directory " + uploads + " to use it as it is");
  auto parent = folder_above(root_);
  if (fs::is_directory(parent, code))
    return {};
  return fail(errc::invalid_config, "cannot use " + parent + ", the parent of the object store's directory: "
                                        + (code ? code.message() : "Not a directory")
                                        + ". Create or mount it, or correct object_store");
}

result<void> object_directory::prepare_uploads() {
  if (auto usable = check_parent(); !usable)
    return usable;
  auto uploads = path_of(uploads_folder);
  for (const auto& path : {root_, uploads}) {
    std::error_code code;
    auto is_new = !was_used_ && create_closed_directory(path, code);
    if (code == std::errc::permission_denied || code == std::errc::read_only_file_system)
      return fail(errc::permission_denied, "cannot write to " + folder_above(path) + ": " + code.message()
                                               + ". Make it writable for this user, or correct object_store");
    if (code)
      return file_failure(code, "create", path);
    if (auto synced = is_new ? sync_folder(folder_above(path)) : result<void>{}; !synced)
      return synced;
  }
  was_used_ = true;
  if (auto now_ms = system_clock{}.wall().value(); now_ms >= next_cleanup_ms_) {
    next_cleanup_ms_ = now_ms + upload_stale_ms;
    remove_stale_uploads(uploads, now_ms);
  }
  return {};
}

result<void> object_directory::publish(const std::string& key,
                                       const std::function<void(std::error_code&)>& create) const {
  std::error_code code;
  create(code);
  for (int attempt = 0; code == std::errc::no_such_file_or_directory && attempt < publish_attempts_max; ++attempt) {
    if (auto usable = check_parent(); !usable)
      return usable;
    code = create_folders(root_, folder_above(key));
    if (!code || code == std::errc::file_exists)
      create(code);
  }
  if (code)
    return file_failure(code, "create", path_of(key));
  // Every level, because another writer may have created a folder and not synced it yet.
  for (auto folder = key; !folder.empty();) {
    folder = folder_above(folder);
    if (auto synced = sync_folder(path_of(folder)); !synced)
      return synced;
  }
  return {};
}

result<void> object_directory::put(const std::string& key, const std::vector<bytes>& content) {
  auto upload = path_of(uploads_folder) + '/' + security::random_text(24);
  auto rename = [&](std::error_code& code) { fs::rename(upload, path_of(key), code); };
  auto stored = check_key(key)
                    .and_then([&] { return prepare_uploads(); })
                    .and_then([&] { return write_upload(upload, content); })
                    .and_then([&] { return publish(key, rename); });
  if (!stored)
    static_cast<void>(posix_file_system().remove(upload));
  return stored;
}

// The link needs no name in the uploads folder: it appears whole, and there its old time would make it look stale.
result<void> object_directory::copy(const std::string& source, const std::string& key) {
  if (auto usable = check_keys({source, key}).and_then([&] { return prepare_uploads(); }); !usable)
    return usable;
  auto link = [&](std::error_code& code) { fs::create_hard_link(path_of(source), path_of(key), code); };
  std::error_code code;
  if (!fs::is_regular_file(path_of(source), code) && (!code || is_absent(code)))
    return fail(errc::not_found, path_of(source) + ": the object does not exist");
  auto linked = publish(key, link);
  // File systems without hard links, and those that protect the files of other users, refuse in many ways.
  if (!linked && linked.error() != errc::no_space && linked.error() != errc::invalid_config)
    linked.error().code = errc::invalid_request;
  return linked;
}

result<bytes> object_directory::get(const std::string& key, std::optional<byte_range> range) const {
  if (auto valid = check_key(key); !valid)
    return fail(std::move(valid));
  auto path = path_of(key);
  if (std::error_code code; !fs::is_regular_file(path, code) && (!code || is_absent(code))) {
    auto usable = check_parent();
    return usable ? fail(errc::not_found, path + ": the object does not exist") : fail(std::move(usable));
  }
  auto file = posix_file_system().open(path, {});
  auto size = file.and_then([](const auto& opened) { return opened->size(); });
  if (!size)
    return fail(std::move(size));
  auto wanted = range.value_or(byte_range{0, *size});
  if (auto within = check_range(path, wanted, *size); !within)
    return fail(std::move(within));
  auto content = bytes::allocate(wanted.size_bytes);
  return (*file)
      ->read_at(wanted.position, content.mutable_data(), content.size())
      .and_then([&](std::size_t read) { return check_range(path, wanted, wanted.position + read); })
      .transform([&] { return content; });
}

result<object_directory::folder_content> object_directory::read_folder(const std::string& folder, const progress& step,
                                                                       const key_filter& matches) const {
  folder_content content;
  std::error_code code;
  for (fs::directory_iterator entry{path_of(folder), code}; !code && entry != end(entry); entry.increment(code)) {
    step();
    std::string name = entry->path().filename();
    // ext4 puts lost+found, which only root can read, into a mount point. It is no valid key either.
    if (!is_valid_key(folder + name))
      continue;
    std::error_code entry_code;
    if (entry->is_directory(entry_code))
      content.folders.push_back(name);
    else if (matches && !matches(folder + name))
      continue;
    else if (auto size = entry->file_size(entry_code); !entry_code)
      content.objects.push_back({folder + name, size});
    else if (!is_absent(entry_code))
      return file_failure(entry_code, "stat", entry->path());
  }
  if (code && !is_absent(code))
    return file_failure(code, "list", path_of(folder));
  return content;
}

result<void> object_directory::collect(const std::string& folder, std::size_t enough, std::vector<listed_object>& found,
                                       const progress& step, const key_filter& matches) const {
  auto content = read_folder(folder, step, matches);
  if (!content)
    return fail(std::move(content));
  std::ranges::move(content->objects, std::back_inserter(found));
  for (const auto& name : content->folders) {
    if (found.size() >= enough)
      break;
    if (auto below = collect(folder + name + '/', enough, found, step, matches); !below)
      return below;
  }
  return {};
}

result<std::vector<listed_object>> object_directory::list(const std::string& folder, const progress& step,
                                                          const key_filter& matches) const {
  std::vector<listed_object> found;
  auto listed = check_folder(folder).and_then([&] { return check_parent(); }).and_then([&] {
    return collect(folder, found.max_size(), found, step, matches);
  });
  if (!listed)
    return fail(std::move(listed));
  std::ranges::sort(found);
  return found;
}

result<std::vector<std::string>> object_directory::list_folders(const std::string& folder, const progress& step) const {
  auto content =
      check_folder(folder).and_then([&] { return check_parent(); }).and_then([&] { return read_folder(folder, step); });
  if (!content)
    return fail(std::move(content));
  std::vector<std::string> names;
  for (const auto& name : content->folders) {
    std::vector<listed_object> found;
    if (auto listed = collect(folder + name + '/', 1, found, step); !listed)
      return fail(std::move(listed));
    if (!found.empty())
      names.push_back(name);
  }
  std::ranges::sort(names);
  return names;
}

result<void> object_directory::remove(const std::vector<std::string>& keys, const progress& step) const {
  if (auto usable = check_keys(keys).and_then([&] { return check_parent(); }); !usable)
    return usable;
  std::set<std::string> changed;
  for (const auto& key : keys) {
    step();
    if (::unlink(path_of(key).c_str()) != 0)
      if (std::error_code code{errno, std::generic_category()}; !is_absent(code) && code != std::errc::is_a_directory)
        return file_failure(code, "remove", path_of(key));
    auto folder = folder_above(key);
    while (!folder.empty() && ::rmdir(path_of(folder).c_str()) == 0)
      folder = folder_above(folder);
    changed.insert(folder);
  }
  for (const auto& folder : changed) {
    step();
    if (auto synced = sync_folder(path_of(folder)); !synced)
      return synced;
  }
  return {};
}

} // namespace troupe::objects
