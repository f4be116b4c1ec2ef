#include <troupe/check.hpp>
#include <troupe/test_cluster.hpp>

#include "actors/application/committed_state.hpp"
#include "actors/builtin/builtin_actors.hpp"
#include "actors/interface/native_stream.hpp"
#include "actors/remote/cluster_connection.hpp"
#include "actors/testing/simulated_process.hpp"
#include "actors/testing/simulated_registry.hpp"
#include "actors/testing/virtual_runtime.hpp"
#include "config/topology.hpp"
#include "runtime/topology/actor_defaults.hpp"
#include "runtime/wire/alter_configs.hpp"
#include "runtime/worker/failures/diagnostic.hpp"
#include "runtime/worker/state/simulated_backends.hpp"

#include <list>

namespace troupe::testing {

namespace {

constexpr std::chrono::minutes operation_limit{2};
constexpr std::chrono::milliseconds condition_interval{10};
/// Kafka's 50 would make every test slower and show nothing more.
constexpr std::int32_t internal_topic_partitions = 3;

template <class T>
void or_throw(const result<T>& outcome) {
  if (!outcome)
    throw std::runtime_error{outcome.error().detail};
}

config::topology read_topology(const test_cluster_options& options) {
  auto request = config::with_topic_checks({});
  auto read = options.file.empty() ? config::parse_topology(options.topology, "topology", request)
                                   : config::load_topology(options.file, request);
  if (!read)
    throw std::runtime_error{read.error().front().message()};
  if (const auto mistakes = prepare_builtin_actors(*read, options.actors); !mistakes.empty())
    throw std::runtime_error{mistakes.front().message()};
  auto types = options.actors;
  for (const auto& node : read->nodes)
    add_builtin_actors(types, node);
  for (const auto& [actor, places, former_name] : read->actors)
    if (!types.types().contains(actor.type))
      throw std::runtime_error{config::mistake{places.of("type"), "unknown actor type '" + actor.type + "'",
                                               builtin_traits(actor).value_or(handler_traits{}).runs_script
                                                   ? "set allow_scripts = true on a node"
                                                   : "add it to test_cluster_options::actors"}
                                   .message()};
  return std::move(*read);
}

struct host_clock final : clock_port {
  explicit host_clock(const clock_port& of_runtime) : base(of_runtime) {}
  timestamp_ms wall() const override { return base.wall() + stepped_ms + slept_ms; }
  std::int64_t monotonic_ns() const override { return base.monotonic_ns(); }
  std::int64_t since_boot_ms() const override { return base.since_boot_ms() + slept_ms; }

  const clock_port& base;
  std::int64_t stepped_ms = 0;
  std::int64_t slept_ms = 0;
};

struct simulated_host {
  simulated_host(const config::node_options& given, virtual_runtime& runtime, simulated::simulated_network& network,
                 int index)
      : options(on_small_disk(given)), number(index), clock(runtime.clock), disk(runtime.random.next()),
        process(runtime.jobs, index, &network) {
    for (auto count : {&config::node_options::offsets_topic_num_partitions,
                       &config::node_options::transaction_state_log_num_partitions})
      if (options.*count == config::node_options{}.*count)
        options.*count = internal_topic_partitions;
  }

  node_id id() const { return node_id{options.node_id}; }

  config::node_options options;
  int number;
  host_clock clock;
  test::simulated_file_system disk;
  simulated_process process;
  std::shared_ptr<const application> types; ///< null: those of the cluster
  std::shared_ptr<worker::simulated_backends> actor_states = std::make_shared<worker::simulated_backends>();
};

struct cluster_with_registry : cluster {
  cluster_with_registry(const cluster_access& target, simulated_registry& registry) : cluster(target) {
    schemas_ = registry.link();
  }
};

} // namespace

class test_cluster::parts {
public:
  parts(test_cluster_options options, const config::topology& topology)
      : types(std::make_shared<application>(std::move(options.actors))), runtime(options.seed, options.log_level),
        network(runtime.system, options.seed, {}) {
    for (const auto& node : topology.nodes)
      hosts.emplace_back(node, runtime, network, static_cast<int>(hosts.size()));
    acceptor = runtime.system.spawn(
        [this]() -> caf::behavior { return {[this](const open_stream& request) { connect(request); }}; });
    connection = remote::connect_in_node(runtime.system, acceptor,
                                         options.user.empty() ? security::principal::internal()
                                                              : security::principal::of_user(options.user));
    auto access = connection->access();
    access.clock = &runtime.clock;
    access.run_until = std::bind_front(&virtual_runtime::run_until, &runtime);
    access.own_threads = false;
    access.seed = options.seed;
    outside.emplace(access, *schemas);
  }

