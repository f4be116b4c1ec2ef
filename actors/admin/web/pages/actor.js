// One placed actor and its instances.
import { badge, card, columns, facts, link, loaded, name, note, page, problem, stateBadge, tiles, toneOf, toolbar, warning } from "../components/basics.js";
import { lagChart } from "../components/chart.js";
import { Action } from "../components/forms.js";
import { PauseAction } from "../components/pause.js";
import { numberColumn, table } from "../components/table.js";
import { change, usePoll } from "../core/api.js";
import { bytes, count, plain, rate, sum, timestamp } from "../core/format.js";
import { counterRate, sample } from "../core/history.js";
import { h } from "../core/preact.js";
import { pageUrl } from "../core/router.js";
import { AskAction, StateCard } from "./actor_state.js";
import { windowsCard } from "./actor_windows.js";
import { failureCount, waitingLetters } from "./failures.js";

const SCRIPT_LINE = /\bscript:(\d+):/;

/** @param {Actor} actor */
export function sampleActor(actor) {
  sample(`lag actor ${actor.name}`, actor.lag);
  sample(`handled ${actor.name}`, sum(actor.instances.map(instance => instance.handled)));
}

/** @param {Actor} actor */
export const handledRate = actor => counterRate(`handled ${actor.name}`);

/** @param {Instance} one @returns {[string, Tone]} */
function instanceHealth({ state, open_calls: calls, call_error: error }) {
  return state === "running" && calls > 0 && error ? ["calls failing", "warn"] : [state || "unknown", toneOf(state)];
}

/** Green only if `troupe status` has nothing to say about how it runs, and no call is failing. @param {Actor} actor @returns {[string, Tone]} */
export function actorHealth({ state, problems, warnings, instances }) {
  if (problems.length > 0) return [state === "running" ? "has a problem" : state || "unknown", "bad"];
  if (state !== "running") return [state || "unknown", toneOf(state)];
  return instances.map(instanceHealth).find(([, tone]) => tone !== "good") ?? (warnings.length > 0 ? ["has a warning", "warn"] : [state, "good"]);
}

/** @param {Actor} actor */
function controls({ name: actor, paused }) {
  const done = (/** @type {string} */ verb) => `${verb} requested for ${actor}.`;
  const effects = { Pause: "Its instances commit and stop handling records until it is resumed.", Resume: "Its instances continue from their commits." };
  const restart = () => change("actors/restart", { name: actor }).then(() => done("Restart"));
  return [h(PauseAction, { routes: "actors", name: actor, isPaused: paused, effects, done }),
    h(Action, { label: "Restart", title: `Restart ${actor}`, run: restart }, note("Every instance restarts from its commits, including failed ones."))];
}

/** If its letters cannot be read, those that its instances have written since they started. @param {Actor} actor */
const deadLetters = actor => (actor.letters_to_replay == null
  ? failureCount(sum(actor.instances.map(instance => instance.dead_letters)), actor.name, actor.is_queue) : waitingLetters(actor, actor.is_queue));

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
]));

/** @param {Actor} actor @param {InputRecord} record */
function skipControls({ name: actor, letter_topic: letters }, record) {
  const where = `${record.topic}-${record.partition} offset ${record.offset}`;
  const run = () => change("actors/skip", { name: actor, ...record }).then(() => `${actor} will skip ${where}.`);
  const href = pageUrl("topic", { name: record.topic, partition: record.partition, offset: record.offset });
  return toolbar(h("span", null, "It is stuck on ", h("a", { href }, where)),
    record.topic && h(Action, { key: where, label: "Skip", title: `Skip ${where}`, look: "danger", run },
      letters ? note(`The record goes to ${letters}.`) : warning("The actor has no dead-letter topic, so it drops the record.")));
}

