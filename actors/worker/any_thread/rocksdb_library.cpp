#include "actors/worker/any_thread/rocksdb_library.hpp"

#include <troupe/check.hpp>

#include <dlfcn.h>
#include <rocksdb/env.h>
#include <rocksdb/version.h>

// The C interface cannot create a logger. These are its wrappers of the C++ objects, whose virtual functions need no
// linking.
struct rocksdb_env_t {
  rocksdb::Env* rep;
};
struct rocksdb_logger_t {
  std::shared_ptr<rocksdb::Logger> rep;
};

namespace troupe::worker {

result<rocksdb_library> load_rocksdb() {
  const auto version = std::to_string(ROCKSDB_MAJOR) + "." + std::to_string(ROCKSDB_MINOR);
  auto missing = [&] {
    return fail(errc::not_found, "state on disk needs RocksDB " + version + " on this node (Debian's librocksdb"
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

void silence_rocksdb(const rocksdb_library& rocks, rocksdb_env_t* memory, rocksdb_options_t* options) {
  rocksdb_logger_t logger;
  CHECK(memory->rep->NewLogger("/LOG", &logger.rep).ok(), "a file in memory can be created");
  memory->rep->DeleteFile("/LOG").PermitUncheckedError(); // it ends with the logger
  logger.rep->SetInfoLogLevel(rocksdb::NUM_INFO_LOG_LEVELS);
  rocks.options_set_info_log(options, &logger);
}

} // namespace troupe::worker
