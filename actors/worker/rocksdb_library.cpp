#include "actors/worker/rocksdb_library.hpp"

#include <dlfcn.h>
#include <rocksdb/version.h>

namespace troupe::worker {

result<rocksdb_library> load_rocksdb() {
  const auto version = std::to_string(ROCKSDB_MAJOR) + "." + std::to_string(ROCKSDB_MINOR);
  auto missing = [&] {
    return fail(errc::not_found, "store = \"disk\" needs RocksDB " + version + " on this node (Debian's librocksdb"
                                     + version + "): " + ::dlerror());
  };
  void* handle = ::dlopen(("librocksdb.so." + version).c_str(), RTLD_NOW | RTLD_LOCAL);
  if (!handle)
    return missing();
  rocksdb_library library;
#define TROUPE_ROCKSDB_LOAD(name)                                                                                      \
  library.name = reinterpret_cast<decltype(library.name)>(::dlsym(handle, "rocksdb_" #name));                          \
  if (!library.name)                                                                                                   \
    return missing();
  TROUPE_ROCKSDB_FUNCTIONS(TROUPE_ROCKSDB_LOAD)
#undef TROUPE_ROCKSDB_LOAD
  return library;
}

} // namespace troupe::worker
