// The cluster's health, traffic, brokers and metadata quorum.
import { badge, card, columns, link, loaded, name, nodeLink, note, page, problem, tiles, warning } from "../components/basics.js";
import { trafficCharts } from "../components/chart.js";
import { balancerCard } from "../components/moves.js";
import { numberColumn, table } from "../components/table.js";
import { usePoll } from "../core/api.js";
import { byteRate, bytes, count, duration, rate, sum } from "../core/format.js";
import { h } from "../core/preact.js";
import { pageUrl } from "../core/router.js";
import { failuresUrl } from "./failures.js";

/** @type {Record<string, string>} */
const sicknessLabels = { full_disk: "disk full", slow_disk: "disk slow", hung_disk: "disk hung", stale_metadata: "stale" };

/** @param {Broker} broker @param {Cluster["balancer"]} balancer */
function brokerState({ node, fenced, reachable, sickness }, balancer) {
  if (sickness && reachable) return badge(sicknessLabels[sickness.cause] ?? "sick", "bad");
  if (fenced) return badge("down", "bad");
  if (!reachable) return badge("unreachable", "bad");
  const drained = "drained" in balancer && balancer.drained.find(one => one.node === node);
  if (drained) return badge(drained.replicas > 0 ? "draining" : "drained", "warn");
  return badge("alive", "good");
}

/** @param {Cluster} cluster */
function brokerTable(cluster) {
  const rows = cluster.brokers.map(broker => {
    const stats = cluster.nodes.find(node => node.node === broker.node);
    return { ...stats, ...stats?.rates, ...broker };
  });
  return table("Brokers", rows, [
    { title: "Broker", width: 7.5, sort: "node", cell: ({ node }) => [nodeLink(node), node === cluster.self && h("span", { class: "note" }, " (this node)")] },
    { title: "State", width: 8.5, cell: broker => brokerState(broker, cluster.balancer) },
    { title: "Rack", width: 5.5, cell: ({ rack }) => name(rack ?? "–") },
    { title: "Address", cell: ({ endpoints: [first] }) => name(first ? `${first.host}:${first.port}` : "–") },
    numberColumn("Leaders", "leads", count, 5.5), numberColumn("Replicas", "replicas", count, 5.5), numberColumn("Out of sync", "out_of_sync", count, 6.5),
    numberColumn("Size", "size_bytes", bytes, 5.5), numberColumn("In", "bytes_in", byteRate, 6.5), numberColumn("Out", "bytes_out", byteRate, 6.5),
    numberColumn("Clients", "connections", count, 5), numberColumn("Restarts", "restarts", count, 5.5),
  ], { rowKey: row => row.node });
}

/** @param {Cluster} cluster */
const quorumCard = ({ quorum }) => card("Metadata quorum", problem(quorum.error) ?? [
  table("Metadata quorum", quorum.members, [
    { title: "Node", width: 5, cell: member => nodeLink(member.node) },
    { title: "Role", cell: ({ role }) => badge(role, role === "leader" ? "good" : "plain") },
    numberColumn("Lag", "lag"), numberColumn("Last caught up", "caught_up_ms_ago", ms => (ms == null ? "–" : `${duration(ms)} ago`), 9),
  ]),
  note(`Epoch ${quorum.epoch} · high watermark ${quorum.high_watermark}`)]);

function BusiestTopics() {
  return card("Busiest topics", loaded(usePoll("topics", { sort: "bytes_in", descending: true, limit: 5 }), ({ topics }) =>
    table("Busiest topics", topics.filter(topic => topic.rates?.bytes_in), [
      { title: "Topic", cell: topic => link("topic", topic.name) },
      { title: "Records", width: 7, numeric: true, cell: topic => rate(topic.rates?.records_in) },
      { title: "In", width: 7, numeric: true, cell: topic => byteRate(topic.rates?.bytes_in) },
    ], { rowKey: topic => topic.name, empty: "No records are being produced." })));
}

/** A message about an actor or a queue, with a link to where it can be dealt with. @param {string} message */
function linked(message) {
  const actor = /^actor ([^\s:]+)/.exec(message)?.[1];
  const queue = /^share group (.+?) has /.exec(message)?.[1];
  const subject = actor ?? queue;
  if (!subject) return message;
  const hasLetters = message.includes(" has dead letters");
  const href = hasLetters ? failuresUrl(subject, !actor) : pageUrl(actor ? "actor" : "queue", { name: subject });
  return [`${message} `, h("a", { href }, hasLetters ? "Show the dead letters" : `Open ${subject}`)];
}

/** The list of `troupe status`. */
function Problems() {
  const { data, error } = usePoll("problems");
  if (error) return problem(`The problems are unknown: ${error}`);
  if (!data?.problems) return note("Checking for problems…");
  const { problems, warnings = [], waiting = [] } = data;
  if (problems.length + warnings.length === 0) return note("No problems.");
  return card("Problems", problems.map(linked).map(problem), [...waiting, ...warnings].map(linked).map(warning));
}

/** @param {string} text @param {boolean} isBad */
const flagged = (text, isBad) => h("span", { class: isBad ? "flagged" : "" }, text);

/** @param {Poll<Cluster>} poll */
export const overviewPage = poll => page("Overview", null, loaded(poll, cluster => {
  const unfenced = cluster.brokers.filter(broker => !broker.fenced);
  const live = unfenced.filter(broker => broker.reachable);
  // Without a quorum, failures do not reach the metadata.
  const faults = (/** @type {number} */ number) => (cluster.has_quorum ? flagged(count(number), number > 0) : flagged("unknown", true));
  const unreported = unfenced.map(({ node }) => cluster.nodes.find(one => one.node === node) ?? { node, error: "it is not connected to this node" });
  return [
    h(Problems, null),
    !cluster.has_quorum && note("The metadata quorum has no leader. Leaders and replicas are shown as they were last known."),
    unreported.map(({ node, error }) => error && note(`Sizes and rates leave out broker ${node}: ${error}`)),
    tiles({
      "Live brokers": flagged(`${live.length} of ${cluster.brokers.length}`, live.length < cluster.brokers.length),
      "Topics": count(cluster.topics),
      "Partitions": count(cluster.partitions),
      "Offline partitions": faults(cluster.leaderless),
      "Under-replicated": faults(cluster.under_replicated),
      "Size of all replicas": bytes(sum(cluster.nodes.map(node => node.size_bytes))),
    }),
    trafficCharts("cluster"),
    card("Brokers", brokerTable(cluster)),
    cluster.brokers.length > 1 && cluster.has_quorum && balancerCard(cluster.balancer),
    columns(quorumCard(cluster), h(BusiestTopics, null)),
  ];
}));
