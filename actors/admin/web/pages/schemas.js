// The schema registry: its subjects, a subject's versions with their differences, and a schema by id.
import { FORMATS, registerAction, subjectActions } from "../actions/schema.js";
import { card, columns, link, loaded, note, page, tiles, toolbar } from "../components/basics.js";
import { TextDiff } from "../components/diff.js";
import { select, useFilter, valueOf } from "../components/forms.js";
import { table } from "../components/table.js";
import { usePoll } from "../core/api.js";
import { count, plain } from "../core/format.js";
import { indentJson } from "../core/json.js";
import { h, useMemo } from "../core/preact.js";
import { navigate, pageUrl, useRemembered } from "../core/router.js";

const POLL_MS = 10000; // a page of subjects costs the registry a request for each
const NO_REGISTRY = "This node has no schema registry. Set schema_registry_listener to run one, or schema_registry_url to use another.";

/** @param {{subject: string, version: number}} target */
const versionLink = ({ subject, version }) => h("a", { href: pageUrl("subject", { name: subject, version }) }, version);

/** @type {import("../components/table.js").Column<{subject: string, version: number}>[]} */
const VERSION_COLUMNS = [
  { title: "Subject", cell: one => link("subject", one.subject) },
  { title: "Version", width: 6, numeric: true, cell: versionLink },
];

/** @param {{schema: string, references: SchemaReference[]}} props */
function SchemaText({ schema, references }) {
  return card("Schema", h("pre", { class: "schema", "aria-label": "Schema text", tabIndex: 0 }, useMemo(() => indentJson(schema), [schema])),
    references.length > 0 && table("References", references, [{ title: "Reference", cell: one => h("code", null, one.name) }, ...VERSION_COLUMNS]));
}

/** The text to compare: a version may differ from another by its references alone. @param {SchemaVersion} version */
const comparable = ({ schema, references }) =>
  [indentJson(schema).trimEnd(), ...references.map(one => `reference ${one.name}: ${one.subject}, version ${one.version}`)].join("\n");

export function SubjectsPage() {
  const [view, setView] = useRemembered("view", { skip: 0 });
  const [filter, filterBox] = useFilter("Filter subjects", () => setView({ skip: 0 }));
  const poll = usePoll("subjects", { filter, ...view }, undefined, POLL_MS);
  return page("Schemas", poll.data?.registry === "built-in" && registerAction(), card("Subjects", toolbar(filterBox), loaded(poll, ({ registry, subjects, count: total }) => [
    registry === "external" && note("From the registry that schema_registry_url names. Change it with troupe schema."),
    table("Subjects", subjects, [
      { title: "Subject", cell: one => link("subject", one.subject) },
      { title: "Format", cell: one => (one.error ? note(one.error) : FORMATS[one.format ?? ""] ?? "–") },
      { title: "Latest version", width: 9, numeric: true, cell: one => plain(one.version) },
      { title: "Schema id", width: 8, numeric: true, cell: one => plain(one.id) },
    ], { remote: { view, setView, total }, rowKey: one => one.subject, empty: registry ? "No subjects found." : NO_REGISTRY }),
  ])));
}

/** @param {string} label @param {string} name @param {number[]} versions @param {number} chosen @param {Query} query */
const versionChoice = (label, name, versions, chosen, query) =>
  select(label, name, versions.toReversed().map(version => [String(version), String(version)]),
    { value: String(chosen), onChange: (/** @type {Event} */ event) => navigate("subject", { ...query, [name]: valueOf(event) }) });

/** @param {{query: Fields}} props */
export function SubjectPage({ query: { name, version, base: baseVersion } }) {
  const poll = usePoll("subject", { name, version, base: baseVersion }, undefined, POLL_MS);
  return page(name, poll.data?.editable && subjectActions(poll.data), loaded(poll, ({ versions, compatibility, shown, base }) => [
    tiles({ Format: FORMATS[shown.format], Versions: count(versions.length), "Schema id": shown.id, Compatibility: compatibility ?? "–" }),
    toolbar(versionChoice("Version", "version", versions, shown.version, { name }),
      base && versionChoice("Compared with", "base", versions, base.version, { name, version: shown.version })),
    columns(h(SchemaText, shown),
      base && card(`Changes from version ${base.version} to ${shown.version}`, h(TextDiff, { before: comparable(base), after: comparable(shown) }))),
  ]));
}

/** @param {{id: string}} props */
export function SchemaPage({ id }) {
  return page(`Schema ${id}`, null, loaded(usePoll("schema", { id }, undefined, POLL_MS), found => columns(h(SchemaText, found),
    card("Registered as", table("Versions", found.versions, VERSION_COLUMNS, { empty: "No subject has this schema any more." })))));
}
