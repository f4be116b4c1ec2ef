// Tasks and traits that depend on the options of an actor, and the version of the program that has the types.
#include <troupe/application.hpp>

namespace troupe {

application& application::set_version(std::string version) {
  constexpr std::size_t version_max_bytes = 100;
  const auto is_printable = [](char letter) { return letter >= ' ' && letter <= '~'; };
  if (version.empty() || version.size() > version_max_bytes || !std::ranges::all_of(version, is_printable))
    throw std::invalid_argument{"the version of a program must be 1 to 100 printable ASCII characters"};
  version_ = std::move(version);
  return *this;
}

handler_type handler_type::with_tasks(task_source add) const {
  auto type = *this;
  type.task_source_ = std::move(add);
  type.traits_.has_tasks = true;
  return type;
}

handler_type handler_type::with_traits(trait_source adjust) const {
  auto type = *this;
  type.trait_source_ = std::move(adjust);
  return type;
}

handler_traits handler_type::traits_for(const option_map& options) const {
  auto traits = traits_;
  if (trait_source_)
    trait_source_(traits, options);
  return traits;
}

handler_type handler_type::for_options(const option_map& options) const {
  auto type = *this;
  type.traits_ = traits_for(options);
  if (!task_source_)
    return type;
  try {
    application own;
    task_source_(own, options);
    type.tasks_ = own.add("own", handler_type{make_, false}).types().at("own").tasks_;
    type.tasks_.insert(tasks_.begin(), tasks_.end());
  } catch (...) {
    type.make_ = [thrown = std::current_exception()]() -> std::unique_ptr<detail::any_handler> {
      std::rethrow_exception(thrown);
    };
  }
  return type;
}

} // namespace troupe
