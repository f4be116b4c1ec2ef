// One record as text, indented JSON or hexadecimal.
import { button, facts, note, problem, toolbar } from "../components/basics.js";
import { Dialog } from "../components/forms.js";
import { table } from "../components/table.js";
import { messageOf, post } from "../core/api.js";
import { bytes, timestamp } from "../core/format.js";
import { h, useEffect, useMemo, useState } from "../core/preact.js";

const JSON_TOKEN = /"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s{}[\],:]+/g;
const INDENTED_MAX = 200000;
const DEPTH_MAX = 30;

/** Works on tokens, because parsing would round 64-bit numbers and reorder keys. @param {string} text */
function indentJson(text) {
  try {
    JSON.parse(text);
  } catch {
    return text;
  }
  let depth = 0;
  const newline = (/** @type {number} */ level) => `\n${"  ".repeat(Math.min(level, DEPTH_MAX))}`;
  return text.match(JSON_TOKEN)?.map((token, i, tokens) => {
    if (token === "{" || token === "[") return token + newline(++depth);
    if (token === "}" || token === "]") return newline(--depth) + token;
    if (token === ",") return token + newline(depth);
    if (token === ":") return ": ";
    return tokens[i + 1] === ":" ? h("span", { class: "json-key" }, token) : token;
  });
}

/** @param {Bytes} data */
const textOf = data => (data ? data.text ?? `0x${data.hex}` : h("i", { class: "note" }, "null"));

/** @param {Bytes} data */
export const preview = data => h("code", { class: "line" }, textOf(data));

/** @param {string} title @param {Bytes} data @param {boolean} isRaw */
function payload(title, data, isRaw) {
  if (!data) return [h("h3", null, title), preview(data)];
  const { text, hex = "", size_bytes: size } = data;
  const shownBytes = text === undefined ? hex.length / 2 : new Blob([text]).size;
  const content = text && !isRaw && text.length <= INDENTED_MAX ? indentJson(text) : text ?? hex.replace(/../g, "$& ");
  return [h("h3", null, title, h("span", { class: "note" }, ` ${bytes(size)}${hex && ", binary"}`)), h("pre", { "aria-label": title }, content),
    shownBytes < size && note(`Only the first ${bytes(shownBytes)} are shown.`)];
}

/** @param {string} topic @param {LogRecord} record */
function download(topic, record) {
  const href = URL.createObjectURL(new Blob([JSON.stringify({ topic, ...record }, null, 2)], { type: "application/json" }));
  Object.assign(document.createElement("a"), { href, download: `${topic}-${record.partition}-${record.offset}.json` }).click();
  URL.revokeObjectURL(href);
}

/** Loads the record again, because a list has only its start. @param {{topic: string, record: LogRecord, onClose: () => void}} props */
export function RecordDialog({ topic, record: listed, onClose }) {
  const { partition, offset } = listed;
  const [{ data: record = listed, error }, setWhole] = useState(/** @type {Poll<LogRecord>} */ ({}));
  const [isRaw, setRaw] = useState(false);
  useEffect(() => {
    post("records/search", { topic, partition, offset, to: { [partition]: offset + 1 }, limit: 1, uncommitted: true })
      .then(page => setWhole({ data: page.records[0], error: page.errors[0] }), cause => setWhole({ error: messageOf(cause) }));
  }, []);
  const payloads = useMemo(() => [payload("Key", record.key, isRaw), payload("Value", record.value, isRaw)], [record, isRaw]);
  return h(Dialog, { title: `Partition ${partition}, offset ${offset}`, onClose, wide: true }, problem(error),
    facts({ Timestamp: `${timestamp(record.timestamp_ms)} (${record.timestamp_ms})` }), payloads,
    record.headers.length > 0 && table("Headers", record.headers, [
      { title: "Header", width: 14, cell: header => h("code", null, textOf(header.key)) },
      { title: "Value", cell: header => h("code", null, textOf(header.value)) },
    ]),
    toolbar(button("Raw", () => setRaw(!isRaw), { "aria-pressed": isRaw }), button("Download", () => download(topic, record)), button("Close", onClose)));
}
