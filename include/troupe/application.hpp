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
    static_assert(detail::handler_code<T>, "a handler needs a public `void operator()(const troupe::message&, "
                                           "troupe::context&)`; see <troupe/handler.hpp>");
    return *this;
  }
  application& add(std::string name, handler_type type);
  /// One T for each key: see <troupe/entity.hpp>.
  template <class T>
  application& add_entity(std::string name) {
    static_assert(detail::entity_code<T>, "an entity needs a default constructor and a public `void operator()(const "
                                          "troupe::message&, troupe::context&)`; see <troupe/entity.hpp>");
    if constexpr (detail::entity_code<T>) {
      detail::check_signatures<T>();
      add<detail::entity_handler<T>>(std::move(name));
    }
    return *this;
  }

  /// For context::call() in every type: see <troupe/task.hpp>. Throws std::invalid_argument for a bad name or option.
  template <class Code>
  application& add_task(std::string name, Code code, const task_options& options = {}) {
    static_assert(detail::task_code<Code>, "a task is a function `Result(const Argument&, const troupe::attempt&)`");
    if constexpr (detail::task_code<Code>)
      add_defined_task(std::move(name), detail::define_task(std::function{std::move(code)}, options));
    return *this;
  }

  const std::map<std::string, handler_type, std::less<>>& types() const noexcept { return types_; }

  /// Runs the `troupe` command line and returns its exit status. Nodes started by `node` and `up` have these types
  /// besides the built-in ones.
  int run(int argc, char** argv) const;

private:
  application& add_defined_task(std::string name, detail::task_definition task);

  detail::task_table tasks_;
  std::map<std::string, handler_type, std::less<>> types_;
};

} // namespace troupe
