// The dead letters of an actor or a queue that no replay has passed yet.
import { button, card, link, loaded, note, page, toolbar, warning } from "../components/basics.js";
import { fieldGrid, input, numberInput } from "../components/forms.js";
import { PreviewedChange } from "../components/previews.js";
import { table } from "../components/table.js";
import { usePoll } from "../core/api.js";
import { countAtLeast, plural, timestamp } from "../core/format.js";
import { h, useState } from "../core/preact.js";
import { pageUrl } from "../core/router.js";
import { preview, RecordDialog } from "../records/record.js";

const POLL_MS = 10000;

/** @typedef {{count: number, passed: number, warnings: string[], has_more: boolean, other_groups?: string[], overwrites?: string[]}} Report */

/** @param {string} name @param {boolean} isQueue */
export const failuresUrl = (name, isQueue) => pageUrl(isQueue ? "queue-failures" : "actor-failures", { name });

/** @param {Maybe<number>} number @param {string} name @param {boolean} isQueue */
export const failureCount = (number, name, isQueue, isLowerBound = false) =>
  h("a", { href: failuresUrl(name, isQueue), class: number || isLowerBound ? "flagged" : "" }, countAtLeast(number, isLowerBound));

/** The letters that wait for a replay. @param {Actor | Group} owner @param {boolean} isQueue */
export const waitingLetters = (owner, isQueue) => failureCount(owner.letters_to_replay, owner.name, isQueue, owner.has_more_letters);

const selectionFields = () => fieldGrid(input("Key", "key", { placeholder: "All" }),
  input("JSON field", "where", { placeholder: "total>100" }), numberInput("At most", "count", { min: 1, placeholder: "All" }));

/** @param {Query} subject @param {"Replay" | "Skip"} label @param {DeadLetter} [letter] only this one */
function lettersAction(subject, label, letter) {
  const isSkip = label === "Skip";
  const letters = (/** @type {Report} */ report) => plural(report.count + (isSkip ? report.passed : 0), "dead letter");
  const which = letter ? `the dead letter at offset ${letter.offset} of partition ${letter.partition}` : `the dead letters of ${subject.name}`;
  const pageLook = isSkip ? "danger" : "primary";
  return h(PreviewedChange, {
    key: label, label, title: `${label} ${which}`, look: letter ? "small" : pageLook, route: `letters/${label.toLowerCase()}`, atOnce: Boolean(letter),
    request: fields => ({ ...subject, ...fields, partition: letter?.partition, offset: letter?.offset }),
    view: (/** @type {Report} */ report) => [
      h("p", null, `${letters(report)} would be ${isSkip ? "skipped" : "sent back"}.`),
      report.has_more && note("More may be waiting. Repeat this for them, or use the command line."),
      report.other_groups?.length ? warning(`Kafka clients in these groups read the same topic, and would get the jobs a second time: ${report.other_groups.join(", ")}.`) : null,
      ...(report.overwrites ?? []).map(text => warning(`Newer data may be lost: ${text}.`)),
      !isSkip && report.passed > 0 && note(`${plural(report.passed, "other")} cannot be replayed, and would be skipped.`)],
    isPossible: (/** @type {Report} */ report) => report.count + report.passed > 0,
    done: (/** @type {Report} */ report) =>
      [`${isSkip ? "Skipped" : "Sent back"} ${letters(report)}.`, ...report.warnings, report.has_more ? "More are waiting." : ""].join(" "),
  },
  note(isSkip ? "They stay in their topic, but no later replay sends them back." : `Each is sent back once, to ${subject.queue ? "the partition that it came from" : "this actor"}.`),
  letter ? preview(letter.value) : selectionFields());
}

/** @param {Query} subject @param {DeadLetter[]} letters @param {(letter: DeadLetter) => void} open */
const letterTable = (subject, letters, open) => table("Dead letters", letters, [
  { title: "Time", width: 13, cell: letter => button(timestamp(letter.timestamp_ms), () => open(letter), { class: "link", title: "Show the whole record" }) },
  { title: "Key", width: 10, cell: letter => preview(letter.key) },
  { title: "Value", width: 18, cell: letter => preview(letter.value) },
  { title: "Error", cell: letter => [h("code", { class: "wrapped" }, letter.error), !letter.can_be_replayed && note("Not replayed: it was an ask, or its input is gone.")] },
  { title: "Actions", width: 10, cell: letter => toolbar(letter.can_be_replayed && lettersAction(subject, "Replay", letter), lettersAction(subject, "Skip", letter)) },
], { rowKey: letter => `${letter.partition} ${letter.offset}`, empty: "No dead letter is waiting for a replay." });

/** @param {{name: string, queue: boolean}} subject */
export function FailuresPage({ name, queue }) {
  const poll = usePoll("letters", { name, queue }, undefined, POLL_MS);
  const [opened, open] = useState(/** @type {DeadLetter | null} */ (null));
  const actions = poll.data?.letters.length ? [lettersAction({ name, queue }, "Replay"), lettersAction({ name, queue }, "Skip")] : null;
  const owner = h("a", { href: pageUrl(queue ? "queue" : "actor", { name }) }, name);
  return page(`Failures of ${name}`, actions, loaded(poll, ({ topic, letters, has_more: hasMore }) => (topic ? [
    h("div", { class: "labelled" }, note(["The dead letters of ", owner, " are in"]), letters.length ? link("topic", topic) : h("span", null, topic)), // the first letter may create the topic
    card("Dead letters", letterTable({ name, queue }, letters, open), hasMore && note("Only the oldest are shown.")),
    opened && h(RecordDialog, { topic, record: opened, onClose: () => open(null) }),
  ] : warning([owner, ` has no dead-letter topic, so it keeps no failed records. To keep them, set ${queue ? "errors.deadletterqueue.topic.name" : "dead_letter_topic"}.`]))));
}
