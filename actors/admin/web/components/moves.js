// What the balancer is doing, and the replica moves in progress.
import { bytes, count, duration, percent, plural } from "../core/format.js";
import { h } from "../core/preact.js";
import { badge, card, link, note, problem } from "./basics.js";
import { table } from "./table.js";

/** @type {Record<string, Tone>} */
const TONES = { balanced: "good", paused: "bad", blocked: "bad", unknown: "warn" };

/** @type {Record<string, string>} */
const CAUSES = {
  manual: "Manual", internal_topic: "Internal topic grows", drain: "Drain", lost_broker: "Lost broker", disk: "Disk is filling",
  rack: "Spread over racks", replicas: "Even out replicas", bytes: "Even out bytes",
};

/** @param {Balancer} balancer */
function summary({ state, reason, moving, queued, bytes_left: left, time_left_ms: time }) {
  if (state === "off" && !reason) return "auto_balance is off.";
  const parts = [reason, moving > 0 && `${plural(moving, "partition")} moving`, queued > 0 && `about ${count(queued)} more to follow`,
    left > 0 && `${bytes(left)} to copy`, time && `about ${duration(time)} left`];
  return parts.filter(Boolean).join(" · ");
}

/** @param {Move[]} moves */
const moveTable = moves => table("Replica moves", moves, [
  { title: "Topic", sort: "topic", cell: move => link("topic", move.topic) },
  { title: "Partition", width: 5.5, numeric: true, cell: move => move.partition },
  { title: "From", width: 5, cell: move => move.removing.join(", ") || "–" },
  { title: "To", width: 5, cell: move => move.adding.join(", ") || "–" },
  { title: "Cause", width: 11, sort: "cause", cell: move => CAUSES[move.cause] ?? move.cause },
  { title: "Copied", width: 10, numeric: true, cell: ({ size_bytes: size, copied_bytes: copied }) => (size ? `${percent((copied ?? 0) / size)} of ${bytes(size)}` : "–") },
  { title: "Time left", sort: "time_left_ms", cell: move => (move.obstacle ? `Stalled: ${move.obstacle}` : duration(move.time_left_ms)) },
], { rowKey: move => `${move.topic}/${move.partition}` });

/** @param {Cluster["balancer"]} balancer */
export const balancerCard = balancer => card("Balancing", "error" in balancer ? problem(balancer.error) : [
  h("p", null, badge(balancer.state, TONES[balancer.state]), " ", summary(balancer)),
  balancer.drained.map(({ node, replicas }) => note(`Broker ${node} is ${replicas > 0 ? `being drained: ${plural(replicas, "replica")} left` : "drained"}.`)),
  balancer.pinned.length > 0 && note(`Partitions of ${plural(balancer.pinned.length, "topic")} are pinned.`),
  balancer.moves.length > 0 && moveTable(balancer.moves),
]);
