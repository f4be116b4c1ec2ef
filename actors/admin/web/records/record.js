// One record as text, indented JSON or hexadecimal.
import { button, facts, note, problem, toolbar } from "../components/basics.js";
import { Dialog, select, valueOf } from "../components/forms.js";
import { table } from "../components/table.js";
import { messageOf, post } from "../core/api.js";
import { bytes, timestamp } from "../core/format.js";
import { highlightJson } from "../core/json.js";
import { h, useEffect, useMemo, useState } from "../core/preact.js";
import { pageUrl } from "../core/router.js";
import { base64, downloadRecord, recordRequest } from "./export.js";
import { RecordTrace } from "./trace.js";

const INDENTED_MAX = 200000;

/** Removes a terminal's colour codes. @param {string} text */
const withoutColours = text => text.split("\x1b").map((part, i) => (i > 0 ? part.replace(/^(\[[\d;:]*[mK]|\(B)?/, code => (code ? "" : "␛")) : part)).join("");

/** @param {Bytes} data */
const textOf = data => (data ? data.decoded?.json ?? withoutColours(data.text ?? `0x${data.hex}`) : h("i", { class: "note" }, "null"));

/** @param {Bytes} data */
export const preview = data => h("code", { class: "line" }, textOf(data));

/** @param {string} text */
const indented = text => (text.length <= INDENTED_MAX ? highlightJson(text) : text);

/** @param {string} title @param {number} size @param {Decoded} decoded */
function decodedPayload(title, size, { schema_id: id, json, json_bytes: jsonBytes }) {
  const shownBytes = new Blob([json]).size;
  return [h("h3", null, title, h("span", { class: "note" }, ` ${bytes(size)}, `, h("a", { href: pageUrl("schema", { name: id }) }, `schema ${id}`))),
    h("pre", { "aria-label": title }, indented(json)), shownBytes < jsonBytes && note(`Only the first ${bytes(shownBytes)} of the JSON are shown.`)];
}

/** From hexadecimal digits. @type {Record<string, (hex: string) => string>} */
const BINARY_VIEWS = {
  hex: hex => hex.replace(/../g, "$& "),
  base64,
  integer: hex => ([4, 8, 16].includes(hex.length) ? String(BigInt.asIntN(hex.length * 4, BigInt(`0x${hex}`))) : "Not an integer of 2, 4 or 8 bytes"),
};

const hexOf = (text = "") => Array.from(new TextEncoder().encode(text), byte => byte.toString(16).padStart(2, "0")).join("");

/** @param {string} title @param {Bytes} data @param {string} view */
function payload(title, data, view) {
  if (!data) return [h("h3", null, title), preview(data)];
  if (data.decoded && !view) return decodedPayload(title, data.size_bytes, data.decoded);
  const { text, hex = "", size_bytes: size } = data;
  const shownBytes = text === undefined ? hex.length / 2 : new Blob([text]).size;
  const content = BINARY_VIEWS[view]?.(hex || hexOf(text))
    ?? (text && !view ? indented(withoutColours(text)) : text?.replaceAll("\x1b", "␛") ?? BINARY_VIEWS.hex(hex));
  return [h("h3", null, title, h("span", { class: "note" }, ` ${bytes(size)}${hex && ", binary"}`)), h("pre", { "aria-label": title }, content),
    shownBytes < size && note(`Only the first ${bytes(shownBytes)} are shown.`), data.decode_error && problem(`Not decoded: ${data.decode_error}`)];
}

/** Loads the record again, because a list has only its start. @param {{topic: string, topicId?: string, record: LogRecord, onClose: () => void}} props */
export function RecordDialog({ topic, topicId, record: listed, onClose }) {
  const { partition, offset } = listed;
  const [{ data: record = listed, error }, setWhole] = useState(/** @type {Poll<LogRecord>} */ ({}));
  const [view, setView] = useState("");
  useEffect(() => {
    post("records/search", recordRequest(topic, topicId, listed))
      .then(page => setWhole({ data: page.records[0], error: page.errors[0] }), cause => setWhole({ error: messageOf(cause) }));
  }, []);
  const download = () => downloadRecord(topic, topicId, record).catch(cause => setWhole({ data: record, error: messageOf(cause) }));
  const payloads = useMemo(() => [payload("Key", record.key, view), payload("Value", record.value, view)], [record, view]);
  return h(Dialog, { title: `Partition ${partition}, offset ${offset}`, onClose, wide: true }, problem(error),
    facts({ Timestamp: `${timestamp(record.timestamp_ms)} (${record.timestamp_ms})` }), payloads,
    record.headers.length > 0 && table("Headers", record.headers, [
      { title: "Header", width: 14, cell: header => h("code", null, textOf(header.key)) },
      { title: "Value", cell: header => h("code", null, textOf(header.value)) },
    ]),
    h(RecordTrace, { topic, partition, offset }),
    select("Show as", "view", [["", "Formatted"], ["raw", "Raw"], ["hex", "Hexadecimal"], ["base64", "Base64"], ["integer", "Integer"]],
      { onChange: (/** @type {Event} */ event) => setView(valueOf(event)) }),
    toolbar(button("Download", download), button("Close", onClose)));
}
