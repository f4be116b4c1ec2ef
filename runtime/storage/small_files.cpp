// Whole small files: settings, checkpoints, identities.
#include "runtime/base/limits.hpp"
#include "runtime/storage/fs/file_system.hpp"

namespace troupe::storage {

namespace {

std::string directory_of(const std::string& path) {
  auto slash = path.rfind('/');
  if (slash == std::string::npos)
    return ".";
  return slash == 0 ? "/" : path.substr(0, slash);
}

result<void> write_whole(file_system& fs, const std::string& path, std::string_view content) {
  auto made = fs.open(path, {.create = true, .write = true});
  if (!made)
    return fail(std::move(made));
  auto& to = **made;
  // What an earlier attempt left behind must not show behind a shorter content.
  if (auto cut = to.truncate(0); !cut)
    return cut;
  if (auto written = to.write_at(0, content); !written)
    return written;
  return to.sync();
}

} // namespace

result<void> write_file_atomically(file_system& fs, const std::string& path, std::string_view content) {
  auto beside = path + ".new";
  if (auto written = write_whole(fs, beside, content); !written) {
    // It may hold space that is short; whether it can be removed makes no difference to the caller.
    static_cast<void>(fs.remove(beside));
    return written;
  }
  if (auto renamed = fs.rename(beside, path); !renamed)
    return renamed;
  return fs.sync_directory(directory_of(path));
}

result<void> make_directories_of(file_system& fs, const std::string& file) {
  auto there = fs.exists(file);
  if (!there)
    return fail(std::move(there));
  auto directory = directory_of(file);
  return *there ? fs.sync_directory(directory) : fs.make_directories(directory);
}

result<std::string> read_file(file_system& fs, const std::string& path, std::size_t max_bytes) {
  auto opened = fs.open(path, {});
  if (!opened)
    return fail(std::move(opened));
  auto size = (*opened)->size();
  if (!size)
    return fail(std::move(size));
  if (*size > max_bytes)
    return fail(errc::too_large, path + " has " + std::to_string(*size) + " bytes, at most " + std::to_string(max_bytes)
                                     + " were expected");
  std::string content(static_cast<std::size_t>(*size), '\0');
  auto got = (*opened)->read_at(0, content.data(), content.size());
  if (!got)
    return fail(std::move(got));
  content.resize(*got);
  return content;
}

result<void> check_room(const file_system& fs, const std::string& directory, std::uint64_t growth_bytes,
                        std::uint64_t reserve_bytes) {
  if (reserve_bytes == 0)
    return {};
  auto free = fs.free_bytes(directory);
  if (!free || *free >= growth_bytes + reserve_bytes) // where nobody can tell, the write does
    return {};
  return fail(errc::no_space, directory + ": " + std::to_string(*free / limits::mib) + " MiB are free, and the last "
                                  + std::to_string(reserve_bytes / limits::mib)
                                  + " MiB are reserved for deleting records");
}

} // namespace troupe::storage
