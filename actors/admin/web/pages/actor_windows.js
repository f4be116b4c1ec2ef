// The results of a windowed aggregate: closed windows from its output topic, and open ones from its state.
import { card, note, problem, toolbar } from "../components/basics.js";
import { windowChart } from "../components/chart.js";
import { input, select, valueOf } from "../components/forms.js";
import { usePoll } from "../core/api.js";
import { plural, sum } from "../core/format.js";
import { h, useMemo, useState } from "../core/preact.js";
import { useTail } from "../records/search.js";

const RESULTS_MAX = 500;
const LINES_MAX = 6;

/** @typedef {{key: string, start: number, end: number, numbers: Map<string, number>}} WindowResult */

/**
 * Empty for any other record. The bounds of an open window are beside its value.
 * @param {{key: Bytes, value: Bytes, start?: number, end?: number}} record @returns {WindowResult[]}
 */
function resultOf(record) {
  try {
    const { start = record.start, end = record.end, count, ...functions } = JSON.parse(record.value?.text ?? "");
    const numbers = new Map([["count", count]]);
    for (const [name, fields] of Object.entries(functions)) {
      for (const [field, value] of Object.entries(fields)) if (typeof value === "number") numbers.set(`${name} of ${field}`, value);
    }
    return [start, end, count].every(Number.isFinite) ? [{ key: record.key?.text ?? record.key?.hex ?? "", start, end, numbers }] : [];
  } catch {
    return [];
  }
}

/** A line has a gap where a window has no result. @param {WindowResult[]} results newest first @param {string} key @param {string} measure */
function pointsOf(results, key, measure) {
  const latest = new Map(results.filter(one => one.key === key).reverse().map(one => [one.start, one]));
  return [...latest.values()].sort((a, b) => a.start - b.start).flatMap((one, i, all) =>
    [...(all[i - 1]?.end < one.start ? [{ x: all[i - 1].end, y: NaN }] : []), { x: one.start, y: one.numbers.get(measure) ?? NaN }]);
}

/** @param {WindowResult[]} closed @param {WindowResult[]} opened @param {string} key @param {string} measure */
function lineOf(closed, opened, key, measure) {
  const data = pointsOf(closed, key, measure);
  const open = pointsOf(opened, key, measure);
  return { label: key, data, open, weight: sum([...data, ...open].map(point => Math.abs(point.y) || 0)) };
}

/** @param {{name: string, topic: string}} props */
function Windows({ name, topic }) {
  const [measure, setMeasure] = useState("count");
  const [filter, setFilter] = useState("");
  const request = useMemo(() => ({ topic, limit: RESULTS_MAX, field: "key", filter }), [topic, filter]);
  const { data, error } = useTail(request, false);
  const results = data?.records.flatMap(resultOf) ?? [];
  const unreadable = (data?.records.length ?? 0) - results.length;
  const state = usePoll("windows", { name, limit: RESULTS_MAX });
  const opened = (state.error ? [] : state.data?.windows ?? []).flatMap(resultOf).filter(one => one.key.toLowerCase().includes(filter.toLowerCase()));
  const all = [...results, ...opened];
  const measures = new Set(["count", ...all.flatMap(one => [...one.numbers.keys()]), measure]);
  const lines = [...new Set(all.map(one => one.key))].map(key => lineOf(results, opened, key, measure));
  const shown = lines.sort((a, b) => b.weight - a.weight).slice(0, LINES_MAX).sort((a, b) => a.label.localeCompare(b.label));
  return card("Windows", problem(error ?? data?.errors[0]),
    toolbar(select("Value", "measure", [...measures].map(one => [one, one]), { onChange: (/** @type {Event} */ event) => setMeasure(valueOf(event)) }),
      input("Key contains", "group", { onInput: (/** @type {Event} */ event) => setFilter(valueOf(event)) })),
    shown.length > 0 ? windowChart(shown) : data && note(filter ? "No result has such a key." : "No window has closed yet."),
    opened.length > 0 && note(`Rings are open windows, whose values may still change.${state.data?.has_more ? ` Only ${RESULTS_MAX} of them were read.` : ""}`),
    state.error && note(`Open windows are not shown: ${state.error}`),
    lines.length > LINES_MAX && note(`The ${LINES_MAX} largest of ${lines.length} groups in the last ${plural(all.length, "result")}.`),
    unreadable > 0 && note(`Left out: ${plural(unreadable, "record")} above 1 KiB or in another format.`));
}

/** @param {Actor} actor */
export function windowsCard({ name, windows_show_results, configs, outputs }) {
  const topic = outputs.find(one => one !== configs["options.late"]);
  return windows_show_results && topic && h(Windows, { key: topic, name, topic });
}
