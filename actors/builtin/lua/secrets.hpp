// troupe.check_webhook(), is_signed() and is_secret(). A script names a secret and never holds it, so it cannot leak
// one through an output, a log line or an error.
#pragma once

#include "actors/builtin/lua/sandbox.hpp"

#include <troupe/message.hpp>

#include <map>
#include <vector>

namespace troupe::builtin::lua {

struct secret_files {
  std::map<std::string, std::string, std::less<>> paths{}; ///< by name
  std::vector<std::string> directories{};                  ///< the node's file_directories
};

class secret_functions {
public:
  explicit secret_functions(secret_files files) : files_(std::move(files)) {}

  /// Adds the functions to the table on top of the stack.
  void add_to_table(lua_State* vm);
  /// Throws std::runtime_error unless each file can be read.
  void check_access() const;
  /// troupe.check_webhook() for this record.
  int check_delivery(lua_State* vm, const message& input) const;

private:
  std::string read(const std::string& name, const std::string& path) const;
  std::string secret_at(lua_State* vm, int index) const;
  int is_signed(lua_State* vm);
  int is_secret(lua_State* vm);

  secret_files files_;
};

} // namespace troupe::builtin::lua