  ~parts() {
    outside.reset();
    connection.reset();
    caf::anon_send_exit(acceptor, caf::exit_reason::user_shutdown);
    for (auto& one : hosts)
      one.process.crash();
    runtime.wind_down();
  }

  simulated_host& host(std::string_view name) {
    auto found = std::ranges::find_if(hosts, [name](const auto& one) { return one.options.name == name; });
    if (found == hosts.end())
      throw std::runtime_error{"the topology has no node '" + std::string{name} + "'"};
    return *found;
  }

  std::optional<handler_traits> traits_of(const actor_definition& actor) const {
    const auto type = types->types().find(actor.type);
    if (type == types->types().end() || type->second.traits().runs_script)
      return inspect_builtin_actor(actor);
    return type->second.traits_for(actor.options);
  }

  void connect(open_stream request) {
    std::vector<const simulated_host*> candidates;
    for (const auto& one : hosts)
      if (one.options.is_broker() && one.process.access() && !runtime.jobs.is_paused(one.number)
          && (request.broker < node_id{0} || request.broker == one.id()))
        candidates.push_back(&one);
    if (candidates.empty())
      return caf::anon_send(request.client, stream_frame::closing("the node is not running"));
    const auto& chosen = *candidates[runtime.random.below(candidates.size())];
    request.broker = chosen.id();
    caf::anon_send(chosen.process.access()->native_listener, std::move(request));
  }

