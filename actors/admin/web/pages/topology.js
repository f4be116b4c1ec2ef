// The live topology: how records flow through topics, actors and groups, beside a node's supervision tree.
import { badge, card, link, loaded, name, note, page, problem, toneOf } from "../components/basics.js";
import { select, useFilter, valueOf } from "../components/forms.js";
import { Graph } from "../components/graph.js";
import { supervisionTree } from "../components/supervision.js";
import { numberColumn, table } from "../components/table.js";
import { usePoll } from "../core/api.js";
import { byteRate, compact, matches, plural, rate } from "../core/format.js";
import { h, useState } from "../core/preact.js";
import { pageUrl } from "../core/router.js";
import { actorHealth, handledRate, sampleActor } from "./actor.js";
import { groupKind, sampleGroup } from "./groups.js";
import { topicHealth } from "./topics.js";

const EDGES_MAX = 200;

/** @typedef {import("../components/graph.js").Vertex} Vertex */
/** @typedef {import("../components/graph.js").Edge} Edge */

/** @param {string} kind @param {string} text @param {string} status @param {string} detail @param {Tone} tone @returns {Vertex} */
const vertex = (kind, text, status, detail, tone) => ({ url: pageUrl(kind, { name: text }), kind, name: text, status, detail, tone });

/** @param {string} text @param {Topic | undefined} topic @param {boolean} isHidden */
function topicVertex(text, topic, isHidden) {
  if (isHidden) return vertex("topic", text, "hidden", "needs Describe", "plain");
  if (!topic) return vertex("topic", text, "not found", "", "bad");
  const [health, tone] = topicHealth(topic);
  const detail = `${rate(topic.rates?.records_in)} · ${byteRate(topic.rates?.bytes_in)}`;
  return tone === "good" ? vertex("topic", text, plural(topic.partitions, "partition"), detail, "plain") : vertex("topic", text, health, detail, tone);
}

/** @param {Actor} actor */
function actorVertex(actor) {
  const [health, tone] = actorHealth(actor);
  return vertex("actor", actor.name, `${health} · ${plural(actor.restarts, "restart")}`, `${rate(handledRate(actor))} · lag ${compact(actor.lag)}`, tone);
}

/** The database, bucket or file that an actor reads or writes. It leads to the actor's page. @param {Actor} actor @returns {Vertex} */
const endpointVertex = ({ name: actor, endpoint, inputs }) => ({
  url: pageUrl("actor", { name: actor, endpoint }), kind: "external", name: endpoint.replace(/^\w+:\/\/(\S*@)?/, ""),
  status: inputs.length === 0 ? "read" : "written", detail: /^(\w+):\/\//.exec(endpoint)?.[1] ?? "files", tone: "plain",
});

/** The edges that touch a name with `filter` in it. @param {Topology} topology @param {string} filter */
function flowGraph({ actors, groups, topics, denied_topics: hidden }, filter) {
  const byName = new Map(topics.map(topic => [topic.name, topic]));
  const topic = (/** @type {string} */ text) => topicVertex(text, byName.get(text), hidden.includes(text));
  /** @type {Map<string, Vertex>} */
  const vertices = new Map();
  /** @type {Edge[]} */
  const edges = [];
  let omitted = 0;

  /** @param {Vertex} from @param {Vertex} to @param {Maybe<number>} flow */
  function connect(from, to, flow, isDeadLetter = false) {
    if (!matches(from.name, filter) && !matches(to.name, filter)) return;
    if (edges.length === EDGES_MAX) {
      omitted += 1;
      return;
    }
    vertices.set(from.url, from).set(to.url, to);
    edges.push({ from: from.url, to: to.url, isActive: Boolean(flow), isDeadLetter });
  }
  for (const actor of actors) {
    const self = actorVertex(actor);
    for (const input of actor.inputs) connect(topic(input), self, handledRate(actor));
    for (const lookup of actor.tables) connect(topic(lookup), self, null);
    for (const output of actor.outputs) connect(self, topic(output), byName.get(output)?.rates?.records_in);
    if (actor.endpoint && actor.inputs.length === 0) connect(endpointVertex(actor), self, byName.get(actor.outputs[0] ?? "")?.rates?.records_in);
    else if (actor.endpoint) connect(self, endpointVertex(actor), handledRate(actor));
    if (actor.dead_letter_topic) connect(self, topic(actor.dead_letter_topic), 0, true);
  }
  for (const group of groups.filter(one => !actors.some(actor => actor.name === one.name))) {
    const self = vertex(groupKind(group), group.name, group.state, `${plural(group.member_count, "member")} · lag ${group.lag !== null && group.lag_is_partial ? "≥ " : ""}${compact(group.lag)}`, toneOf(group.state));
    for (const input of group.topics) connect(topic(input.name), self, group.member_count && byName.get(input.name)?.rates?.bytes_out);
  }
  return { vertices: [...vertices.values()], edges, omitted };
}

