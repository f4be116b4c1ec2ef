// One topic: its records, partitions, consumers and configs.
import { topicActions } from "../actions/topic.js";
import { badge, card, loaded, nodeLink, note, page, problem, tabs, tiles, warning } from "../components/basics.js";
import { trafficCharts } from "../components/chart.js";
import { Configs } from "../components/configs.js";
import { table } from "../components/table.js";
import { usePoll } from "../core/api.js";
import { byteRate, bytes, count, duration, plain } from "../core/format.js";
import { sampleRates } from "../core/history.js";
import { h } from "../core/preact.js";
import { pageUrl, useRemembered } from "../core/router.js";
import { RecordBrowser } from "../records/browser.js";
import { GroupList } from "./groups.js";
import { topicHealth } from "./topics.js";

/** @param {Replica} replica @param {number} leader */
function replicaBadge({ node, alive, reachable, in_sync: inSync, lag }, leader) {
  if (!alive) return badge(`${node}: down`, "bad");
  if (!reachable) return badge(`${node}: unreachable`, "bad");
  if (node === leader) return badge(`${node}: leader`, "good");
  return inSync ? badge(`${node}: lag ${count(lag)}`) : badge(`${node}: out of sync, lag ${count(lag)}`, "warn");
}

/** @type {import("../components/table.js").Column<Partition>[]} */
const PARTITION_COLUMNS = [
  { title: "Partition", width: 6, cell: one => one.partition },
  { title: "Leader", width: 6, cell: ({ leader }) => (leader < 0 ? badge("none", "bad") : nodeLink(leader)) },
  { title: "Replicas", cell: one => one.replicas.map(replica => replicaBadge(replica, one.leader)) },
  { title: "Leader epoch", width: 8, numeric: true, cell: one => one.leader_epoch },
  { title: "Start offset", width: 9, numeric: true, cell: one => plain(one.start) },
  { title: "End offset", width: 9, numeric: true, cell: one => plain(one.end) },
  { title: "Size", width: 7, numeric: true, cell: one => bytes(one.size_bytes) },
];

/** @type {Record<string, Tone>} */
const UPLOAD_TONES = { ok: "good", failing: "bad" };

/** @type {import("../components/table.js").Column<Partition>[]} */
const TIER_COLUMNS = [
  { title: "Partition", width: 6, cell: one => one.partition },
  { title: "State", cell: ({ tier }) => badge(tier?.state ?? "unknown", UPLOAD_TONES[tier?.state ?? ""] ?? "warn") },
  { title: "Start offset", width: 9, numeric: true, cell: one => plain(one.start) },
  { title: "Local start", width: 9, numeric: true, cell: one => plain(one.tier?.local_start) },
  { title: "Tiered end", width: 9, numeric: true, cell: one => plain(one.tier?.end) },
  { title: "End offset", width: 9, numeric: true, cell: one => plain(one.end) },
  { title: "Remote size", width: 8, numeric: true, cell: one => bytes(one.tier?.size_bytes) },
  { title: "Upload lag", width: 8, numeric: true, cell: one => duration(one.tier?.lag_ms) },
];

/** @param {{query: Fields}} props */
export function TopicPage({ query }) {
  const { name } = query;
  const [view, setView] = useRemembered("view", { skip: 0 });
  const poll = usePoll("topic", { name, ...view }, topic => sampleRates(`topic ${name}`, topic.rates));
  return page(name, poll.data && !poll.data.internal && topicActions(poll.data), loaded(poll, topic => [
    topic.mirror && warning(["This topic is a read-only mirror. It becomes writable when ",
      topic.link ? h("a", { href: pageUrl("link", { name: topic.link }) }, `link ${topic.link}`) : "its cluster link", " is promoted or failed over."]),
    topic.tier?.problems.map(text => problem(`Object store: ${text}`)),
    tiles({
      Partitions: count(topic.partitions), Replicas: topic.replication_factor, "Records, at most": count(topic.records), Size: bytes(topic.size_bytes),
      ...topic.tier && { [topic.tier.kind === "tiered" ? "Remote size" : "Backup size"]: bytes(topic.tier.size_bytes) },
      In: byteRate(topic.rates?.bytes_in), Out: byteRate(topic.rates?.bytes_out), Health: badge(...topicHealth(topic)),
    }),
    tabs("topic", query, {
      Records: h(RecordBrowser, { topic }),
      Partitions: [trafficCharts(`topic ${name}`),
        card("Partitions", table("Partitions", topic.list, PARTITION_COLUMNS, { remote: { view, setView, total: topic.partitions } }))],
      ...topic.tier && {
        Tiering: card("Object store", note(`Largest upload lag: ${duration(topic.tier.lag_ms)}`),
          table("Object store", topic.list, TIER_COLUMNS, { remote: { view, setView, total: topic.partitions } })),
      },
      Consumers: h(GroupList, { title: "Groups", query: { topic: name } }),
      Configuration: h(Configs, { type: "topic", name }),
    }),
  ]));
}
