// Users, ACLs, quotas and the clients' traffic.
import { card, facts, loaded, name, note, page, tabs, toolbar, warning } from "../components/basics.js";
import { Action, checkbox, fieldGrid, input, select, textArea, useFilter } from "../components/forms.js";
import { PreviewedChange } from "../components/previews.js";
import { numberColumn, table } from "../components/table.js";
import { change, usePoll } from "../core/api.js";
import { byteRate, count, matches, plural, rate } from "../core/format.js";
import { h } from "../core/preact.js";

const DEFAULT_ENTITY = "<default>";
const QUOTAS = ["producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate", "connection_creation_rate"];

/** @param {string} title @param {number} [width] */
function column(title, width) {
  const field = title.toLowerCase().replace(" ", "_");
  return { title, width, sort: field, cell: (/** @type {Query} */ row) => name(String(row[field] ?? "–") || "(default)") };
}

const USER_COLUMNS = [column("User"), column("Mechanisms"), column("Iterations")];
const ACL_COLUMNS = [column("Principal"), column("Permission", 6), column("Operation", 8.5), column("Resource", 8.5), column("Pattern", 5.5), column("Name"), column("Host", 8)];
const QUOTA_COLUMNS = [column("User"), column("Client id"), column("IP"), column("Quota"), column("Value")];

/** One row for each user, because its actions apply to all of its credentials. @param {Query[]} credentials @returns {Query[]} */
function userRows(credentials) {
  /** @type {Map<Query[string], Query[]>} */
  const byUser = new Map();
  for (const one of credentials) byUser.set(one.user, [...byUser.get(one.user) ?? [], one]);
  const listed = (/** @type {Query[]} */ own, /** @type {string} */ field) => [...new Set(own.map(one => one[field]))].join(", ");
  return [...byUser].map(([user, own]) => ({ user, essential: own[0].essential, mechanisms: listed(own, "mechanism"), iterations: listed(own, "iterations") }));
}

/** @param {number} existing */
const existingText = existing => `${plural(existing, "ACL")} ${existing === 1 ? "exists" : "exist"} already.`;

/** @param {typeof ACL_COLUMNS} columns @param {Query} row */
const rowFacts = (columns, row) => facts(Object.fromEntries(columns.map(one => [one.title, one.cell(row)])));

/** @param {string} route @param {object} body @param {string} done */
const sending = (route, body, done) => (/** @type {Fields} */ fields) => change(route, { ...body, ...fields }).then(() => done);

/** @param {string} [user] none for a new one */
function passwordAction(user) {
  async function run(/** @type {Fields} */ { password, repeated, ...fields }) {
    if (password !== repeated) throw new Error("The passwords differ.");
    await change(user ? "users/alter" : "users/create", { name: user ?? fields.name.trim(), password });
    return user ? `Changed the password of ${user}.` : `Created user ${fields.name}.`;
  }
  const secret = { type: "password", required: true, autocomplete: "new-password" };
  return h(Action, user ? { label: "Password", title: `Change the password of ${user}`, submit: "Save", look: "small", run } : { label: "Create user", look: "primary", run },
    !user && input("Name", "name", { required: true }), input("Password", "password", secret), input("Repeat the password", "repeated", secret));
}

/** @param {Query} row */
const userActions = ({ user, essential }) => [passwordAction(String(user)),
  h(Action, { label: "Delete", title: `Delete user ${user}`, look: "small", run: sending("users/delete", { name: user }, `Deleted user ${user}.`) },
    note("This deletes the user's credentials for all mechanisms. Its ACLs and quotas stay."),
    essential && [warning("This is your own user or a super user. You may lose access to the cluster."), checkbox("Delete it anyway", "", { required: true })])];

/** @param {string} label @param {string} field @param {object} [attributes] */
const names = (label, field, attributes) => textArea(label, field, { rows: 2, ...attributes });