/** @param {Topology} topology @param {string} id */
const placedOn = ({ actors, node_names: names }, id) => actors.map(actor => {
  const here = actor.instances.filter(instance => instance.node === names[id]);
  return here.length > 0 && h("li", { class: "placed" }, link("actor", actor.name), note(plural(here.length, "instance")));
});

/** @param {{cluster: Cluster, topology?: Topology}} props */
function SupervisionCard({ cluster, topology }) {
  const [id, setId] = useState(String(cluster.self));
  const nodes = [...new Set([...cluster.nodes.map(node => String(node.node)), id])].map(node => [node, `${node} ${topology?.node_names[node] ? `(${topology.node_names[node]})` : ""}`]);
  return card("Supervision", select("Node", "node", nodes, { value: id, onChange: (/** @type {Event} */ event) => setId(valueOf(event)) }),
    loaded(usePoll("node", { id }), details => supervisionTree(details, topology && placedOn(topology, id))));
}

/** @param {Actor[]} actors */
const actorTable = actors => table("Actors", actors.map(actor => ({ ...actor, handled: handledRate(actor) })), [
  { title: "Actor", sort: "name", cell: actor => link("actor", actor.name) },
  { title: "Type", sort: "type", width: 8, cell: actor => name(actor.type) },
  { title: "State", sort: "state", width: 9, cell: actor => h("span", { title: actor.last_error }, badge(...actorHealth(actor))) },
  { title: "Nodes", width: 8, cell: actor => name(actor.nodes.join(", ")) },
  numberColumn("Handled", "handled", rate), numberColumn("Lag", "lag"), numberColumn("Restarts", "restarts"),
], { rowKey: actor => actor.name, empty: "No actors found. Declare them in a topology file and run troupe apply." });

/** @param {{cluster?: Cluster}} props */
export function TopologyPage({ cluster }) {
  const [filter, filterBox] = useFilter("Filter by name");
  const poll = usePoll("topology", {}, ({ actors, groups }) => {
    actors.forEach(sampleActor);
    groups.forEach(sampleGroup);
  });
  const flow = loaded(poll, topology => {
    const { vertices, edges, omitted } = flowGraph(topology, filter);
    return [topology.errors.map(problem),
      card("Data flow", h(Graph, { vertices, edges }, filterBox),
        edges.length === 0 && note("No topic with an actor or a group was found."),
        omitted > 0 && note(`Not drawn: ${plural(omitted, "more edge")}. Narrow the filter.`),
        topology.omitted > 0 && note(`Not loaded: ${plural(topology.omitted, "more group")}.`)),
      card("Actors", actorTable(topology.actors.filter(actor => matches(actor.name, filter))))];
  });
  return page("Topology", null, h("div", { class: "with-side" }, h("div", { class: "stack" }, flow), cluster && h(SupervisionCard, { cluster, topology: poll.data })));
}
