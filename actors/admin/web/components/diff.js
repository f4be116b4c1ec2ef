// The lines that differ between two texts, with some context.
import { plural } from "../core/format.js";
import { h, useMemo } from "../core/preact.js";
import { note } from "./basics.js";

const CONTEXT_LINES = 6;
const TIMEOUT_MS = 1000;

/** @param {string[]} lines */
const unchanged = lines => lines.map(line => h("span", null, `  ${line}`));

/** @param {string[]} lines @param {number} head how many to keep at the start @param {number} tail and at the end */
function folded(lines, head, tail) {
  const hidden = lines.length - head - tail;
  if (hidden <= CONTEXT_LINES) return unchanged(lines);
  return [unchanged(lines.slice(0, head)), h("span", { class: "note" }, `⋯ ${plural(hidden, "unchanged line")}`), unchanged(lines.slice(head + hidden))];
}

/** @param {string} text */
const linesOf = text => text.trimEnd().split(/\r?\n/);

/** A comma that appears because JSON got another member is no change. @param {string} a @param {string} b */
const isSameLine = (a, b) => a === b || a === `${b},` || `${a},` === b;

/** @param {string} before @param {string} after */
function differences(before, after) {
  const parts = Diff.diffArrays(linesOf(before), linesOf(after), { comparator: isSameLine, timeout: TIMEOUT_MS });
  if (!parts) return note("There are too many differences to show.");
  if (!parts.some(part => part.added || part.removed)) return note("The texts are equal.");
  return h("pre", { class: "schema diff", "aria-label": "Differences", tabIndex: 0 }, parts.map(({ added, removed, value: lines }, i) => {
    if (added || removed) return lines.map(line => (added ? h("ins", null, `+ ${line}`) : h("del", null, `- ${line}`)));
    return folded(lines, i === 0 ? 0 : CONTEXT_LINES, i === parts.length - 1 ? 0 : CONTEXT_LINES);
  }));
}

/** @param {{before: string, after: string}} props */
export const TextDiff = ({ before, after }) => useMemo(() => differences(before, after), [before, after]);
