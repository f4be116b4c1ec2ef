// A list of consumer groups or share groups.
import { card, link, loaded, note, stateBadge, toolbar } from "../components/basics.js";
import { useFilter } from "../components/forms.js";
import { numberColumn, table } from "../components/table.js";
import { usePoll } from "../core/api.js";
import { countAtLeast, plural, rate } from "../core/format.js";
import { sample, slope } from "../core/history.js";
import { failureCount, waitingLetters } from "./failures.js";

const TOPICS_SHOWN = 2;
/** @type {import("../components/table.js").Column<Group>[]} */
const WAITING_COLUMNS = [numberColumn("Waiting", "waiting")];
/** @type {import("../components/table.js").Column<Group>[]} */
const FAILURE_COLUMNS = [
  { ...numberColumn("Failed", "letters_to_replay", undefined, 9), cell: group => waitingLetters(group, true) },
  { ...numberColumn("Discarded", "discarded"), cell: group => failureCount(group.discarded, group.name, true) },
];

/** @param {Group} group */
export const groupKind = group => (group.type === "share" ? "queue" : "group");

/** @param {Group} group */
export const sampleGroup = group => sample(`lag group ${group.name}`, group.lag);

/** Partitions without a committed offset are not in it. @param {Group} group */
export const totalLag = ({ lag, lag_is_partial: isPartial }) => countAtLeast(lag, lag !== null && isPartial);

/** @param {Group} group */
export function lagTrend(group) {
  const perSecond = slope(`lag group ${group.name}`);
  if (perSecond === null) return "–";
  return perSecond === 0 ? "steady" : `${perSecond > 0 ? "+" : "−"}${rate(Math.abs(perSecond))}`;
}

/** @param {Group} group */
const topicsCell = ({ topics, error }) => (error ? note(error)
  : [topics.slice(0, TOPICS_SHOWN).map(topic => link("topic", topic.name)), topics.length > TOPICS_SHOWN && note(`and ${topics.length - TOPICS_SHOWN} more`)]);

/** @param {{title: string, query: Query}} props */
export function GroupList({ title, query }) {
  const [filter, filterBox] = useFilter("Filter groups");
  const poll = usePoll("groups", { ...query, filter }, ({ groups }) => groups.forEach(sampleGroup));
  return card(title, toolbar(filterBox), loaded(poll, ({ groups, omitted }) => [
    omitted > 0 && note(`Not loaded: ${plural(omitted, "more group")}. Narrow the filter.`),
    table(title, groups, [
      { title: "Group", sort: "name", cell: group => link(groupKind(group), group.name) },
      { title: "State", sort: "state", width: 11, cell: group => stateBadge(group.state) },
      { title: "Type", sort: "type", width: 7, cell: group => group.type },
      { title: "Topics", cell: topicsCell },
      numberColumn("Members", "member_count"), { ...numberColumn("Total lag", "lag", undefined, 10), cell: totalLag },
      ...(groups.some(group => group.waiting) ? WAITING_COLUMNS : []),
      ...(groups.some(group => group.failed) ? FAILURE_COLUMNS : []),
      { title: "Trend", width: 7, numeric: true, cell: lagTrend },
    ], { rowKey: group => group.name, empty: `No ${title.toLowerCase()} found.` }),
  ]));
}
