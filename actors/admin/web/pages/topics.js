// All topics. The server filters, sorts and pages them.
import { badge, card, link, loaded, page, toolbar } from "../components/basics.js";
import { checkbox, input, numberInput, parsePairs, textArea, useFilter } from "../components/forms.js";
import { ConfirmedChange } from "../components/previews.js";
import { numberColumn, table } from "../components/table.js";
import { usePoll } from "../core/api.js";
import { byteRate, bytes, count } from "../core/format.js";
import { h } from "../core/preact.js";
import { navigate, useRemembered } from "../core/router.js";

/** @param {Topic} topic @returns {[string, Tone]} */
export function topicHealth(topic) {
  if (topic.offline > 0) return [`${count(topic.offline)} offline`, "bad"];
  if (topic.unreachable > 0) return ["unknown", "warn"];
  return topic.under_replicated > 0 ? [`${count(topic.under_replicated)} under-replicated`, "warn"] : ["in sync", "good"];
}

/** @param {Fields} fields */
const topicRequest = fields => ({ ...fields, name: fields.name.trim(), configs: parsePairs(fields.configs) });

/** @param {Fields} fields */
function showCreated(fields) {
  const { name } = topicRequest(fields);
  navigate("topic", { name });
  return `Created topic ${name}.`;
}

export function TopicsPage() {
  const [internal, setInternal] = useRemembered("internal", false);
  const [view, setView] = useRemembered("view", /** @type {import("../components/table.js").View} */ ({ skip: 0, sort: "name" }));
  const [filter, filterBox] = useFilter("Filter topics", () => setView({ ...view, skip: 0 }));
  const poll = usePoll("topics", { filter, internal, ...view });
  const create = h(ConfirmedChange, { label: "Create topic", look: "primary", route: "topics/create", request: topicRequest, done: showCreated },
    input("Name", "name", { required: true }),
    numberInput("Partitions", "partitions", { min: 1, placeholder: "Cluster default" }),
    numberInput("Replication factor", "replication_factor", { min: 1, placeholder: "Cluster default" }),
    textArea("Configs, one name=value per line", "configs", { placeholder: "retention.ms=7d" }));
  return page("Topics", create, card("All topics",
    toolbar(filterBox, checkbox("Show internal topics", "internal", { checked: internal, onChange: () => setInternal(!internal) })),
    loaded(poll, ({ topics, count: total }) => table("Topics", topics.map(topic => ({ ...topic, ...topic.rates })), [
      { title: "Topic", sort: "name", cell: topic => h("div", { class: "labelled" }, link("topic", topic.name), topic.mirror && badge("mirror")) },
      numberColumn("Partitions", "partitions"),
      { title: "Replicas", width: 6, numeric: true, cell: topic => topic.replication_factor },
      numberColumn("Records, at most", "records", count, 10), numberColumn("Size", "size_bytes", bytes),
      numberColumn("In", "bytes_in", byteRate), numberColumn("Out", "bytes_out", byteRate),
      { title: "Health", sort: "health", width: 11, numeric: true, cell: topic => badge(...topicHealth(topic)) },
    ], { remote: { view, setView, total }, rowKey: topic => topic.name, empty: filter ? "No topic matches." : "There are no topics." }))));
}
