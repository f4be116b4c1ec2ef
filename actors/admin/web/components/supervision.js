// A node's supervision tree, and its failures.
import { duration, plural, timestamp } from "../core/format.js";
import { h } from "../core/preact.js";
import { badge, name, note } from "./basics.js";
import { table } from "./table.js";

const ROOT = "node_supervisor";

/** @param {NodeDetails} details @param {Content[]} placed list items for the node's worker */
export function supervisionTree({ supervision, parents }, placed = []) {
  // Actors that exist by the thousand are listed only after a failure, so a parent may be missing.
  const listed = new Set([ROOT, ...supervision.actors.map(one => one.actor)]);
  /** @param {string} kind @returns {string} */
  const listedParent = kind => (listed.has(parents[kind] ?? ROOT) ? parents[kind] ?? ROOT : listedParent(parents[kind]));
  const all = supervision.actors.map(one => ({ ...one, supervisor: listedParent(one.actor.split(" ")[0]) }));

  /** @param {string} supervisor @returns {Content} */
  const childrenOf = supervisor => h("ul", null,
    supervisor === "partition_manager" && h("li", { class: "note" }, plural(supervision.partitions, "partition")),
    supervisor === "worker" && placed,
    all.filter(one => one.supervisor === supervisor).map(one => h("li", null, name(one.actor),
      one.state === "waiting" ? badge("waiting to be restarted", "bad") : one.restarts > 0 && badge(plural(one.restarts, "restart"), "warn"),
      one.why && note(one.why), childrenOf(one.actor))));
  return h("div", { class: "tree", tabIndex: 0, role: "group", "aria-label": "Supervision tree" }, ROOT, childrenOf(ROOT));
}

/** @param {SupervisionEvent} event */
function eventCell({ what, why, restart_in_ms: delay }) {
  if (what !== "ended") return badge("restarted", "good");
  return [badge("exited", "bad"), note(why), note(delay === null ? "will not be restarted" : `restart in ${duration(delay)}`)];
}

/** @param {NodeDetails} details */
export function supervisionEvents({ events }) {
  const last = events.at(-1);
  return [
    h("p", { id: "announcement", class: "hidden", "aria-live": "polite" }, last && `${last.actor} ${last.what === "ended" ? "exited" : "restarted"}`),
    table("Failures and restarts", events.toReversed(), [
      { title: "Time", width: 8, cell: event => timestamp(event.when_ms) },
      { title: "Actor", cell: event => name(event.actor) },
      { title: "Event", cell: eventCell },
    ], { empty: "Nothing has failed since the node started." }),
  ];
}
