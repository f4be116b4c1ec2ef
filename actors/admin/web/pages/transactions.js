// Transactional ids, those with an open transaction first.
import { assignment, card, loaded, name, nodeLink, note, page, stateBadge, toolbar } from "../components/basics.js";
import { useFilter } from "../components/forms.js";
import { PreviewedChange } from "../components/previews.js";
import { numberColumn, table } from "../components/table.js";
import { usePoll } from "../core/api.js";
import { count, duration, plain, timestamp } from "../core/format.js";
import { h } from "../core/preact.js";

/** @param {Transaction} transaction */
const abortAction = ({ id }) => h(PreviewedChange, {
  label: "Abort", title: `Abort ${id}`, look: "small", route: "transactions/abort", atOnce: true, request: () => ({ id }),
  view: open => [h("p", null, `The transaction began at ${timestamp(open.started_ms)}.`), assignment(open.partitions)],
  done: () => `Fenced the producer of ${id}.`,
}, note("This aborts the open transaction and fences its producer, which then has to be restarted."));

export function TransactionsPage() {
  const [filter, filterBox] = useFilter("Filter transactional ids");
  return page("Transactions", null, card("Transactional ids", toolbar(filterBox), loaded(usePoll("transactions", { filter }), data => [
    data.count > data.transactions.length && note(`Showing ${count(data.transactions.length)} of ${count(data.count)}. Narrow the filter.`),
    table("Transactions", data.transactions, [
      { title: "Transactional id", sort: "id", cell: one => name(one.id) },
      { title: "State", sort: "state", width: 10, cell: one => stateBadge(one.state) },
      { title: "Partitions", cell: one => assignment(one.partitions ?? {}) },
      numberColumn("Open for", "open_ms", duration), numberColumn("Timeout", "timeout_ms", duration), numberColumn("Producer id", "producer_id", plain, 11),
      { title: "Coordinator", width: 7.5, numeric: true, cell: one => nodeLink(one.coordinator) },
      { title: "Action", width: 6.5, cell: one => one.state === "Ongoing" && abortAction(one) },
    ], { rowKey: one => one.id, empty: "No transactional ids found." }),
  ])));
}
