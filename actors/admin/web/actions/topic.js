// The changes on a topic's page.
import { note, problem } from "../components/basics.js";
import { Action, checkbox, input, numberInput, select, splitPairs, textArea, timeInput, valueOf } from "../components/forms.js";
import { ConfirmedChange, discardsOr, PreviewedChange } from "../components/previews.js";
import { table } from "../components/table.js";
import { change, get, NotFound, useOnce } from "../core/api.js";
import { Fragment, h, useState } from "../core/preact.js";
import { navigate } from "../core/router.js";

const PLAIN = "plain"; // a subject is chosen as SUBJECT@VERSION

/** The latest version, or null without such a subject. @param {string} name */
const latestSchema = name => get("subject", { name }).then(({ shown }) => shown, cause => {
  if (cause instanceof NotFound) return null;
  throw cause;
});

/** Plain text is sent by default only once the topic is known to have no schema. @param {{title: string, lookup: Promise<SchemaVersion | null>}} props */
function Encoding({ title, lookup }) {
  const { data, error } = useOnce(() => lookup);
  const part = title.toLowerCase();
  if (error) return h(Fragment, null, problem(`The ${part}'s schema is unknown: ${error}`), checkbox(`Send the ${part} as plain text`, `${part}_schema`, { value: PLAIN }));
  if (data === null) return select(`${title} format`, `${part}_format`, ["text", "hex", "base64", "int16", "int32", "int64"].map(one => [one, one]));
  return data && h(Fragment, null,
    select(`${title} format`, `${part}_schema`,
      [[`${data.subject}@${data.version}`, `JSON, encoded with ${data.subject} version ${data.version}`], [PLAIN, "Plain text, which consumers of the schema cannot read"]]),
    data.format === "PROTOBUF" && input(`${title} message`, `${part}_message`, { placeholder: "The first in the schema" }));
}

/** @param {Topic} topic */
function Produce({ name, partitions }) {
  const [lookups, setLookups] = useState(/** @type {Record<string, Promise<SchemaVersion | null>>} */ ({}));
  const onOpen = () => setLookups({ key: latestSchema(`${name}-key`), value: latestSchema(`${name}-value`) });
  async function run(/** @type {Fields} */ { tombstone, value = "", headers, ...fields }) {
    /** @type {Query} */
    const record = { ...fields, topic: name, value: tombstone ? null : value };
    for (const part of ["key", "value"]) {
      const chosen = fields[`${part}_schema`];
      if (record[part] == null || chosen === PLAIN) Object.assign(record, { [`${part}_schema`]: null, [`${part}_message`]: null });
      else record[`${part}_schema`] = chosen ?? (await lookups[part])?.subject;
    }
    const written = await change("records/produce", { ...record, headers: splitPairs(headers) });
    return `Produced to partition ${written.partition} at offset ${written.offset}.`;
  }
  return h(Action, { label: "Produce", title: "Produce a record", look: "primary", run, onOpen },
    input("Key", "key", { placeholder: "null" }), h(Encoding, { title: "Key", lookup: lookups.key }),
    textArea("Value", "value", { rows: 7 }), h(Encoding, { title: "Value", lookup: lookups.value }), checkbox("Send a null value (tombstone)", "tombstone"),
    textArea("Headers, one name=value per line", "headers"), numberInput("Partition", "partition", { max: partitions - 1, placeholder: "By key" }));
}

const discards = discardsOr("No record would be deleted.");

/** @param {Topic} topic */
function DeleteRecords({ name, partitions }) {
  const [before, setBefore] = useState("offset");
  return h(PreviewedChange, {
    label: "Delete records", title: `Delete records of ${name}`, look: "danger", route: "records/delete",
    request: ({ partition, offset, time }) => ({ name, partition, offset, time_ms: time && new Date(time).getTime(), all: before === "end" }),
    view: preview => [discards(preview), table("New start offsets", Object.entries(preview.offsets), [
      { title: "Partition", cell: ([partition]) => partition }, { title: "Deleted before offset", numeric: true, cell: ([, offset]) => offset }])],
    isPossible: ({ warnings }) => warnings.length > 0,
    done: () => `Deleted records of ${name}.`,
  },
  select("Delete", "before", [["offset", "Before an offset"], ["time", "Before a time"], ["end", "All records"]],
    { value: before, onInput: (/** @type {Event} */ event) => setBefore(valueOf(event)) }),
  before === "offset" && numberInput("First offset to keep", "offset", { required: true }), before === "time" && timeInput(),
  numberInput("Partition", "partition", { max: partitions - 1, placeholder: "All" }));
}

/** @param {Topic} topic */
export function topicActions(topic) {
  const { name, partitions } = topic;
  const growth = {
    label: "Add partitions", route: "topics/partitions", consent: "Add them anyway",
    request: (/** @type {Fields} */ fields) => ({ ...fields, name }),
    done: (/** @type {Fields} */ fields) => `The topic now has ${fields.partitions} partitions.`,
  };
  const deletion = {
    label: "Delete", title: `Delete ${name}`, look: /** @type {const} */ ("danger"), route: "topics/delete", atOnce: true, request: () => ({ name }), view: discards,
    check(/** @type {Fields} */ fields) {
      if (fields.name.trim() !== name) throw new Error("The name does not match.");
    },
    done() {
      navigate("topics");
      return `Deleted topic ${name}.`;
    },
  };
  return [
    !topic.mirror && [h(Produce, topic),
      h(ConfirmedChange, growth, note("Keys will map to different partitions. This cannot be undone."),
        numberInput("New total", "partitions", { min: partitions + 1, required: true })),
      h(DeleteRecords, topic)],
    h(PreviewedChange, deletion, note("This deletes all of its records and cannot be undone."),
      input("Type the topic's name to confirm", "name", { required: true })),
  ];
}
