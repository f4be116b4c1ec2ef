// The frame around every page: navigation, the node's health and the user.
import { badge, button, note, page, problem } from "./components/basics.js";
import { sessionControls } from "./components/session.js";
import { repeat, send, usePoll } from "./core/api.js";
import { plural } from "./core/format.js";
import { sampleRates } from "./core/history.js";
import { h, render, SessionContext, useEffect, useState } from "./core/preact.js";
import { pageUrl, useRoute } from "./core/router.js";
import { ActorPage } from "./pages/actor.js";
import { FailuresPage } from "./pages/failures.js";
import { GroupPage } from "./pages/group.js";
import { GroupList } from "./pages/groups.js";
import { LinkPage, LinksPage } from "./pages/links.js";
import { NodePage } from "./pages/node.js";
import { overviewPage } from "./pages/overview.js";
import { SchemaPage, SubjectPage, SubjectsPage } from "./pages/schemas.js";
import { securityPage } from "./pages/security.js";
import { TopicPage } from "./pages/topic.js";
import { TopicsPage } from "./pages/topics.js";
import { TopologyPage } from "./pages/topology.js";
import { TransactionsPage } from "./pages/transactions.js";

const TOAST_MS = 8000;
const SECTIONS = ["Overview", "Topics", "Schemas", "Groups", "Queues", "Topology", "Transactions", "Links", "Security"];
/** @type {Fields} */
const PARENTS = { node: "overview", topic: "topics", subject: "schemas", schema: "schemas", group: "groups", queue: "queues", actor: "topology", link: "links",
  "actor-failures": "topology", "queue-failures": "queues" };

/** @param {string} name @param {Fields} query @param {Session} session @param {Poll<Cluster>} cluster */
function content(name, query, session, cluster) {
  switch (name) {
    case "overview": return session.describes_cluster ? overviewPage(cluster)
      : page("Overview", null, note("The overview needs Describe on the cluster. Topics, Groups and Queues show what you may access."));
    case "node": return h(NodePage, { query, cluster: cluster.data });
    case "topics": return h(TopicsPage, null);
    case "topic": return h(TopicPage, { query });
    case "schemas": return h(SubjectsPage, null);
    case "subject": return h(SubjectPage, { query });
    case "schema": return h(SchemaPage, { id: query.name });
    case "groups": return page("Groups", null, h(GroupList, { title: "Consumer groups", query: { share: false } }));
    case "queues": return page("Queues", null, h(GroupList, { title: "Share groups", query: { share: true } }));
    case "group":
    case "queue": return h(GroupPage, { kind: name, query });
    case "topology": return h(TopologyPage, { cluster: cluster.data });
    case "actor": return h(ActorPage, { name: query.name });
    case "actor-failures":
    case "queue-failures": return h(FailuresPage, { name: query.name, queue: name === "queue-failures" });
    case "transactions": return h(TransactionsPage, null);
    case "links": return h(LinksPage, null);
    case "link": return h(LinkPage, { query });
    case "security": return securityPage(query);
    default: return page("Not found", null, note("The console has no such page."));
  }
}

function Health() {
  const [{ status, problem_count: problems }, setState] = useState({ status: "connecting", problem_count: 0 });
  useEffect(() => repeat(async () => (await send("/health")).json(), ({ data }) => setState(data?.status ? data : { status: "unreachable" })), []);
  return h("span", { id: "state", role: "status" }, badge(status.replace("_", " "), status === "ready" ? "good" : "bad"),
    problems > 0 && h("a", { href: pageUrl("overview"), class: "badge bad" }, plural(problems, "problem")));
}

function Toast() {
  const [event, setEvent] = useState(/** @type {Event | null} */ (null));
  useEffect(() => addEventListener("toast", setEvent), []);
  useEffect(() => {
    const timer = setTimeout(() => setEvent(null), TOAST_MS);
    return () => clearTimeout(timer);
  }, [event]);
  return h("p", { id: "toast", role: "status" }, event instanceof CustomEvent && event.detail);
}

/** @param {string} section @param {Poll<Session>} session */
const header = (section, session) => h("header", null,
  button("Skip to the content", () => document.querySelector("main")?.focus(), { class: "skip" }),
  h("span", { class: "brand" }, h("img", { src: "/ui/icon.svg", alt: "" }), "Troupe"),
  h("nav", { "aria-label": "Pages" }, SECTIONS.map(title =>
    h("a", { href: pageUrl(title.toLowerCase()), "aria-current": title.toLowerCase() === section }, title))),
  h("div", { class: "toolbar", id: "who" }, sessionControls(session), h(Health, null)));

/** @param {Cluster} cluster */
function sampleCluster(cluster) {
  sampleRates("cluster", cluster.rates);
  for (const node of cluster.nodes) sampleRates(`node ${node.node}`, node.rates);
}

function App() {
  const { page: name, query } = useRoute();
  const sessionPoll = usePoll("session");
  const session = sessionPoll.isDenied ? null : sessionPoll.data;
  const cluster = usePoll("cluster", session?.describes_cluster ? {} : null, sampleCluster);
  const subject = query.name ?? SECTIONS.find(title => title.toLowerCase() === name) ?? "Not found";
  useEffect(() => {
    document.title = `${subject} · Troupe`;
    scrollTo(0, 0);
  }, [name, subject]);
  return h(SessionContext.Provider, { value: session }, header(PARENTS[name] ?? name, sessionPoll),
    h("main", { key: `${name} ${subject}`, class: "stack", tabIndex: -1 }, session ? content(name, query, session, cluster) : problem(sessionPoll.error)),
    h("footer", { class: "toolbar" }, session && note(`Troupe ${session.version} · cluster ${session.cluster_id}`),
      h("a", { href: "/metrics" }, "Metrics"), h("a", { href: "/ui/lib/licenses.txt" }, "Licences")),
    h(Toast, null));
}

render(h(App, null), /** @type {HTMLElement} */ (document.getElementById("app")));
