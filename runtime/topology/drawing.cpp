#include "runtime/topology/drawing.hpp"

#include "runtime/base/text.hpp"
#include "runtime/topology/actor_status.hpp"
#include "runtime/topology/plan.hpp"

#include <iomanip>
#include <sstream>

namespace troupe::topology {

namespace {

struct flow_edge {
  std::string to;
  bool is_dead_letter = false;
};

struct flow_vertex {
  std::string note;
  std::vector<flow_edge> edges;
  bool is_source = true;
};

/// By "topic NAME" and "actor NAME".
using flow_graph = std::map<std::string, flow_vertex>;

flow_graph graph_of(const desired_state& desired) {
  flow_graph graph;
  for (auto& [name, topic] : desired.topics) {
    auto& note = graph["topic " + name].note;
    if (topic.partitions > 0)
      note = std::to_string(topic.partitions) + (topic.partitions == 1 ? " partition" : " partitions");
  }
  for (auto& [name, actor] : desired.actors) {
    auto& note = graph["actor " + name].note = actor.type;
    if (const auto traits = desired.traits.find(name); traits != desired.traits.end())
      if (const auto endpoint = actor_endpoint(actor, traits->second); !endpoint.empty())
        note += (actor.inputs.empty() ? " from " : " to ") + endpoint;
    if (actor.is_queue())
      note += ", queue, " + std::to_string(actor.instances) + (actor.instances == 1 ? " instance" : " instances");
    if (actor.guarantee.is_set() && actor.guarantee == metadata::actor_guarantee::at_least_once)
      note += ", at-least-once";
    for (auto& [key, value] : to_configs(actor))
      if (key == "guarantee" || key == "nodes" || key == "placement")
        note += (key == "nodes" ? ", on " : ", ") + value;
      else if (key == "store" || key == "standbys" || key == "tables")
        note += ", " + key + " " + value;
    for (auto& [key, topic] : topics_of(actor)) {
      auto from = "actor " + name;
      auto to = "topic " + topic;
      if (key == "inputs" || key == "tables")
        std::swap(from, to);
      graph[from].edges.push_back({to, key == "dead_letter_topic"});
      graph[to].is_source = false;
    }
  }
  return graph;
}

void draw_tree(const flow_graph& graph, const flow_edge& edge, std::size_t depth, std::set<std::string>& drawn,
               std::string& out) {
  auto& vertex = graph.at(edge.to);
  auto is_first = drawn.insert(edge.to).second;
  if (depth > 0)
    out += std::string(2 * depth, ' ') + (edge.is_dead_letter ? "-> dead letters: " : "-> ");
  out += printable(edge.to + (!is_first ? " (see above)" : vertex.note.empty() ? "" : " (" + vertex.note + ")")) + '\n';
  if (is_first)
    for (auto& next : vertex.edges)
      draw_tree(graph, next, depth + 1, drawn, out);
}

std::string nodes_line(const desired_state& desired) {
  std::string line;
  for (auto& [id, node] : desired.nodes) {
    auto* role = node.is_broker ? (node.is_controller ? "broker, controller" : "broker")
                                : (node.is_controller ? "controller" : "worker");
    line += (line.empty() ? "nodes: " : ", ") + node.name + " (" + role + ")";
  }
  return line;
}

} // namespace

std::string draw_text(const desired_state& desired) {
  auto graph = graph_of(desired);
  auto out = desired.nodes.empty() ? "" : nodes_line(desired) + '\n';
  std::set<std::string> drawn;
  for (auto only_sources : {true, false}) // a cycle has no source
    for (auto& [name, vertex] : graph)
      if (!drawn.contains(name) && (vertex.is_source || !only_sources))
        draw_tree(graph, {name}, 0, drawn, out);
  return out;
}

std::string draw_graphviz(const desired_state& desired) {
  std::ostringstream out;
  out << "digraph topology {\n  rankdir=LR;\n  label=" << std::quoted(nodes_line(desired)) << ";\n";
  for (auto& [name, vertex] : graph_of(desired)) {
    auto id = printable(name);
    auto label = id.substr(id.find(' ') + 1) + (vertex.note.empty() ? "" : " (" + printable(vertex.note) + ")");
    out << "  " << std::quoted(id) << " [shape=" << (id.starts_with("topic") ? "box" : "ellipse")
        << ", label=" << std::quoted(label) << "];\n";
    for (auto& edge : vertex.edges)
      out << "  " << std::quoted(id) << " -> " << std::quoted(edge.to) << (edge.is_dead_letter ? " [style=dashed]" : "")
          << ";\n";
  }
  return out.str() + "}\n";
}

} // namespace troupe::topology
