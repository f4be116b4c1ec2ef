// Saves the records of a search as JSON lines or CSV.
import { note } from "../components/basics.js";
import { Action, numberInput, select } from "../components/forms.js";
import { messageOf, post, Unavailable } from "../core/api.js";
import { bytes, plural } from "../core/format.js";
import { h, useEffect, useRef, useState } from "../core/preact.js";
import { cursorOf } from "./search.js";

const PAGE_RECORDS = 200;
const RECORDS_MAX = 100000;
const CHARACTERS_MAX = 256 * 2 ** 20;
/** The node sends no more headers than this in a list, and for a single record. */
const LISTED_HEADERS_MAX = 16;
const HEADERS_MAX = 1000;
/** Longer than a cluster takes to replace a leader that hangs. */
const PATIENCE_MS = 60000;
const RETRY_MS = 500;
const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** @param {string} name @param {string} type @param {string[]} parts */
function saveFile(name, type, parts) {
  const href = URL.createObjectURL(new Blob(parts, { type }));
  Object.assign(document.createElement("a"), { href, download: name }).click();
  URL.revokeObjectURL(href);
}

/** The request for one whole record. @param {string} topic @param {string | undefined} topicId @param {LogRecord} record */
export const recordRequest = (topic, topicId, { partition, offset }) =>
  ({ topic, topic_id: topicId, partition, offset, to: { [partition]: offset + 1 }, limit: 1, uncommitted: true });

/**
 * Repeats a request until every partition is read. Going on without one would fill the limit with the wrong records.
 * @param {object} request
 * @param {(cause: string) => void} onWait may throw to give up
 * @returns {Promise<RecordPage>}
 */
async function readPatiently(request, onWait) {
  const deadline = Date.now() + PATIENCE_MS;
  for (;;) {
    let cause;
    try {
      /** @type {RecordPage} */
      const page = await post("records/search", request);
      if (page.errors.length === 0) return page;
      if (page.unread.length === 0) throw new Error(`The export would be incomplete: ${page.errors[0]}`);
      [cause] = page.errors;
    } catch (error) {
      if (!(error instanceof Unavailable)) throw error;
      cause = messageOf(error);
    }
    if (Date.now() > deadline) throw new Error(`The export would be incomplete: ${cause}`);
    onWait(cause);
    await new Promise(resolve => { setTimeout(resolve, RETRY_MS); });
  }
}

/** @param {Bytes} data */
function isTruncated(data) {
  if (data?.decoded) return encoder.encode(data.decoded.json).length < data.decoded.json_bytes;
  return data !== null && (data.hex === undefined ? encoder.encode(data.text).length : data.hex.length / 2) < data.size_bytes;
}

/** @param {LogRecord} record @param {number} headersMax */
const isWhole = ({ key, value, headers }, headersMax) =>
  headers.length < headersMax && ![key, value, ...headers.flatMap(header => [header.key, header.value])].some(isTruncated);

/** @param {LogRecord} listed @param {() => Promise<RecordPage>} readAlone */
async function wholeRecord(listed, readAlone) {
  if (isWhole(listed, LISTED_HEADERS_MAX)) return listed;
  const { records: [record], errors } = await readAlone();
  if (record && isWhole(record, HEADERS_MAX)) return record;
  const cause = record ? "it is too large for the console; use troupe consume" : errors[0] ?? "it has been deleted";
  throw new Error(`Offset ${listed.offset} of partition ${listed.partition} cannot be exported: ${cause}.`);
}

/** The node also sends valid UTF-8 in hexadecimal, if it has control characters. @param {string} hex */
function utf8Of(hex) {
  try {
    return decoder.decode(Uint8Array.from(hex.match(/../g) ?? [], pair => parseInt(pair, 16)));
  } catch {
    return null;
  }
}

export const base64 = (hex = "") => btoa(hex.replace(/../g, pair => String.fromCharCode(parseInt(pair, 16))));

/** As `troupe consume --json` writes them. Decoded JSON is not parsed, which would round large numbers. @param {string} name @param {Bytes} data */
function members(name, data) {
  if (data?.decoded) return `"${name}_schema_id":${data.decoded.schema_id},"${name}":${data.decoded.json}`;
  const text = data?.hex === undefined ? data?.text ?? null : utf8Of(data.hex);
  const content = data && text === null ? { [`${name}_base64`]: base64(data.hex) } : { [name]: text };
  return JSON.stringify({ ...content, [`${name}_error`]: data?.decode_error }).slice(1, -1);
}

/** @param {LogRecord} record */
const headersJson = ({ headers }) => `[${headers.map(({ key, value }) => `{${members("key", key)},${members("value", value)}}`).join(",")}]`;

