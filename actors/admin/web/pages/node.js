// One node, which need not be the one that serves the console.
import { drainAction } from "../actions/broker.js";
import { card, columns, facts, loaded, name, note, page, tabs, tiles } from "../components/basics.js";
import { trafficCharts } from "../components/chart.js";
import { Configs } from "../components/configs.js";
import { supervisionEvents, supervisionTree } from "../components/supervision.js";
import { numberColumn, table } from "../components/table.js";
import { usePoll } from "../core/api.js";
import { bytes, count, duration, percent, rate, sum } from "../core/format.js";
import { counterRate, sample } from "../core/history.js";
import { h, useRef } from "../core/preact.js";

const LATENCY_POLLS = 6;

/** @param {NodeDetails} details @param {string} family */
const metric = (details, family) => sum((details.metrics[family] ?? []).map(one => one.value));

/** @param {NodeDetails} details @param {string} operation */
function histogram({ metrics }, operation) {
  const found = operation === "Journal write" ? metrics.troupe_journal_write_duration_seconds?.[0]
    : metrics.troupe_kafka_request_duration_seconds?.find(one => one.labels?.api === operation);
  return found?.counts ?? [];
}

/** Interpolates within a bucket. @param {number[]} counts @param {number[]} boundsNs @param {number} fraction */
function quantile(counts, boundsNs, fraction) {
  let rest = fraction * sum(counts);
  for (const [i, inBucket] of counts.entries()) {
    const lowMs = (boundsNs[i - 1] ?? 0) / 1e6;
    if (inBucket > 0 && rest <= inBucket)
      return i < boundsNs.length ? duration(lowMs + (boundsNs[i] / 1e6 - lowMs) * rest / inBucket) : `over ${duration(lowMs)}`;
    rest -= inBucket;
  }
  return "–";
}

/** @param {NodeDetails} before @param {NodeDetails} now */
function latencyCard(before, now) {
  const rows = ["Produce", "Fetch", "Metadata", "Journal write"].map(operation =>
    ({ operation, counts: histogram(now, operation).map((n, i) => Math.max(n - (histogram(before, operation)[i] ?? 0), 0)) }));
  return card("Latency", table("Latency", rows, [
    { title: "Operation", width: 7.5, cell: row => row.operation },
    ...[50, 95, 99].map(p => ({
      title: `p${p}`, width: 5.5, numeric: true, cell: (/** @type {{counts: number[]}} */ row) => quantile(row.counts, now.duration_bounds_ns, p / 100),
    })),
  ]), note("Over about 10 s. Fetch includes waiting for records."));
}

/** @param {NodeDetails} details */
const diskCard = details => card("Disk", facts({
  ...(details.disk.directories?.length ?? 0) > 1 ? {} : {
    "Directory": name(details.disk.data_directory),
    "Free": `${bytes(details.disk.available_bytes)} of ${bytes(details.disk.total_bytes)}`,
  },
  "Logs": bytes(details.disk.logs_bytes),
  "Not in segments yet": bytes(details.disk.unflushed_bytes),
  "Segments": count(details.disk.segments),
  "Journal files": `${metric(details, "troupe_journal_files")} of ${metric(details, "troupe_journal_files_limit")}`,
}));

/** @param {DataDirectory[]} directories */
const directoriesCard = directories => directories.length > 1 && card("Data directories",
  table("Data directories", directories, [
    { title: "Directory", sort: "path", cell: one => name(one.path) },
    { title: "State", cell: one => one.online ? "Online" : "Failed" },
    numberColumn("Replicas", "replicas"), numberColumn("Moving in", "future_replicas"),
    { title: "Free", numeric: true, cell: one => one.online ? `${bytes(one.available_bytes)} of ${bytes(one.total_bytes)}` : "–" },
  ]),
  ...directories.filter(one => !one.online).map(one => note(`${one.path} has failed: ${one.failure}`)));

/** @param {NodeDetails} details */
const memoryCard = details => card("Memory", facts({
  "Resident": bytes(metric(details, "process_resident_memory_bytes")),
  "Cache": `${bytes(metric(details, "troupe_cache_bytes"))} of ${bytes(metric(details, "troupe_cache_limit_bytes"))}`,
  "In-flight requests": bytes(metric(details, "troupe_kafka_waiting_request_bytes")),
  "Unsent responses": bytes(metric(details, "troupe_kafka_unsent_bytes")),
}));

/** @param {NodeDetails} details */
const connectionsCard = ({ clients }) => card("Connections",
  table("Connections", clients.connections, [
    { title: "Client", sort: "client", cell: one => name(one.client || "(no client id)") },
    { title: "User", sort: "user", cell: one => name(one.user || "–") },
    { title: "Address", sort: "peer", cell: one => one.peer },
    numberColumn("Requests", "requests"), numberColumn("In flight", "waiting_requests"),
    numberColumn("Received", "received_bytes", bytes), numberColumn("Sent", "sent_bytes", bytes),
  ], { empty: "No client is connected." }),
  clients.count > clients.connections.length && note(`The oldest ${count(clients.connections.length)} of ${count(clients.count)}.`));

/** @param {{query: Fields, cluster?: Cluster}} props */
export function NodePage({ query, cluster }) {
  const id = query.name;
  const recent = useRef(/** @type {NodeDetails[]} */ ([]));
  const poll = usePoll("node", { id }, details => {
    recent.current = [...recent.current, details].slice(-LATENCY_POLLS);
    sample(`cpu ${id}`, metric(details, "process_cpu_seconds_total"));
    sample(`requests ${id}`, metric(details, "troupe_kafka_requests_total"));
  });
  return page(`Node ${id}`, drainAction(Number(id), cluster), loaded(poll, details => [
    tiles({
      "Version": details.node.version,
      "Uptime": duration(details.node.now_ms - 1000 * metric(details, "process_start_time_seconds")),
      "CPU, of one core": percent(counterRate(`cpu ${id}`)),
      "Requests": rate(counterRate(`requests ${id}`)),
      "Connections": count(details.clients.count),
      "Open files": count(metric(details, "process_open_fds")),
    }),
    tabs("node", query, {
      Metrics: [directoriesCard(details.disk.directories ?? []), trafficCharts(`node ${id}`),
        columns(latencyCard(recent.current[0], details), diskCard(details), memoryCard(details))],
      Connections: connectionsCard(details),
      Supervision: columns(card("Supervision", supervisionTree(details)), card("Failures and restarts", supervisionEvents(details))),
      Configuration: h(Configs, { type: "broker", name: id }),
    }),
  ]));
}