const addAclsAction = () => h(PreviewedChange, {
  label: "Add ACLs", look: "primary", wide: true, route: "acls/create", request: fields => fields,
  view: ({ acls, existing }) => [table("New ACLs", acls, ACL_COLUMNS.map(one => ({ ...one, width: one.width ?? 8 })), { empty: "There is nothing to add." }),
    existing > 0 && note(existingText(existing))],
  isPossible: ({ acls }) => acls.length > 0,
  done: ({ acls, existing }) => `Added ${plural(acls.length, "ACL")}.${existing > 0 ? ` ${existingText(existing)}` : ""}`,
},
note("Write one name per line."),
fieldGrid(names("Principals", "principals", { required: true, placeholder: "Such as User:alice" }), names("Hosts", "hosts", { placeholder: "Any" }),
  names("Operations", "operations", { placeholder: "Such as read or write" }), names("Topics", "topics"), names("Groups", "groups"), names("Transactional ids", "transactional_ids")),
fieldGrid(checkbox("A producer's operations", "producer"), checkbox("A consumer's operations", "consumer"), checkbox("On the cluster", "cluster"),
  checkbox("The names are prefixes", "prefixed"), checkbox("Deny instead of allow", "deny")));

/** @param {Query} row */
const aclActions = row =>
  h(Action, { label: "Delete", title: "Delete this ACL", look: "small", run: sending("acls/delete", row, "Deleted the ACL.") }, rowFacts(ACL_COLUMNS, row));

/** @param {Query[string]} [current] */
const quotaValue = current => input("Value; a byte rate takes a unit, such as 10MiB", "value", { required: true, defaultValue: current });

const setQuotaAction = () => h(Action, { label: "Set quota", look: "primary", run: sending("quotas/set", {}, "Set the quota.") },
  note(`Name a user, a client id, both, or an IP address. ${DEFAULT_ENTITY} stands for each one without a quota of its own.`),
  input("User", "user"), input("Client id", "client_id"), input("IP", "ip"), select("Quota", "quota", QUOTAS.map(one => [one, one])), quotaValue());

/** @param {Query} row */
function quotaActions(row) {
  const which = Object.fromEntries(["user", "client_id", "ip", "quota"].map(field => [field, row[field] === "" ? DEFAULT_ENTITY : row[field]]));
  return [h(Action, { label: "Edit", title: "Change this quota", submit: "Save", look: "small", run: sending("quotas/set", which, "Changed the quota.") },
    rowFacts(QUOTA_COLUMNS, row), quotaValue(row.value)),
  h(Action, { label: "Delete", title: "Delete this quota", look: "small", run: sending("quotas/delete", which, "Deleted the quota.") }, rowFacts(QUOTA_COLUMNS, row))];
}

/** @param {{title: string, route: "users" | "acls" | "quotas", columns: typeof ACL_COLUMNS, add: Content, actions: (row: Query) => Content,
 *   rows?: (listed: Query[]) => Query[]}} props */
function Listing({ title, route, columns, add, actions, rows = listed => listed }) {
  const [filter, filterBox] = useFilter("Filter");
  const isShown = (/** @type {Query} */ row) => matches(columns.map(one => row[one.sort]).join(" "), filter);
  return card(title, h("div", { class: "toolbar spread" }, filterBox, add), loaded(usePoll(route), data =>
    table(title, rows(Object.values(data).flat()).filter(isShown), [...columns, { title: "Change", width: 12, cell: row => toolbar(actions(row)) }],
      { rowKey: row => JSON.stringify(row) })));
}

const Traffic = () => card("Traffic by client", toolbar(setQuotaAction()), loaded(usePoll("traffic"), ({ clients }) =>
  table("Traffic by client", clients.map(({ rates, ...one }) => ({ ...one, ...rates })), [column("User"), { ...column("Client id"), cell: one => name(one.client_id || "–") },
    numberColumn("Connections", "connections", count, 8), numberColumn("Requests", "requests", rate),
    numberColumn("In", "bytes_in", byteRate), numberColumn("Out", "bytes_out", byteRate)], { empty: "No client is connected." })));

/** @param {Fields} query */
export const securityPage = query => page("Security", null, tabs("security", query, {
  Users: h(Listing, { title: "SCRAM users", route: "users", columns: USER_COLUMNS, add: passwordAction(), actions: userActions, rows: userRows }),
  ACLs: h(Listing, { title: "ACLs", route: "acls", columns: ACL_COLUMNS, add: addAclsAction(), actions: aclActions }),
  Quotas: h(Listing, { title: "Quotas", route: "quotas", columns: QUOTA_COLUMNS, add: setQuotaAction(), actions: quotaActions }),
  Traffic: h(Traffic, null),
}));
