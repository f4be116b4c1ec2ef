#include "actors/builtin/postgres/libpq.hpp"

#include "actors/builtin/postgres/connection.hpp"

#include <dlfcn.h>

namespace troupe::builtin {

namespace {

libpq_functions load_libpq() {
  auto require = [](void* found) {
    if (!found)
      throw postgres_error{std::string{"PostgreSQL's client library is missing on this node; install Debian's libpq5: "}
                           + ::dlerror()};
    return found;
  };
  void* handle = require(::dlopen("libpq.so.5", RTLD_NOW | RTLD_LOCAL));
  libpq_functions loaded;
#define TROUPE_LIBPQ_LOAD(name)                                                                                        \
  loaded.name = reinterpret_cast<decltype(loaded.name)>(require(::dlsym(handle, "PQ" #name)));
  TROUPE_LIBPQ_FUNCTIONS(TROUPE_LIBPQ_LOAD)
#undef TROUPE_LIBPQ_LOAD
  return loaded;
}

} // namespace

const libpq_functions& libpq() {
  static const auto loaded = load_libpq();
  return loaded;
}

} // namespace troupe::builtin
