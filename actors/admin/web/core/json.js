// Indents JSON text. It works on tokens, because parsing would round 64-bit numbers and reorder keys.
import { h } from "./preact.js";

const JSON_TOKEN = /"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s{}[\],:]+/g;
const DEPTH_MAX = 30;

/** The tokens with their spacing; the text alone if it is not JSON. @param {string} text */
function indentedTokens(text) {
  try {
    JSON.parse(text);
  } catch {
    return [text];
  }
  let depth = 0;
  const newline = (/** @type {number} */ level) => `\n${"  ".repeat(Math.min(level, DEPTH_MAX))}`;
  return (text.match(JSON_TOKEN) ?? []).map(token => {
    if (token === "{" || token === "[") return token + newline(++depth);
    if (token === "}" || token === "]") return newline(--depth) + token;
    if (token === ",") return token + newline(depth);
    return token === ":" ? ": " : token;
  });
}

/** @param {string} text */
export const indentJson = text => indentedTokens(text).join("");

/** Indented, with coloured keys. @param {string} text */
export const highlightJson = text =>
  indentedTokens(text).map((token, i, tokens) => (tokens[i + 1] === ": " ? h("span", { class: "json-key" }, token) : token));
