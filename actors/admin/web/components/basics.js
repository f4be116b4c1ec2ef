// Small building blocks without state.
import { Fragment, h } from "../core/preact.js";
import { pageUrl } from "../core/router.js";

const SUFFIX_LENGTH = 8;
const LONG_TITLE_LENGTH = 80;

/** One line that loses its middle when it does not fit. @param {string} text */
export function name(text) {
  const characters = [...text];
  const suffix = characters.length > 2 * SUFFIX_LENGTH ? characters.splice(-SUFFIX_LENGTH).join("") : "";
  return h("span", { class: "name", title: text }, h("span", null, characters.join("")), h("span", null, suffix));
}

/** @param {"topic" | "group" | "queue" | "actor" | "link" | "subject"} page @param {string} text */
export const link = (page, text) => h("a", { href: pageUrl(page, { name: text }), "aria-label": text }, name(text));

/** @param {number} id */
export const nodeLink = id => h("a", { href: pageUrl("node", { name: id }) }, id);

/** @param {string} text @param {Tone} tone */
export const badge = (text, tone = "plain") => h("span", { class: `badge ${tone}` }, text);

/** Of a group, an actor or a transaction. @param {string} state @returns {Tone} */
export function toneOf(state) {
  if (/failed|unassigned|Dead/.test(state)) return "bad";
  if (/^(Stable|running|warm|CompleteCommit)$/.test(state)) return "good";
  return /^(Empty|paused|stopped|CompleteAbort)$/.test(state) ? "plain" : "warn";
}

/** @param {string} state */
export const stateBadge = state => badge(state || "unknown", toneOf(state));

/** @param {Content} text */
export const note = text => h("p", { class: "note" }, text);

/** @param {Maybe<Content>} message */
export const problem = message => (message ? h("p", { class: "problem", role: "alert" }, message) : null);

/** Needs attention, but is no failure. @param {Content} text */
export const warning = text => h("p", { class: "warning" }, text);

/** @param {string} label @param {() => void} onClick @param {object} [attributes] */
export const button = (label, onClick, attributes) => h("button", { type: "button", onClick, ...attributes }, label);

/** @param {Content[]} content */
export const toolbar = (...content) => h("div", { class: "toolbar" }, ...content);

/** @param {Content[]} content */
export const columns = (...content) => h("div", { class: "columns" }, ...content);

/** @param {string} title @param {Content[]} content */
export const card = (title, ...content) => h("section", { class: "card", "aria-label": title }, h("h2", null, title), ...content);

/** @param {string} title @param {Content} actions @param {Content[]} content */
export const page = (title, actions, ...content) =>
  h(Fragment, null, h("div", { class: "page-title" }, h("h1", { class: title?.length > LONG_TITLE_LENGTH ? "long" : "" }, title), toolbar(actions)), ...content);

/** @param {Record<string, Content>} entries */
export const facts = (entries, style = "facts") => h("dl", { class: style },
  Object.entries(entries).map(([term, value]) => h("div", null, h("dt", null, term), h("dd", null, value))));

/** @param {Record<string, Content>} entries */
export const tiles = entries => facts(entries, "tiles");

/** @param {Assignment} topics */
export const assignment = topics => Object.entries(topics).map(([topic, partitions]) =>
  h("div", { class: "assignment" }, link("topic", topic), h("span", { class: "note" }, partitions.join(", "))));

/**
 * The data of a poll, below its error if it is out of date.
 * @template T
 * @param {Poll<T>} poll
 * @param {(data: T) => Content} view
 */
export const loaded = ({ data, error }, view) => h(Fragment, null, problem(error),
  data ? h("div", { class: error ? "stack stale" : "stack" }, view(data)) : !error && h("p", { class: "note loading" }, "Loading…"));

/** @param {string} pageName @param {Fields} query @param {Record<string, Content>} panels */
export function tabs(pageName, query, panels) {
  const titles = Object.keys(panels);
  const current = titles.find(title => title.toLowerCase() === query.tab) ?? titles[0];
  const links = titles.map(title =>
    h("a", { href: pageUrl(pageName, { name: query.name, tab: title.toLowerCase() }), "aria-current": title === current }, title));
  return h(Fragment, null, h("nav", { class: "tabs", "aria-label": "Sections" }, links), h(Fragment, { key: current }, panels[current]));
}
