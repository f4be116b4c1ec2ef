// The causes and effects of a record, as `troupe trace` prints them.
import { button, loaded, note } from "../components/basics.js";
import { post, useOnce } from "../core/api.js";
import { h, useState } from "../core/preact.js";
import { pageUrl } from "../core/router.js";

/** @typedef {{topic: string, partition: number, offset: number}} Position */
/** @typedef {{depth: number, is_start: boolean, text: string, record: Position | null}} Step */
/** @typedef {{steps: Step[], partly_searched: string[]}} Trace */

const INDENTED_DEPTH_MAX = 20;

/** @param {Step} step */
function stepLine({ depth, is_start: isStart, text, record }) {
  const indent = "  ".repeat(Math.min(depth, INDENTED_DEPTH_MAX));
  if (isStart) return [`> ${indent}`, h("strong", { "aria-current": "true" }, text), "\n"];
  if (!record) return [`  ${indent}`, text, "\n"];
  const href = pageUrl("topic", { name: record.topic, partition: record.partition, offset: record.offset });
  return [`  ${indent}`, h("a", { href }, text), "\n"];
}

/** @param {Trace} trace */
const traceView = ({ steps, partly_searched: topics }) => [
  h("pre", { "aria-label": "Causes and effects", style: { whiteSpace: "pre" } }, steps.map(stepLine)),
  topics.length > 0 && note(`Only the likely places of ${topics.join(", ")} were searched. troupe trace --search reads more.`)];

/** @param {Position} position */
function Chain({ topic, partition, offset }) {
  const trace = useOnce(() => /** @type {Promise<Trace>} */ (post("records/trace", { topic, partition, offset })));
  return loaded(trace, traceView);
}

/** It reads other topics, so it waits for a click. @param {Position} position */
export function RecordTrace(position) {
  const [isWanted, setWanted] = useState(false);
  return h("div", null, h("h3", null, "Causes and effects"), isWanted ? h(Chain, position) : button("Trace", () => setWanted(true)));
}
