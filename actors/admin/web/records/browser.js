// The record browser of a topic.
import { button, card, loaded, note, problem, warning } from "../components/basics.js";
import { checkbox, input, numberInput, select, submitted, timeInput, valueOf } from "../components/forms.js";
import { table } from "../components/table.js";
import { plural, timestamp } from "../core/format.js";
import { h, useLayoutEffect, useRef, useState } from "../core/preact.js";
import { pageUrl, parseRoute, recalled, remember } from "../core/router.js";
import { Export } from "./export.js";
import { preview, RecordDialog } from "./record.js";
import { cursorOf, hasMore, usePage, useTail } from "./search.js";

const STARTS = [["newest", "Newest"], ["live", "Live tail"], ["oldest", "Oldest"], ["offset", "Offset"], ["time", "Time"]];
const FIELDS = [["", "Anywhere"], ["key", "Key"], ["value", "Value"], ["headers", "Headers"]];

/** The fields that a search has in its URL. The time is in milliseconds, so that a link means the same in any time zone. */
const URL_FIELDS = ["start", "offset", "time_ms", "partition", "filter", "field", "where", "regex", "uncommitted"];

/** `requests` has one entry for each page up to the current one. @param {string} topic */
function searchInUrl(topic) {
  const given = Object.fromEntries(Object.entries(parseRoute(location.hash).query).filter(([name]) => URL_FIELDS.includes(name)));
  const { start: named, ...fields } = given;
  const start = (fields.offset && "offset") || (fields.time_ms && "time") || (["live", "oldest"].includes(named) ? named : "newest");
  /** @type {object} */
  const request = { ...fields, topic, newest_first: start === "newest" || start === "live" };
  /** @type {object[]} */
  const laterPages = recalled("pages") ?? [];
  return { fields: { ...fields, start }, requests: [request, ...laterPages], isLive: start === "live", isPaused: false };
}

/** The search in words. @param {Fields} fields */
function described({ start, offset, time_ms: time, partition, filter, field, where, regex, uncommitted }) {
  const conditions = [
    partition && `in partition ${partition}`,
    offset && `from offset ${offset}`,
    time && `since ${timestamp(Number(time))}`,
    filter && `${regex === "true" ? "matching" : "containing"} "${filter}"${field ? ` in the ${field}` : ""}`,
    where && `with ${where}`,
  ].filter(Boolean);
  const subject = conditions.length > 0 ? `records ${conditions.join(", ")}` : "all records, without a filter";
  const kept = ["newest", "live"].includes(start) ? "newest" : "oldest";
  return `${subject}${uncommitted === "true" ? ", including uncommitted ones" : ""}. A limit keeps the ${kept}`;
}

/** @param {{partitions: number, initial: Fields, onSearch: (fields: Fields) => void}} props */
function SearchForm({ partitions, initial, onSearch }) {
  const [start, setStart] = useState(initial.start);
  const ref = useRef(/** @type {HTMLFormElement | null} */ (null));
  useLayoutEffect(() => {
    const time = new Date(Number(initial.time_ms)).toLocaleString("sv").replace(" ", "T");
    for (const [name, value] of Object.entries({ ...initial, time })) {
      const control = /** @type {Maybe<HTMLInputElement>} */ (ref.current?.elements.namedItem(name));
      if (control) Object.assign(control, control.type === "checkbox" ? { checked: value === "true" } : { value });
    }
  }, []);
  function onStart(/** @type {Event} */ event) {
    setStart(valueOf(event));
    // Once the form has been rendered without the previous start's input.
    if (!["offset", "time"].includes(valueOf(event))) setTimeout(() => /** @type {HTMLSelectElement} */ (event.target).form?.requestSubmit());
  }
  return h("form", { ref, class: "toolbar search", onSubmit: (/** @type {Event} */ event) => onSearch(submitted(event)) },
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

/** @param {Maybe<import("./tail.js").Tail>} tail @param {boolean} isPaused */
const tailStatus = (tail, isPaused) => note([isPaused ? "Paused" : "Following new records",
  tail?.behind ? `; ${plural(tail.behind, "offset")} behind` : "", tail?.skipped ? `; skipped ${plural(tail.skipped, "offset")} to keep up` : ""]);

/** @param {{topic: Topic}} props */
export function RecordBrowser({ topic }) {
  const [search, setSearch] = useState(() => searchInUrl(topic.name));
  const [visits, setVisits] = useState(0); // the form starts over when the user goes to another URL
  useLayoutEffect(() => {
    function follow() {
      setSearch(searchInUrl(topic.name));
      setVisits(n => n + 1);
    }
    addEventListener("hashchange", follow);
    return () => removeEventListener("hashchange", follow);
  }, []);
  function onSearch(/** @type {Fields} */ { time, ...fields }) {
    const url = pageUrl("topic", { name: topic.name, ...fields, time_ms: time && new Date(time).getTime() });
    if (url !== location.hash) history.pushState(null, "", url); // without a hashchange event, so the focus stays
    remember("pages", []);
    setSearch(searchInUrl(topic.name));
  }
  const [opened, open] = useState(/** @type {{record: LogRecord, topicId?: string} | null} */ (null));
  const { requests, isLive, isPaused } = search;
  const request = requests[requests.length - 1];
  const tail = useTail(isLive ? request : null, isPaused);
  const page = usePage(isLive ? null : request, isPaused);
  const { data, isBusy } = page;
  function turnTo(/** @type {object[]} */ pages) {
    setSearch({ ...search, requests: pages, isPaused: false });
    remember("pages", pages.slice(1));
  }
  const togglePause = () => setSearch({ ...search, isPaused: !isPaused });
  const controls = isLive ? [tailStatus(tail.data, isPaused), button("Pause", togglePause, { "aria-pressed": isPaused })] : [
    note([isBusy ? "Searching…" : `Page ${requests.length}`, data?.remaining ? ` · ${plural(data.remaining, "more offset")}` : ""]),
    isBusy && button("Stop", togglePause),
    button("Previous", () => turnTo(requests.slice(0, -1)), { disabled: requests.length === 1 }),
    button("Next", () => data && turnTo([...requests, { ...requests[0], ...cursorOf(data) }]), { disabled: isBusy || !data || !hasMore(data) }),
  ];
  /** @param {{records: LogRecord[], errors: string[]}} found @param {string | undefined} topicId @param {boolean} isOver */
  const results = ({ records, errors }, topicId, isOver) => [problem(errors.slice(0, 5).join("; ")), decodeNote(records),
    recordTable(records, record => open({ record, topicId }), isOver ? "No records found." : "No records so far.")];
  function content() {
    if (isPaused && !(isLive ? tail.data : data)) return note("Stopped before any record was found.");
    if (!isLive) return loaded(page, found => results(found, found.topic_id, !hasMore(found)));
    return loaded(tail, found => [found.isRecreated && warning("The topic was deleted and created again. The tail has started over."),
      results(found, found.topicId, false)]);
  }
  return card("Records",
    h("div", { class: "toolbar spread" },
      h(SearchForm, { key: visits, partitions: topic.partitions, initial: search.fields, onSearch }),
      h("div", { class: "toolbar" }, controls, h(Export, { topic: topic.name, request: requests[0], search: described(search.fields) }))),
    content(), opened && h(RecordDialog, { topic: topic.name, ...opened, onClose: () => open(null) }));
}
