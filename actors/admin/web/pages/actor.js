// One placed actor and its instances.
import { card, columns, facts, link, loaded, name, note, page, problem, stateBadge, tiles } from "../components/basics.js";
import { lagChart } from "../components/chart.js";
import { Action } from "../components/forms.js";
import { numberColumn, table } from "../components/table.js";
import { change, usePoll } from "../core/api.js";
import { bytes, count, plain, rate, sum, timestamp } from "../core/format.js";
import { counterRate, sample } from "../core/history.js";
import { h } from "../core/preact.js";
import { AskAction, StateCard } from "./actor_state.js";
import { windowsCard } from "./actor_windows.js";

const CONTROLS = {
  Pause: "Its instances commit and stop handling records until it is resumed.",
  Resume: "Its instances continue from their commits.",
  Restart: "Every instance restarts from its commits, including failed ones.",
};

/** @param {Actor} actor */
export function sampleActor(actor) {
  sample(`lag actor ${actor.name}`, actor.lag);
  sample(`handled ${actor.name}`, sum(actor.instances.map(instance => instance.handled)));
}

/** @param {Actor} actor */
export const handledRate = actor => counterRate(`handled ${actor.name}`);

/** @param {Actor} actor @param {keyof CONTROLS} label */
function control(actor, label) {
  const run = () => change(`actors/${label.toLowerCase()}`, { name: actor.name }).then(() => `${label} requested for ${actor.name}.`);
  return h(Action, { key: label, label, title: `${label} ${actor.name}`, run }, note(CONTROLS[label]));
}

/** @param {string[]} topics */
const topicLinks = topics => (topics.length > 0 ? topics.map(topic => link("topic", topic)) : "–");

/** @param {Instance[]} instances */
const timeCard = instances => instances.some(one => one.timers > 0 || one.watermark_ms !== null || one.waits_for) && card("Time", table("Time", instances, [
  { title: "Instance", width: 6, sort: "instance", cell: one => plain(one.instance) },
  numberColumn("Timers and open windows", "timers", count, 14), numberColumn("Late records", "late_records", count, 9),
  { title: "Watermark", width: 14, sort: "watermark_ms", cell: one => (one.watermark_ms ? timestamp(one.watermark_ms) : "–") },
  { title: "Waits for", cell: one => one.waits_for || "–" },
]));

/** @param {Instance[]} instances */
const callCard = instances => instances.some(one => one.open_calls > 0) && card("Calls", table("Calls", instances, [
  { title: "Instance", width: 6, sort: "instance", cell: one => plain(one.instance) }, numberColumn("Open calls", "open_calls", count, 9),
  { title: "Oldest", width: 14, sort: "oldest_call_ms", cell: one => (one.oldest_call_ms ? timestamp(one.oldest_call_ms) : "–") },
  { title: "Its last error", cell: one => one.call_error },
]));

/** @param {{name: string}} props */
export function ActorPage(props) {
  const poll = usePoll("actor", props, sampleActor);
  const actions = poll.data && [
    poll.data.inputs.length > 0 && h(AskAction, { key: "Ask", name: props.name }),
    control(poll.data, poll.data.paused ? "Resume" : "Pause"), control(poll.data, "Restart"),
  ];
  return page(props.name, actions, loaded(poll, actor => [
    problem(actor.last_error && `Last error: ${actor.last_error}`),
    problem(actor.instances.find(one => one.problem)?.problem),
    tiles({
      "State": stateBadge(actor.state), "Handled": rate(handledRate(actor)), "Lag": count(actor.lag), "Restarts": count(actor.restarts),
      "Dead letters": count(sum(actor.instances.map(instance => instance.dead_letters))),
    }),
    windowsCard(actor),
    columns(lagChart(`lag actor ${actor.name}`), card("Definition",
      facts({ ...actor.configs, ...(actor.configs["options.script"] ? { "options.script": h("pre", null, actor.configs["options.script"]) } : {}),
        inputs: topicLinks(actor.inputs), outputs: topicLinks(actor.outputs), group: link("group", actor.name) }))),
    card("Instances", table("Instances", actor.instances, [
      { title: "Instance", width: 6, sort: "instance", cell: one => plain(one.instance) },
      { title: "Node", width: 8, sort: "node", cell: one => name(one.node || "–") },
      { title: "State", width: 8, sort: "state", cell: one => stateBadge(one.state) },
      numberColumn("Lag", "lag"), numberColumn("Handled", "handled", count, 9), numberColumn("Dead letters", "dead_letters", count, 8),
      numberColumn("Store", "store_bytes", bytes), numberColumn("Version", "version"), numberColumn("Restarts", "restarts"),
      { title: "Last error", cell: one => one.last_error },
    ])),
    actor.standbys.length > 0 && card("Standbys", table("Standbys", actor.standbys, [
      { title: "Instance", width: 6, sort: "standby_of", cell: one => plain(one.standby_of) },
      { title: "Node", width: 8, sort: "node", cell: one => name(one.node) },
      { title: "State", width: 8, sort: "state", cell: one => stateBadge(one.state) },
      { title: "Last error", cell: one => one.last_error },
    ])),
    timeCard(actor.instances),
    callCard(actor.instances),
    h(StateCard, { key: "State", name: actor.name }),
  ]));
}
