// A program that runs actors of your own.
//
//     int main(int argc, char** argv) {
//       return troupe::application{}.add<count_orders>("count_orders").run(argc, argv);
//     }
#pragma once

#include <troupe/entity.hpp>
#include <troupe/handler.hpp>

namespace troupe {

/// The actor types of a program, by the names that `type` in an [[actor]] refers to.
class application {
public:
  /// Each handler is T{arguments...}. Throws std::invalid_argument if the name is empty or already added.
  template <detail::handler_code T, class... Arguments>
  application& add(std::string name, Arguments... arguments) {
    return add(std::move(name), handler_type::from([arguments...] { return T{arguments...}; }));
  }
  template <class T, class... Arguments>
  application& add(std::string /*name*/, Arguments... /*arguments*/) requires(!detail::handler_code<T>) {
    static_assert(false, "a handler needs a public `void operator()(const troupe::message&, "
                         "troupe::context&)`; see <troupe/handler.hpp>");
    return *this;
  }
  application& add(std::string name, handler_type type);
  /// The first parameter keeps add<T>() from choosing it.
  template <int&... None, class T>
  application& add(std::string /*name*/, T /*code*/) requires(!std::convertible_to<T, handler_type>) {
    static_assert(false, "a handler must accept `(const troupe::message&, troupe::context&)`. For a CAF actor, write "
                         "`add(name, troupe::actor_handler(f))`; see <troupe/actor_handler.hpp>");
    return *this;
  }
  /// One T for each key: see <troupe/entity.hpp>.
  template <class T>
  application& add_entity(std::string name) {
    if constexpr (detail::entity_code<T>) {
      detail::check_signatures<T>();
      add<detail::entity_handler<T>>(std::move(name));
    } else {
      static_assert(false, "an entity needs a default constructor and a public `void operator()(const "
                           "troupe::message&, troupe::context&)`; see <troupe/entity.hpp>");
    }
    return *this;
  }

  /// For context::call() in every type: see <troupe/task.hpp>. Throws std::invalid_argument for a bad name or option.
  template <class Code>
  application& add_task(std::string name, Code code, const task_options& options = {}) {
    if constexpr (detail::task_code<Code>)
      add_defined_task(std::move(name), detail::define_task(std::function{std::move(code)}, options));
    else
      static_assert(false, "a task is a function `Result(const Argument&, const troupe::attempt&)`");
    return *this;
  }

  /// The release of your program, such as "1.4.2" or a commit. `version` prints it, and `status` shows it for each
  /// node. Throws std::invalid_argument unless it is 1 to 100 printable ASCII characters.
  application& set_version(std::string version);
  /// Empty unless it was set.
  const std::string& version() const noexcept { return version_; }

  const std::map<std::string, handler_type, std::less<>>& types() const noexcept { return types_; }

  /// Runs the `troupe` command line and returns its exit status. Nodes started by `node` and `up` have these types
  /// besides the built-in ones.
  int run(int argc, char** argv) const;

private:
  application& add_defined_task(std::string name, detail::task_definition task);

  detail::task_table tasks_;
  std::map<std::string, handler_type, std::less<>> types_;
  std::string version_;
};

} // namespace troupe
