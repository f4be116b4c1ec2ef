#include "cli/topology/actor_call_command.hpp"

#include "actors/application/open_windows.hpp"
#include "actors/operations/actor_traits.hpp"
#include "actors/operations/moment.hpp"
#include "cli/common/client_command.hpp"
#include "cli/common/json.hpp"
#include "runtime/base/text.hpp"

#include <troupe/actor_calls.hpp>

#include <ostream>

namespace troupe::command {

namespace {

struct actor_call_arguments {
  connection_arguments connection;
  bool is_json = false;
  std::string name;
  std::optional<std::string> key;
  std::string value;
  ask_options message;
  troupe::read_options read{.limit = 1'000};
  std::optional<std::string> from;
  std::optional<std::string> to;
  bool has_integer_keys = false;
  bool shows_windows = false;

  std::chrono::milliseconds timeout() const { return std::chrono::milliseconds{connection.timeout_ms}; }
  ask_options message_options() const {
    return {timeout(), message.idempotency_key, message.type, message.traceparent};
  }
};

void print_actor_value(const actor_call_arguments& arguments, const streams& to, std::string_view key,
                       const std::string& name, std::string_view value) {
  if (arguments.is_json) {
    auto line = json::object();
    set_bytes(line, "key", key);
    set_bytes(line, name, value);
    to.out << to_line(line);
  } else {
    to.out << (arguments.key ? "" : printable(key) + '\t') << printable(value) << '\n';
  }
}

int ask_actor(const actor_call_arguments& arguments, const streams& to, admin_client& admin) {
  auto reply =
      actor_calls{admin.access()}.ask(arguments.name, *arguments.key, arguments.value, arguments.message_options());
  if (!reply)
    return report(to, reply.error().detail);
  print_actor_value(arguments, to, *arguments.key, "reply", *reply);
  return exit_done;
}

int tell_actor(const actor_call_arguments& arguments, const streams& to, admin_client& admin) {
  auto sent =
      actor_calls{admin.access()}.tell(arguments.name, *arguments.key, arguments.value, arguments.message_options());
  if (!sent)
    return report(to, sent.error().detail);
  if (arguments.is_json)
    print_actor_value(arguments, to, *arguments.key, "value", arguments.value);
  return exit_done;
}

/// Returns how many it has printed.
result<std::size_t> print_open_windows(const actor_call_arguments& arguments, const streams& to, admin_client& admin) {
  const auto limit = arguments.read.limit;
  auto windows = application_support::read_open_windows(admin, arguments.name,
                                                        operations::read_traits(admin, arguments.name), arguments.key,
                                                        {{}, arguments.read.instance, limit + 1, arguments.timeout()});
  if (!windows)
    return fail(std::move(windows));
  if (windows->size() > limit) {
    to.err << "there are more open windows: raise --limit\n";
    windows->resize(limit);
  }
  for (const auto& window : *windows) {
    json line{{"window", window.name}, {"start", window.start_ms}, {"end", window.end_ms}};
    set_bytes(line, "key", window.key);
    set_bytes(line, "value", window.value);
    if (arguments.is_json)
      to.out << to_line(line);
    else
      to.out << printable(window.key) << '\t' << operations::utc_text(timestamp_ms{window.start_ms}) << '\t'
             << operations::utc_text(timestamp_ms{window.end_ms}) << '\t' << printable(window.value) << '\n';
  }
  return windows->size();
}

/// For an actor whose only state is its windows. Returns whether it has any.
bool print_windows_instead(const actor_call_arguments& arguments, const streams& to, admin_client& admin) {
  if (!arguments.read.store.empty() || arguments.from || arguments.to)
    return false;
  const auto stores = actor_calls{admin.access()}.stores(arguments.name, {.timeout = std::chrono::seconds{2}});
  return stores && stores->empty() && print_open_windows(arguments, to, admin).value_or(0) > 0;
}

template <class Key>
int list_actor_entries(const actor_call_arguments& arguments, const streams& to, admin_client& admin,
                       troupe::read_options options) {
  std::optional<Key> first;
  std::optional<Key> end;
  try {
    first = arguments.from ? std::optional{codec<Key>::decode(*arguments.from)} : std::nullopt;
    end = arguments.to ? std::optional{codec<Key>::decode(*arguments.to)} : std::nullopt;
  } catch (const decode_error& thrown) {
    return report_usage(to, error{errc::invalid_argument, std::string{"--from, --to: "} + thrown.what()});
  }
  const auto limit = options.limit++;
  auto entries = actor_calls{admin.access()}.scan<Key>(arguments.name, first, end, options);
  if (!entries)
    return report(to, entries.error().detail);
  for (std::size_t i = 0; i < std::min(limit, entries->size()); ++i)
    print_actor_value(arguments, to, encoded((*entries)[i].first), "value", (*entries)[i].second);
  if (entries->empty())
    print_windows_instead(arguments, to, admin);
  if (entries->empty() && !options.store.empty())
    to.err << "no entries: the store '" << printable(options.store) << "' is empty in this range, or does not exist\n";
  if (entries->size() > limit)
    to.err << "there are more entries: raise --limit, or continue with --from '"
           << printable(encoded(entries->back().first)) << "'\n";
  return exit_done;
}

int get_actor_state(const actor_call_arguments& arguments, const streams& to, admin_client& admin) {
  if (arguments.shows_windows) {
    const auto printed = print_open_windows(arguments, to, admin);
    return printed ? exit_done : report(to, printed.error().detail);
  }
  auto options = arguments.read;
  options.timeout = arguments.timeout();
  if (!arguments.key)
    return arguments.has_integer_keys ? list_actor_entries<std::int64_t>(arguments, to, admin, options)
                                      : list_actor_entries<std::string>(arguments, to, admin, options);
  auto found = actor_calls{admin.access()}.get(arguments.name, *arguments.key, options);
  if (!found)
    return report(to, found.error().detail);
  if (!*found && print_windows_instead(arguments, to, admin))
    return exit_done;
  if (!*found)
    return report(to, "actor '" + printable(arguments.name) + "' has no entry for key '" + printable(*arguments.key)
                          + "'" + (options.store.empty() ? "" : " in a store '" + printable(options.store) + "'"));
  print_actor_value(arguments, to, *arguments.key, "value", **found);
  return exit_done;
}

void add_actor_get_command(CLI::App& actor, invocation& chosen) {
  auto get = add_listing_command(
      actor, chosen, "get",
      "Print the committed value of a key in an actor's store, or without a key, the entries of all instances.\n"
      "An actor that has nothing but open windows shows those. Exits with 1 if the key has no entry.",
      "  troupe actor get accounts ada\n  troupe actor get counter --store totals --from a --to c\n", get_actor_state);
  auto& arguments = *get.arguments;
  get->add_option("ACTOR", arguments.name, "The name of the actor")->required();
  auto* key = get->add_option("KEY", arguments.key, "The key");
  get->add_option("--store", arguments.read.store, "The store, if the actor has several")->type_name("NAME");
  get->add_option("--instance", arguments.read.instance, "The instance, if the store's keys are not those of the input")
      ->check(non_negative())
      ->type_name("N");
  get->add_option("--from", arguments.from, "The first key")->type_name("KEY")->excludes(key);
  get->add_option("--to", arguments.to, "The first key to leave out")->type_name("KEY")->excludes(key);
  get->add_option("--limit", arguments.read.limit, "At most this many entries (default 1000)")
      ->check(CLI::Range(1, 10'000'000).description(""))
      ->type_name("N");
  get->add_flag("--integer-keys", arguments.has_integer_keys, "Order the keys as integers")->excludes(key);
  get->add_flag("--windows", arguments.shows_windows, "Print the open windows: key, start, end and value so far")
      ->excludes("--store", "--from", "--to", "--integer-keys");
}

} // namespace

void add_actor_call_commands(CLI::App& actor, invocation& chosen) {
  auto ask = add_listing_command(
      actor, chosen, "ask", "Send a message to a key of an actor, and print the reply once it is committed.",
      "  troupe actor ask accounts ada 100\n  troupe actor ask accounts ada -- -30\n", ask_actor);
  auto tell =
      add_listing_command(actor, chosen, "tell", "Send a message to a key of an actor, without waiting for a reply.",
                          "  troupe actor tell accounts ada 100\n", tell_actor);
  for (const auto& added : {ask, tell}) {
    added->add_option("ACTOR", added.arguments->name, "The name of the actor")->required();
    added->add_option("KEY", added.arguments->key, "The key")->required();
    added->add_option("VALUE", added.arguments->value, "The message; empty if left out");
    auto& message = added.arguments->message;
    added
        ->add_option("--idempotency-key", message.idempotency_key,
                     "A repeat with this key has no effect, and gets the first reply")
        ->check([](const std::string& key) { return std::string{key.empty() ? "it is empty" : ""}; })
        ->type_name("TEXT");
    added->add_option("--type", message.type, "The type of the message, if the actor takes several")->type_name("NAME");
    added->add_option("--traceparent", message.traceparent, "The W3C trace context to pass along")->type_name("TEXT");
  }
  add_actor_get_command(actor, chosen);
}

} // namespace troupe::command
