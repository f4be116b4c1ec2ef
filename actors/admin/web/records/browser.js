// The record browser of a topic.
import { button, card, loaded, note, problem } from "../components/basics.js";
import { checkbox, input, numberInput, select, submitted, timeInput, valueOf } from "../components/forms.js";
import { table } from "../components/table.js";
import { plural, timestamp } from "../core/format.js";
import { h, useState } from "../core/preact.js";
import { preview, RecordDialog } from "./record.js";
import { useSearch } from "./search.js";

const STARTS = [["newest", "Newest"], ["live", "Live tail"], ["oldest", "Oldest"], ["offset", "Offset"], ["time", "Time"]];
const FIELDS = [["", "Anywhere"], ["key", "Key"], ["value", "Value"], ["headers", "Headers"]];

/** `requests` has one entry for each page up to the current one. @param {string} topic @param {Fields} fields */
function newSearch(topic, { start, time, regex, uncommitted, ...fields }) {
  /** @type {object} */
  const request = {
    ...fields, topic, regex: Boolean(regex), uncommitted: Boolean(uncommitted),
    newest_first: start === "newest" || start === "live", time_ms: time && new Date(time).getTime(),
  };
  return { requests: [request], isLive: start === "live", isPaused: false };
}

/** @param {{partitions: number, onSearch: (fields: Fields) => void}} props */
function SearchForm({ partitions, onSearch }) {
  const [start, setStart] = useState("newest");
  function onStart(/** @type {Event} */ event) {
    setStart(valueOf(event));
    // Once the form has been rendered without the previous start's input.
    if (!["offset", "time"].includes(valueOf(event))) setTimeout(() => /** @type {HTMLSelectElement} */ (event.target).form?.requestSubmit());
  }
  return h("form", { class: "toolbar search", onSubmit: (/** @type {Event} */ event) => onSearch(submitted(event)) },
    select("Start", "start", STARTS, { onChange: onStart }),
    start === "offset" && numberInput("Offset", "offset", { required: true }),
    start === "time" && timeInput(),
    numberInput("Partition", "partition", { max: partitions - 1, placeholder: "All" }),
    input("Contains", "filter", { type: "search" }), select("In", "field", FIELDS),
    input("JSON field", "where", { placeholder: "customer.country=DE" }),
    checkbox("Regex", "regex"), checkbox("Read uncommitted", "uncommitted"), h("button", { class: "primary" }, "Search"));
}

/** @param {LogRecord[]} records @param {(record: LogRecord) => void} open @param {string} empty */
const recordTable = (records, open, empty) => table("Records", records, [
  { title: "Time", width: 13, cell: record => button(timestamp(record.timestamp_ms), () => open(record), { class: "link", title: "Show the whole record" }) },
  { title: "Partition", width: 5.5, numeric: true, cell: record => record.partition },
  { title: "Offset", width: 8, numeric: true, cell: record => record.offset },
  { title: "Key", width: 12, cell: record => preview(record.key) },
  { title: "Value", cell: record => preview(record.value) },
  { title: "Headers", width: 5.5, numeric: true, cell: record => record.headers.length || "" },
], { rowKey: record => `${record.partition} ${record.offset}`, empty });

/** @param {LogRecord[]} records */
function decodeNote(records) {
  const cause = records.map(({ key, value }) => value?.decode_error ?? key?.decode_error).find(Boolean);
  return cause && note(`Some records are not decoded: ${cause}`);
}

/** @param {{topic: Topic}} props */
export function RecordBrowser({ topic }) {
  const [search, setSearch] = useState(() => newSearch(topic.name, { start: "newest" }));
  const [opened, open] = useState(/** @type {LogRecord | null} */ (null));
  const { requests, isLive, isPaused } = search;
  const state = useSearch(requests[requests.length - 1], isLive, isPaused);
  const { data, isBusy, skipped } = state;
  const turnTo = (/** @type {object[]} */ pages) => setSearch({ ...search, requests: pages, isPaused: false });
  const togglePause = () => setSearch({ ...search, isPaused: !isPaused });
  const controls = isLive ? [
    note([isPaused ? "Paused" : "Following new records", skipped ? `; skipped ${plural(skipped, "offset")} to keep up` : ""]),
    button("Pause", togglePause, { "aria-pressed": isPaused }),
  ] : [
    note([isBusy ? "Searching…" : `Page ${requests.length}`, data?.remaining ? ` · ${plural(data.remaining, "more offset")}` : ""]),
    isBusy && button("Stop", togglePause),
    button("Previous", () => turnTo(requests.slice(0, -1)), { disabled: requests.length === 1 }),
    button("Next", () => turnTo([...requests, { ...requests[0], from: data?.from, to: data?.to }]), { disabled: isBusy || !data?.remaining }),
  ];
  return card("Records",
    h("div", { class: "toolbar spread" },
      h(SearchForm, { partitions: topic.partitions, onSearch: fields => setSearch(newSearch(topic.name, fields)) }), h("div", { class: "toolbar" }, controls)),
    loaded(state, ({ records, errors, remaining }) =>
      [problem(errors.slice(0, 5).join("; ")), decodeNote(records),
        recordTable(records, open, remaining > 0 || isLive ? "No records so far." : "No records found.")]),
    opened && h(RecordDialog, { topic: topic.name, record: opened, onClose: () => open(null) }));
}
