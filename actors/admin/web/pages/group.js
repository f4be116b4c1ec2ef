// One consumer group or share group.
import { assignment, card, link, loaded, name, nodeLink, note, page, stateBadge, tabs, tiles } from "../components/basics.js";
import { lagChart } from "../components/chart.js";
import { Configs } from "../components/configs.js";
import { Action, numberInput, select, timeInput, valueOf } from "../components/forms.js";
import { numberColumn, table } from "../components/table.js";
import { change, post, usePoll } from "../core/api.js";
import { count, plain, plural, timestamp } from "../core/format.js";
import { h, useState } from "../core/preact.js";
import { navigate } from "../core/router.js";
import { failureCount } from "./failures.js";
import { groupKind, lagTrend, sampleGroup } from "./groups.js";

const TARGETS = [["earliest", "Earliest"], ["latest", "Latest"], ["offset", "An offset"], ["time", "A time"]];

/** Shows the new offsets before it applies them. @param {{group: GroupDetails}} props */
function ResetAction({ group }) {
  const [target, setTarget] = useState("earliest");
  const [preview, setPreview] = useState(/** @type {{request: string, offsets: OffsetChange[]} | null} */ (null));
  async function run(/** @type {Fields} */ { time, ...fields }) {
    const request = { name: group.name, value: time && new Date(time).getTime(), ...fields };
    if (preview?.request === JSON.stringify(request)) return `Reset ${plural((await change("groups/reset", request)).offsets.length, "offset")}.`;
    setPreview({ request: JSON.stringify(request), ...await post("groups/reset", { ...request, dry_run: true }) });
    return null;
  }
  function onOpen() {
    setPreview(null);
    setTarget("earliest");
  }
  return h(Action, { label: "Reset offsets", submit: preview ? "Apply" : "Preview", run, onOpen, onInput: () => setPreview(null) },
    select("Topic", "topic", [["", "All of the group's topics"], ...group.topics.map(topic => [topic.name, topic.name])]),
    numberInput("Partition", "partition", { placeholder: "All" }),
    select("Reset to", "to", TARGETS, { onChange: (/** @type {Event} */ event) => setTarget(valueOf(event)) }),
    target === "offset" && numberInput("Offset", "value", { required: true }),
    target === "time" && timeInput(),
    preview && table("New offsets", preview.offsets, [
      { title: "Topic", cell: row => name(row.topic) },
      numberColumn("Partition", "partition", plain), numberColumn("Current", "before", plain), numberColumn("New", "offset", plain),
    ]));
}

/** @param {GroupDetails} group */
function deleteAction(group) {
  async function run() {
    await change("groups/delete", { name: group.name });
    navigate(`${groupKind(group)}s`);
    return `Deleted group ${group.name}.`;
  }
  return h(Action, { label: "Delete", title: `Delete ${group.name}`, look: "danger", run }, note("This deletes the group's offsets and cannot be undone."));
}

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
], { empty: "The group has no offsets." }));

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
      State: stateBadge(group.state), Type: group.type, Members: count(group.member_count), Lag: count(group.lag), Trend: lagTrend(group),
      ...(group.failed === undefined ? {} : { Failed: failureCount(group.failed, group.name, true), Discarded: failureCount(group.discarded, group.name, true) }),
      ...(group.waiting_since_ms ? { "Waiting for a retry": count(group.waiting), "Waiting since": timestamp(group.waiting_since_ms) } : {}),
      Assignor: name(group.assignor || "–"), Coordinator: nodeLink(group.coordinator),
    }),
    lagChart(`lag group ${group.name}`),
    tabs(kind, query, { Offsets: offsetsCard(group), Members: membersCard(group), Configuration: h(Configs, { type: "group", name: group.name }) }),
  ]));
}