/** Each distinct error once, with the instances that have it. @param {Actor} actor */
function errorsOf({ instances, standbys, last_error: last, letter_errors: ofLetters = [] }) {
  const found = [
    ...instances.flatMap(one => [[one.last_error, `instance ${plain(one.instance)}`], [one.call_error, `a call of instance ${plain(one.instance)}`]]),
    ...standbys.map(one => [one.last_error, `the standby of instance ${one.standby_of}`]),
  ];
  const isNew = (/** @type {string} */ text) => !found.some(([other]) => other.includes(text));
  found.push(...ofLetters.filter(isNew).map(text => [text, "a dead letter, which may be from before the actor's last change"]));
  return [...new Set([last, ...found.map(([text]) => text)])].filter(Boolean)
    .map(text => ({ text, sources: found.filter(([other]) => other === text).map(([, source]) => source) }));
}

/** @param {Actor} actor */
function errorCard(actor) {
  const errors = errorsOf(actor);
  const stuck = actor.instances.flatMap(one => one.blocked_at ?? []);
  return errors.length + stuck.length > 0 && card("Errors",
    errors.map(({ text, sources }) => [note(sources.length > 0 ? `Last error of ${sources.join(", ")}` : "Last error"), h("pre", { class: "error" }, text)]),
    stuck.map(record => skipControls(actor, record)));
}

/** Marks the lines that its errors name. @param {Actor} actor */
function scriptCard(actor) {
  const failing = errorsOf(actor).map(({ text }) => Number(SCRIPT_LINE.exec(text)?.[1]));
  const lines = actor.configs["options.script"]?.trimEnd().split(/\r?\n/);
  return lines && card("Script", h("ol", { class: "script", tabIndex: 0 },
    lines.map((line, i) => h("li", { class: failing.includes(i + 1) ? "failing" : "" }, line))));
}

/** @param {Actor} actor */
const definitionCard = ({ name: group, configs, inputs, outputs }) => card("Definition", facts({
  ...Object.fromEntries(Object.entries(configs).filter(([key]) => key !== "options.script")),
  inputs: topicLinks(inputs), outputs: topicLinks(outputs), group: link("group", group),
}));

/** @param {{name: string}} props */
export function ActorPage(props) {
  const poll = usePoll("actor", { name: props.name }, sampleActor);
  const actions = poll.data && [
    poll.data.inputs.length > 0 && h(AskAction, { key: "Ask", name: props.name, isStateless: poll.data.is_stateless }),
    controls(poll.data),
  ];
  return page(props.name, actions, loaded(poll, actor => [
    actor.problems.map(problem),
    actor.warnings.map(warning),
    tiles({
      "State": badge(...actorHealth(actor)), "Handled": rate(handledRate(actor)), "Lag": count(actor.lag), "Restarts": count(actor.restarts),
      "Dead letters": deadLetters(actor),
    }),
    errorCard(actor),
    windowsCard(actor),
    columns(lagChart(`lag actor ${actor.name}`), definitionCard(actor)),
    scriptCard(actor),
    card("Instances", table("Instances", actor.instances, [
      { title: "Instance", width: 6, sort: "instance", cell: one => plain(one.instance) },
      { title: "Node", sort: "node", cell: one => name(one.node || "–") },
      { title: "State", width: 8, sort: "state", cell: one => badge(...instanceHealth(one)) },
      numberColumn("Lag", "lag"), numberColumn("Handled", "handled", count, 9),
      numberColumn("Given up", "dead_letters", count, 8),
      numberColumn("Store", "store_bytes", bytes), numberColumn("Version", "version"), numberColumn("Restarts", "restarts"),
    ])),
    actor.standbys.length > 0 && card("Standbys", table("Standbys", actor.standbys, [
      { title: "Instance", width: 6, sort: "standby_of", cell: one => plain(one.standby_of) },
      { title: "Node", width: 8, sort: "node", cell: one => name(one.node) },
      { title: "State", width: 8, sort: "state", cell: one => stateBadge(one.state) },
    ])),
    timeCard(actor.instances),
    callCard(actor.instances),
    h(StateCard, { key: "State", name: actor.name }),
  ]));
}