/** @param {string} topic @param {LogRecord} record */
const jsonLine = (topic, record) => `{"topic":${JSON.stringify(topic)},"partition":${record.partition},"offset":${record.offset},`
  + `"timestamp":${record.timestamp_ms},${members("key", record.key)},${members("value", record.value)},"headers":${headersJson(record)}}\n`;

/** Saves one record as a line of an export. @param {string} topic @param {string | undefined} topicId @param {LogRecord} listed */
export async function downloadRecord(topic, topicId, listed) {
  const record = await wholeRecord(listed, () => post("records/search", recordRequest(topic, topicId, listed)));
  saveFile(`${topic}-${record.partition}-${record.offset}.json`, "application/json", [jsonLine(topic, record)]);
}

/** What a spreadsheet would run as a formula, or turn into a number, a date or a boolean; and the apostrophe itself. */
const CONVERTED = /^(?:[\s=+\-@'#(.,%＝＋－＠\p{N}\p{Sc}]|(?:true|false)\s*$|(?:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*\W*\d)/iu;

/** @param {string} text */
const textCell = text => `"${CONVERTED.test(text) ? "'" : ""}${text.replaceAll('"', '""')}"`;

/** The content and its encoding. @param {Bytes} data */
function bytesCells(data) {
  if (!data) return ["", "null"];
  if (data.decoded) return [textCell(data.decoded.json), "json"];
  return data.text === undefined ? [textCell(base64(data.hex)), "base64"] : [textCell(data.text), "text"];
}

/** @param {string} topic @param {LogRecord} record */
const csvLine = (topic, record) => `${[textCell(topic), record.partition, record.offset, record.timestamp_ms < 0 ? "" : new Date(record.timestamp_ms).toJSON(),
  ...bytesCells(record.key), ...bytesCells(record.value), textCell(headersJson(record))].join(",")}\r\n`;

/** @type {Record<string, {type: string, head: string, line: typeof csvLine}>} */
const FORMATS = {
  jsonl: { type: "application/jsonl", head: "", line: jsonLine },
  // The byte order mark tells Excel that the file is UTF-8.
  csv: { type: "text/csv", head: "\uFEFFtopic,partition,offset,time,key,key_encoding,value,value_encoding,headers\r\n", line: csvLine },
};

/** Lives as long as the dialog. @param {{text: string, onClose: () => void}} props */
function Progress({ text, onClose }) {
  useEffect(() => onClose, []);
  return note(text || "The file has all pages, with whole records, oldest first.");
}

/** Saves nothing if a partition or a record cannot be read. @param {{topic: string, request: object, search: string}} props */
export function Export({ topic, request, search }) {
  const [progress, setProgress] = useState("");
  const closings = useRef(0);
  async function run(/** @type {Fields} */ { format, limit }) {
    const { type, head, line } = FORMATS[format];
    const opening = closings.current;
    const lines = [];
    let characters = 0;
    let cursor = {};
    /** @type {RecordPage} */
    let page;
    function onWait(/** @type {string} */ cause) {
      if (closings.current !== opening) throw new Error("The export was cancelled.");
      setProgress(`${plural(lines.length, "record")} so far. Waiting: ${cause}`);
    }
    do {
      page = await readPatiently({ ...request, ...cursor, long: true, limit: Math.min(PAGE_RECORDS, Number(limit) - lines.length) }, onWait);
      cursor = cursorOf(page);
      for (const record of page.records) {
        if (closings.current !== opening) return null;
        const alone = recordRequest(topic, page.topic_id, record);
        const text = line(topic, await wholeRecord(record, () => readPatiently(alone, onWait)));
        characters += text.length;
        if (characters > CHARACTERS_MAX) throw new Error(`The export exceeds ${bytes(CHARACTERS_MAX)}. Export fewer records, or use troupe consume.`);
        lines.push(text);
      }
      if (closings.current !== opening) return null;
      setProgress(`${plural(lines.length, "record")} so far, ${plural(page.remaining, "offset")} left.`);
    } while (page.remaining > 0 && lines.length < Number(limit));
    saveFile(`${topic}.${format}`, type, [head, ...("newest_first" in request && request.newest_first ? lines.reverse() : lines)]);
    return `Exported ${plural(lines.length, "record")}.${page.remaining > 0 ? ` The limit left out ${plural(page.remaining, "offset")}.` : ""}`;
  }
  return h(Action, { label: "Export", title: "Export records", onlyReads: true, run, onOpen: () => setProgress("") },
    h("p", null, `Exports the last search: ${search}.`),
    select("Format", "format", [["jsonl", "JSON lines"], ["csv", "CSV, for a spreadsheet"]]),
    numberInput("At most this many records", "limit", { min: 1, max: RECORDS_MAX, defaultValue: 10000, required: true }),
    h(Progress, { text: progress, onClose: () => { closings.current++; } }));
}