  std::shared_ptr<const application> types;
  virtual_runtime runtime;
  simulated::simulated_network network;
  std::list<simulated_host> hosts;
  caf::actor acceptor; ///< stands for the network between the client and the brokers
  std::optional<remote::cluster_connection> connection;
  std::shared_ptr<simulated_registry> schemas = std::make_shared<simulated_registry>();
  std::optional<cluster_with_registry> outside;
  std::map<std::string, actor_definition> definitions;
};

test_cluster::test_cluster(test_cluster_options options) {
  auto topology = read_topology(options);
  parts_ = std::make_unique<parts>(std::move(options), topology);
  for (const auto& node : nodes())
    start(node);
  for (const auto& one : parts_->hosts)
    if (!run_until([&] { return one.process.access() != nullptr; }))
      throw std::runtime_error{"node " + one.options.name
                               + " did not start: " + one.process.end_reason().value_or("timed out")};
  admin_client admin{client()};
  auto brokers = std::ranges::count_if(topology.nodes, &config::node_options::is_broker);
  run_until([&] { return std::ssize(admin.live_brokers().value_or(admin_client::broker_ids{})) == brokers; });
  auto or_default = [](std::int32_t number) { return number > 0 ? number : -1; };
  for (const auto& topic : topology.topics)
    or_throw(admin.create_topic({topic.name,
                                 or_default(topic.partitions),
                                 static_cast<std::int16_t>(or_default(topic.replication_factor)),
                                 {topic.options.begin(), topic.options.end()}}));
  for (const auto& actor : topology.actors) // the defaults of one actor can depend on the others
    parts_->definitions[actor.definition.name] = actor.definition;
  for (const auto& actor : topology.actors)
    define(actor.definition);
}

test_cluster::~test_cluster() = default;

const cluster& test_cluster::client() const { return *parts_->outside; }

// --- records and actors ---

void test_cluster::write(std::string_view topic, const std::vector<std::pair<std::string, std::string>>& records) {
  producer writer{client()};
  for (const auto& [key, value] : records)
    writer.send(topic, key, value);
  or_throw(writer.flush());
}

std::vector<message> test_cluster::records(const std::string& topic) {
  std::vector<message> all;
  subscription whole{.topics = {topic}, .until_end = true};
  whole.fetching.isolation = client::isolation_level::read_committed;
  or_throw(client().consume(whole, [&all](const message& one) { all.push_back(one); }).wait(operation_limit));
  std::ranges::stable_sort(all, {}, &message::partition);
  return all;
}

std::string test_cluster::call_schema_registry(const std::string& method, const std::string& target,
                                               const std::string& body) {
  auto response = parts_->schemas->respond(method, target, body);
  if (response.status / 100 != 2)
    throw std::runtime_error{method + " " + target + ": " + response.body};
  return std::move(response.body);
}

actor_definition test_cluster::definition(const std::string& actor) const {
  if (!parts_->definitions.contains(actor))
    throw std::runtime_error{"there is no actor '" + actor + "'"};
  return parts_->definitions.at(actor);
}

void test_cluster::define(const actor_definition& actor) {
  admin_client admin{client()};
  const auto level = application_support::metadata_level_of(admin);
  or_throw(level);
  auto all = parts_->definitions;
  all[actor.name] = actor;
  const auto complete =
      topology::with_defaults(actor, {.traits = parts_->traits_of(actor), .level = *level, .actors = &all});
  wire::alter_configs_request request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = static_cast<std::int8_t>(metadata::resource_kind::actor);
  resource.resource_name = actor.name;
  for (const auto& [key, value] : to_configs(complete))
    resource.configs.push_back({key, value});
  auto response = admin.call_any<wire::alter_configs_response>(request);
  or_throw(response);
  or_throw(kafka_result(response->responses.at(0).error_code, response->responses.at(0).error_message));
  parts_->definitions[actor.name] = actor;
}

std::vector<placed_instance> test_cluster::instances(std::string_view actor) const {
  return reported(actor, &worker::node_report::instances);
}

std::vector<placed_instance> test_cluster::standbys(std::string_view actor) const {
  return reported(actor, &worker::node_report::standbys);
}

std::vector<placed_instance> test_cluster::reported(std::string_view actor,
                                                    std::vector<instance_status> worker::node_report::*kind) const {
  std::vector<placed_instance> all;
  for (const auto& one : parts_->hosts)
    if (const auto* access = one.process.access())
      for (const auto& report : worker::with_record_text(access->sessions.workers->reports()))
        for (const auto& instance : report.*kind)
          if (report.node == one.options.node_id && instance.actor == actor)
            all.push_back({instance, report.name});
  std::ranges::stable_sort(all, {}, &instance_status::instance);
  return all;
}

// --- time ---

void test_cluster::advance(std::chrono::milliseconds time) { parts_->runtime.advance(time); }

std::chrono::milliseconds test_cluster::now() const { return std::chrono::milliseconds{parts_->runtime.clock.ms()}; }

bool test_cluster::run_until(const std::function<bool()>& done, std::chrono::milliseconds limit) {
  for (auto end = now() + limit; !done(); advance(condition_interval))
    if (now() >= end)
      return false;
  return true;
}

void test_cluster::step_clock(std::string_view node, std::chrono::milliseconds by) {
  parts_->host(node).clock.stepped_ms += by.count();
}

void test_cluster::suspend(std::string_view node, std::chrono::milliseconds time) {
  parts_->host(node).clock.slept_ms += time.count();
}

// --- faults ---

std::vector<std::string> test_cluster::warnings(std::string_view node) const {
  return parts_->host(node).process.warnings();
}

std::vector<std::string> test_cluster::nodes() const {
  std::vector<std::string> names;
  for (const auto& one : parts_->hosts)
    names.push_back(one.options.name);
  return names;
}

bool test_cluster::is_running(std::string_view node) const {
  const auto& process = parts_->host(node).process;
  return process.root() && !process.end_reason();
}

void test_cluster::kill(std::string_view node) { CHECK(parts_->host(node).process.crash(), "killed actors end"); }

void test_cluster::power_cut(std::string_view node) {
  CHECK(parts_->host(node).process.crash(&parts_->runtime.random), "killed actors end");
}

void test_cluster::stop(std::string_view node) {
  parts_->host(node).process.stop();
  if (!run_until([&] { return !is_running(node); }))
    throw std::runtime_error{"node " + std::string{node} + " did not stop"};
  kill(node);
}

void test_cluster::start(std::string_view node) {
  if (is_running(node))
    return;
  kill(node);
  auto& host = parts_->host(node);
  node_ports ports{nullptr, &host.clock, parts_->runtime.random.next()};
  ports.actor_types = host.types ? host.types : parts_->types;
  ports.object_store = parts_->runtime.store.open();
  host.actor_states->disown();
  ports.actor_states = host.actor_states;
  ports.actor_schemas = parts_->schemas->link();
  or_throw(host.process.start(host.options, host.disk, std::move(ports)));
}

void test_cluster::upgrade(std::string_view node, application actors) {
  if (is_running(node))
    stop(node);
  parts_->host(node).types = std::make_shared<application>(std::move(actors));
  start(node);
}

void test_cluster::damage_state(std::string_view node) {
  for (auto& [name, one] : parts_->host(node).actor_states->all)
    one->fault = error{errc::corrupt, "a block has a wrong checksum"};
}

void test_cluster::cut(std::string_view node, std::string_view other) {
  parts_->network.cut(parts_->host(node).id(), parts_->host(other).id());
}

void test_cluster::isolate(std::string_view node) {
  for (const auto& other : nodes())
    if (other != node)
      cut(node, other);
}

void test_cluster::freeze(std::string_view node) {
  isolate(node); // real links time out too
  parts_->runtime.jobs.pause(parts_->host(node).number);
}

void test_cluster::stop_schema_registry() { parts_->schemas->is_reachable = false; }

void test_cluster::heal() {
  parts_->schemas->is_reachable = true;
  parts_->network.heal_all();
  for (const auto& one : parts_->hosts)
    parts_->runtime.jobs.go_on(one.number);
}

} // namespace troupe::testing
