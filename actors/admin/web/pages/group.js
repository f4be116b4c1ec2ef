// One consumer group or share group.
import { assignment, card, link, loaded, name, nodeLink, note, page, stateBadge, tabs, tiles } from "../components/basics.js";
import { lagChart } from "../components/chart.js";
import { Configs } from "../components/configs.js";
import { numberInput, select, timeInput, valueOf } from "../components/forms.js";
import { discardsOr, PreviewedChange } from "../components/previews.js";
import { numberColumn, table } from "../components/table.js";
import { usePoll } from "../core/api.js";
import { count, plain, plural, timestamp } from "../core/format.js";
import { h, useState } from "../core/preact.js";
import { navigate } from "../core/router.js";
import { failureCount, waitingLetters } from "./failures.js";
import { groupKind, lagTrend, sampleGroup, totalLag } from "./groups.js";

const TARGETS = [["earliest", "Earliest"], ["latest", "Latest"], ["offset", "An offset"], ["time", "A time"]];

/** @param {{offsets: OffsetChange[], warnings: string[]}} preview */
const newOffsets = preview => [discardsOr("No record would be skipped.")(preview), table("New offsets", preview.offsets, [
  { title: "Topic", cell: row => name(row.topic) },
  numberColumn("Partition", "partition", plain), numberColumn("Current", "before", plain), numberColumn("New", "offset", plain),
])];

/** @param {{group: GroupDetails}} props */
function ResetAction({ group }) {
  const [target, setTarget] = useState("earliest");
  return h(PreviewedChange, {
    label: "Reset offsets", submit: "Apply", route: "groups/reset", view: newOffsets, onOpen: () => setTarget("earliest"),
    request: ({ time, ...fields }) => ({ name: group.name, value: time && new Date(time).getTime(), ...fields }),
    done: ({ offsets }) => `Reset ${plural(offsets.length, "offset")}.`,
  },
  select("Topic", "topic", [["", "All of the group's topics"], ...group.topics.map(topic => [topic.name, topic.name])]),
  numberInput("Partition", "partition", { placeholder: "All" }),
  select("Reset to", "to", TARGETS, { onChange: (/** @type {Event} */ event) => setTarget(valueOf(event)) }),
  target === "offset" && numberInput("Offset", "value", { required: true }),
  target === "time" && timeInput());
}

/** @param {GroupDetails} group */
const deleteAction = group => h(PreviewedChange, {
  label: "Delete", title: `Delete ${group.name}`, look: "danger", route: "groups/delete", atOnce: true,
  request: () => ({ name: group.name }), view: discardsOr("The group has no offsets."),
  done() {
    navigate(`${groupKind(group)}s`);
    return `Deleted group ${group.name}.`;
  },
}, note("This deletes the group's offsets and cannot be undone."));

/** @param {GroupDetails} group @param {{topic: string, partition: number}} row */
const ownersOf = (group, { topic, partition }) => group.members
  .filter(member => Object.hasOwn(member.assignment, topic) && member.assignment[topic].includes(partition))
  .map(member => member.client_id || member.id).join(", ");

/** @param {GroupDetails} group */
const offsetsCard = group => card("Offsets", table("Offsets", group.offsets, [
  { title: "Topic", sort: "topic", cell: row => link("topic", row.topic) },
  numberColumn("Partition", "partition", plain),
  { title: "Assigned to", cell: row => name(ownersOf(group, row) || "–") },
  numberColumn(group.type === "share" ? "Start offset" : "Committed", "offset", plain, 9),
  numberColumn("End offset", "end", plain, 9), numberColumn("Lag", "lag", count, 9),
], { empty: "The group has no offsets." }),
group.lag_is_partial && note("The lag leaves out partitions without a committed offset. Where a consumer starts there depends on its auto.offset.reset."));

/** @param {GroupDetails} group */
const membersCard = group => card("Members", table("Members", group.members, [
  { title: "Member", sort: "id", cell: member => [name(member.id), member.instance_id && note(`static: ${member.instance_id}`)] },
  { title: "Client", sort: "client_id", cell: member => name(member.client_id) },
  { title: "Host", sort: "host", width: 11, cell: member => member.host },
  { title: "Assignment", cell: member => assignment(member.assignment) },
], { empty: "The group has no members." }));

/** @param {{kind: string, query: Fields}} props */
export function GroupPage({ kind, query }) {
  const poll = usePoll("group", { name: query.name }, sampleGroup);
  return page(query.name, poll.data && [h(ResetAction, { group: poll.data }), deleteAction(poll.data)], loaded(poll, group => [
    tiles({
      State: stateBadge(group.state), Type: group.type, Members: count(group.member_count), Lag: totalLag(group), Trend: lagTrend(group),
      ...(group.failed === undefined ? {} : { Failed: waitingLetters(group, true), Discarded: failureCount(group.discarded, group.name, true) }),
      ...(group.waiting_since_ms ? { "Waiting for a retry": count(group.waiting), "Waiting since": timestamp(group.waiting_since_ms) } : {}),
      Assignor: name(group.assignor || "–"), Coordinator: nodeLink(group.coordinator),
    }),
    lagChart(`lag group ${group.name}`),
    tabs(kind, query, { Offsets: offsetsCard(group), Members: membersCard(group), Configuration: h(Configs, { type: "group", name: group.name }) }),
  ]));
}
