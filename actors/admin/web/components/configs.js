// The configs of a topic, a broker or a group.
import { usePoll } from "../core/api.js";
import { bytes, duration, matches } from "../core/format.js";
import { h } from "../core/preact.js";
import { badge, card, loaded, note, toolbar } from "./basics.js";
import { checkbox, input, select, useFilter } from "./forms.js";
import { ConfirmedChange } from "./previews.js";
import { table } from "./table.js";

/** @typedef {{type: "topic" | "broker" | "group", name: string}} Resource */

/** @param {Config} config */
function valueCell({ name, value }) {
  const number = Number(value);
  const format = (name.endsWith(".ms") && duration) || (name.endsWith(".bytes") && bytes);
  const hint = format && number >= 1000 && Number.isSafeInteger(number) && h("span", { class: "note" }, ` ${format(number)}`);
  return [h("code", null, value ?? "–"), hint];
}

/** @param {Resource} resource @param {Config} config */
function editAction(resource, config) {
  const request = (/** @type {Fields} */ fields) =>
    ({ ...resource, ...fields.scope === "cluster" && { name: "" }, configs: [[config.name, fields.inherit ? null : fields.value ?? ""]] });
  const done = (/** @type {Fields} */ { scope }) => `Changed ${config.name}${scope === "cluster" ? " for all brokers" : ""}.`;
  const isBroker = resource.type === "broker";
  const scopes = [["broker", `Broker ${resource.name} only`], ["cluster", "All brokers without a value of their own"]];
  const isOverridden = config.source === resource.type || (isBroker && config.source === "cluster");
  return h(ConfirmedChange, { label: "Edit", title: config.name, submit: "Save", look: "small", route: "configs/alter", request, done },
    note(config.documentation), input("Value", "value", { defaultValue: config.value }),
    isBroker && select("Apply to", "scope", config.source === "cluster" ? scopes.toReversed() : scopes),
    isOverridden && checkbox("Remove the override instead", "inherit"));
}

/** @param {Resource} resource */
export function Configs(resource) {
  const [filter, filterBox] = useFilter("Filter configs");
  const rank = (/** @type {Config} */ config) => Number(config.source === "default");
  return card("Configuration", toolbar(filterBox), loaded(usePoll("configs", resource), ({ configs }) =>
    table("Configuration", configs.filter(config => matches(config.name, filter)).sort((a, b) => rank(a) - rank(b)), [
      { title: "Name", sort: "name", cell: config => h("span", { title: config.documentation ?? "" }, config.name) },
      { title: "Value", cell: valueCell },
      { title: "Source", sort: "source", width: 7, cell: ({ source }) => badge(source, source === "default" ? "plain" : "good") },
      { title: "Change", width: 6.5, cell: config => (config.read_only ? note("read-only") : editAction(resource, config)) },
    ], { rowKey: config => config.name, empty: "No config matches." })));
}
