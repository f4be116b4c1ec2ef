// Cluster links: the list, and one link with its topics and groups.
import { closingActions, createLinkAction } from "../actions/link.js";
import { badge, card, facts, link, loaded, name, nodeLink, note, page, problem, tiles, toolbar } from "../components/basics.js";
import { useFilter } from "../components/forms.js";
import { PauseAction } from "../components/pause.js";
import { numberColumn, table } from "../components/table.js";
import { usePoll } from "../core/api.js";
import { byteRate, count, duration, matches } from "../core/format.js";
import { h } from "../core/preact.js";

const PROBLEMS_MAX = 20;

/** Of a link, a mirror or a group. @param {string} state */
function linkBadge(state) {
  const text = state.replaceAll("_", " ");
  if (/^(failed|conflict|unreachable)$/.test(state)) return badge(text, "bad");
  if (/^(active|mirroring|synced)$/.test(state)) return badge(text, "good");
  return badge(text, /^(promoted|moved|active_at_source)$/.test(state) ? "plain" : "warn");
}

/** @param {ClusterLink} one */
function stateOf(one) {
  if (!one.has_failed) return linkBadge(one.state);
  return linkBadge(one.problems.some(found => found.has_failed) ? "failed" : "unreachable");
}

/** @param {Maybe<number>} seconds */
const timeLeft = seconds => (seconds === 0 ? "0 s" : duration(seconds && seconds * 1000));

/** @returns {import("../components/table.js").Column<CopyProgress>[]} */
const progressColumns = () =>
  [numberColumn("Lag", "lag", count, 9), numberColumn("Rate", "bytes_per_second", byteRate, 8), numberColumn("Time left", "seconds_left", timeLeft)];

export function LinksPage() {
  return page("Links", createLinkAction(), card("Cluster links", loaded(usePoll("links"), data => table("Links", data.links, [
    { title: "Link", sort: "name", cell: one => link("link", one.name) },
    { title: "State", sort: "state", width: 9, cell: stateOf },
    { title: "Source", sort: "source", cell: one => name(one.source) },
    numberColumn("Topics", "topic_count"), numberColumn("Groups", "group_count"), ...progressColumns(),
    { title: "Problems", width: 7, numeric: true, cell: one => count(one.problems.length) },
  ], { rowKey: one => one.name, empty: "No links. A link mirrors topics from another cluster." }))));
}

/** @param {ClusterLink} one */
const pauseAction = one => h(PauseAction, {
  routes: "links", name: one.name, isPaused: one.state === "paused", done: verb => `${verb}d link ${one.name}.`,
  effects: { Pause: "The link stops copying records and group offsets. Its mirrors stay read-only.", Resume: "The link goes on copying." },
});

/** @param {ClusterLink} one */
function problemsOf({ problems }) {
  const worstFirst = problems.toSorted((a, b) => Number(b.has_failed) - Number(a.has_failed));
  return [worstFirst.slice(0, PROBLEMS_MAX).map(found => problem(found.text)),
    problems.length > PROBLEMS_MAX && note(`${count(problems.length - PROBLEMS_MAX)} more: see troupe link status.`)];
}

/** @param {ClusterLink} one */
function settingsCard({ settings, ...one }) {
  const chosen = (/** @type {string[]} */ patterns, /** @type {string[]} */ excluded = []) =>
    name((patterns.join(", ") || "None") + (excluded.length > 0 ? ` except ${excluded.join(", ")}` : ""));
  return card("Settings", facts({
    Source: name(one.source), "Source cluster": name(one.source_cluster_id), "Source config": name(settings.source_config || "None"),
    Topics: chosen(settings.topics, settings.exclude_topics), Groups: chosen(settings.groups, settings.exclude_groups), ACLs: chosen(settings.acls),
    "Rate limit": settings.rate_limit > 0 ? byteRate(settings.rate_limit) : "None", "Deleted records": settings.keep_deleted ? "Kept" : "Deleted here too",
  }));
}

/** @param {{query: Fields}} props */
export function LinkPage({ query }) {
  const poll = usePoll("link", { name: query.name });
  const [filter, filterBox] = useFilter("Filter topics and groups");
  const isShown = (/** @type {{name: string}} */ row) => matches(row.name, filter);
  const actions = poll.data && [/^(active|paused)$/.test(poll.data.state) && pauseAction(poll.data), poll.data.state !== "promoted" && closingActions(poll.data)];
  return page(query.name, actions, loaded(poll, one => [
    tiles({ State: stateOf(one), Lag: count(one.lag), Rate: byteRate(one.bytes_per_second), "Time left": timeLeft(one.seconds_left), Coordinator: nodeLink(one.coordinator) }),
    problemsOf(one),
    card("Topics", toolbar(filterBox), table("Mirrors", one.topics.filter(isShown), [
      { title: "Topic", sort: "name", cell: topic => (topic.state === "waiting" ? name(topic.name) : link("topic", topic.name)) },
      { title: "State", sort: "state", width: 10, cell: topic => linkBadge(topic.state) },
      { title: "Partitions", width: 7, numeric: true, cell: topic => count(topic.partitions.length || null) }, ...progressColumns(),
    ], { rowKey: topic => topic.name, empty: "No topics found." })),
    card("Groups", table("Groups", one.groups.filter(isShown), [
      { title: "Group", sort: "name", cell: group => link(group.is_share_group ? "queue" : "group", group.name) },
      { title: "State", sort: "state", width: 10, cell: group => linkBadge(group.state) },
      { title: "As of", width: 9, cell: group => (group.is_stale ? `${duration(group.age_ms)} ago` : "Now") },
      numberColumn("Partitions", "partitions"), numberColumn("Lag", "lag", count, 9),
      { title: "Can move", width: 7, numeric: true, cell: group => (group.can_move ? "Yes" : "No") },
    ], { rowKey: group => group.name, empty: "No groups found." })),
    settingsCard(one),
    one.notes.length > 0 && card("Notes", table("Notes", one.notes, [{ title: "Note", cell: text => text }])),
  ]));
}
