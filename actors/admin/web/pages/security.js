// Users, ACLs and quotas, read-only.
import { card, loaded, name, page, tabs, toolbar } from "../components/basics.js";
import { useFilter } from "../components/forms.js";
import { table } from "../components/table.js";
import { usePoll } from "../core/api.js";
import { matches } from "../core/format.js";
import { h } from "../core/preact.js";

/** @param {{title: string, route: "users" | "acls" | "quotas", headings: string[]}} props */
function Listing({ title, route, headings }) {
  const [filter, filterBox] = useFilter("Filter");
  const columns = headings.map(heading => {
    const field = heading.toLowerCase().replace(" ", "_");
    return { title: heading, sort: field, cell: (/** @type {Query} */ row) => name(String(row[field] ?? "–") || "(default)") };
  });
  return card(title, toolbar(filterBox), loaded(usePoll(route), data =>
    table(title, Object.values(data).flat().filter(row => matches(Object.values(row).join(" "), filter)), columns)));
}

/** @param {Fields} query */
export const securityPage = query => page("Security", null, tabs("security", query, {
  Users: h(Listing, { title: "SCRAM users", route: "users", headings: ["User", "Mechanism", "Iterations"] }),
  ACLs: h(Listing, { title: "ACLs", route: "acls", headings: ["Principal", "Permission", "Operation", "Resource", "Pattern", "Name", "Host"] }),
  Quotas: h(Listing, { title: "Quotas", route: "quotas", headings: ["User", "Client id", "IP", "Quota", "Value"] }),
}));
