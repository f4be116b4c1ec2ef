// Draining a broker.
import { note } from "../components/basics.js";
import { Action } from "../components/forms.js";
import { PreviewedChange } from "../components/previews.js";
import { change } from "../core/api.js";
import { plural } from "../core/format.js";
import { h } from "../core/preact.js";

/** @param {number} id @param {Maybe<Cluster>} cluster */
export function drainAction(id, cluster) {
  const broker = cluster?.brokers.find(one => one.node === id);
  if (!cluster || !broker || "error" in cluster.balancer) return null;
  const drained = cluster.balancer.drained.find(one => one.node === id);
  if (drained) {
    const run = () => change("brokers/undrain", { id }).then(() => `Broker ${id} can get replicas again.`);
    return [note(drained.replicas > 0 ? `Draining: ${plural(drained.replicas, "replica")} left` : "Drained"),
      h(Action, { label: "Undrain", title: `Undrain broker ${id}`, run }, note("The broker can get replicas again."))];
  }
  return h(PreviewedChange, {
    label: "Drain", title: `Drain broker ${id}`, route: "brokers/drain", atOnce: true, request: () => ({ id }),
    view: ({ replicas }) => h("p", null, `Broker ${id} can be drained: ${plural(replicas, "replica")} would move.`),
    done: () => `Broker ${id} is being drained.`,
  }, note("Moves all replicas to other brokers, and places no new ones here, also after restarts."));
}
