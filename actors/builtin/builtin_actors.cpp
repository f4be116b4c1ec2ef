#include "actors/builtin/builtin_actors.hpp"

#include "actors/builtin/file_tail.hpp"
#include "actors/builtin/line_writer.hpp"

#include <troupe/application.hpp>

#include <re2/re2.h>

namespace troupe {

namespace {

using namespace std::chrono_literals;
using directory_list = std::vector<std::string>;

void send_to_outputs(context& in, const outgoing_message& what) {
  for (auto& topic : in.outputs())
    in.send(topic, what);
}

/// Null if the option is not set.
std::unique_ptr<RE2> pattern_option(const context& in, const std::string& key) {
  auto text = in.option(key);
  auto pattern = text ? std::make_unique<RE2>(*text, RE2::Quiet) : nullptr;
  if (pattern && !pattern->ok())
    throw std::invalid_argument{"options." + key + " is not a valid regular expression: " + pattern->error()};
  return pattern;
}

/// Newer versions of RE2 take Abseil's string_view, to which the standard one does not convert.
bool contains_match(std::string_view text, const RE2& pattern) {
  return RE2::PartialMatch({text.data(), text.size()}, pattern);
}

class copy_actor {
public:
  static constexpr bool stateless = true;

  void start(context& in) {
    filter_ = pattern_option(in, "filter");
    key_filter_ = pattern_option(in, "key_filter");
    exclude_ = pattern_option(in, "exclude");
  }

  void operator()(const message& input, context& in) const {
    if ((!filter_ || contains_match(input.value(), *filter_))
        && (!key_filter_ || contains_match(input.key(), *key_filter_))
        && (!exclude_ || !contains_match(input.value(), *exclude_)))
      send_to_outputs(in, input.forwarded());
  }

private:
  std::unique_ptr<RE2> filter_;
  std::unique_ptr<RE2> key_filter_;
  std::unique_ptr<RE2> exclude_;
};

auto& mark_store(context& in) { return in.store<std::string, std::string>("files"); }

std::optional<builtin::file_mark> stored_mark(context& in, const std::string& key) {
  auto text = mark_store(in).get(key);
  return text ? std::optional{builtin::file_mark::parse(*text)} : std::nullopt;
}

void store_mark(context& in, const std::string& key, const builtin::file_mark& mark) {
  if (stored_mark(in, key) != mark)
    mark_store(in).put(key, mark.to_string());
}

class file_source {
public:
  explicit file_source(directory_list allowed) : allowed_(std::move(allowed)) {}

  void start(context& in) {
    builtin::file_location location{allowed_, in.option("path").value_or("")};
    name_ = location.name(); // not the path, which has many spellings; a position also has a checksum
    key_ = in.option("key").value_or(name_);
    stored_ = mark_store(in).get(name_);
    tail_.emplace(std::move(location), stored_);
    poll(in);
  }

private:
  void poll(context& in) {
    auto lines = tail_->read();
    for (auto& line : lines)
      send_to_outputs(in, {.key = key_.empty() ? std::nullopt : std::optional<std::string_view>{key_}, .value = line});
    if (auto position = tail_->position(); position != stored_)
      mark_store(in).put(name_, stored_.emplace(std::move(position)));
    in.after(lines.empty() ? 100ms : 1ms, [this](context& later) { poll(later); });
  }

  directory_list allowed_;
  std::string name_;
  std::string key_;
  std::optional<std::string> stored_;
  std::optional<builtin::file_tail> tail_;
};

class file_sink {
public:
  explicit file_sink(directory_list allowed) : allowed_(std::move(allowed)) {}

  void start(context& in) {
    auto path = in.option("path").value_or("");
    RE2::GlobalReplace(&path, R"(\{partition\})", std::to_string(in.instance()));
    key_separator_ = in.option("key_separator");
    writer_.emplace(builtin::file_location{allowed_, path});
    // By inode, because an instance may move to another machine and back.
    if (in.is_exactly_once())
      writer_->claim([&](std::uint64_t inode) { return stored_mark(in, std::to_string(inode)); });
    else if (in.has_stores()) // a later change to exactly-once must not truncate to an outdated end
      mark_store(in).for_each([&](auto&& key, auto&&) { mark_store(in).erase(key); });
  }

  void operator()(const message& input) {
    if (key_separator_)
      writer_->add(std::string{input.key()}.append(*key_separator_).append(input.value()));
    else
      writer_->add(input.value());
  }

  void flush(context& in) {
    if (auto end = writer_->sync(); end && in.is_exactly_once())
      store_mark(in, std::to_string(end->inode), *end);
  }

private:
  directory_list allowed_;
  std::optional<std::string> key_separator_;
  std::optional<builtin::line_writer> writer_;
};

struct builtin_type {
  std::string name;
  bool has_inputs;
  bool has_outputs;
  std::string_view options;
  handler_type (*make)(const directory_list& allowed);
};

template <class Actor>
handler_type file_actor(const directory_list& allowed) {
  return handler_type::from([allowed] { return Actor{allowed}; });
}

std::vector<builtin_type> builtin_types() {
  return {{"copy", true, true, "filter, key_filter, exclude",
           [](const directory_list&) { return handler_type::from([] { return copy_actor{}; }); }},
          {"file_source", false, true, "path, key", file_actor<file_source>},
          {"file_sink", true, false, "path, key_separator", file_actor<file_sink>}};
}

config::mistakes check_against(const builtin_type& type, const config::actor_entry& entry) {
  config::mistakes found;
  auto& actor = entry.definition;
  auto add = [&](const std::string& key, const std::string& hint) {
    found.push_back({entry.places.of(key), "actor '" + actor.name + "' is invalid", type.name + ' ' + hint});
  };
  if (actor.inputs.empty() == type.has_inputs)
    add("inputs", type.has_inputs ? "requires inputs" : "takes no inputs");
  if (actor.outputs.empty() == type.has_outputs)
    add("outputs", type.has_outputs ? "requires outputs" : "takes no outputs");
  if (std::ranges::find_first_of(actor.inputs, actor.outputs) != actor.inputs.end())
    add("outputs", "would read its own output forever");
  if (type.options.starts_with("path") && !actor.options.contains("path"))
    add("type", "requires options.path");
  for (auto& [key, value] : actor.options)
    if (std::ranges::count(metadata::split_list(type.options), key) == 0)
      add("options." + key, "has no option '" + key + "', only " + std::string{type.options});
    else if (RE2 pattern{value, RE2::Quiet}; type.name == "copy" && !pattern.ok())
      add("options." + key, "requires a regular expression: " + pattern.error());
  return found;
}

} // namespace

void add_builtin_actors(application& to, const config::node_options& options) {
  directory_list allowed;
  for (auto directory : metadata::split_list(options.file_directories))
    if (!directory.empty())
      allowed.emplace_back(directory);
  for (auto& type : builtin_types())
    if (!to.types().contains(type.name))
      to.add(type.name, type.make(allowed));
}

config::mistakes check_builtin_actor(const config::actor_entry& actor) {
  for (auto& type : builtin_types())
    if (type.name == actor.definition.type)
      return check_against(type, actor);
  return {};
}

} // namespace troupe
