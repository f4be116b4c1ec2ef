// A directed graph, laid out by dagre. The layout changes only when vertices or edges do.
import { h, useMemo, useState } from "../core/preact.js";
import { button, name as shortened, toolbar } from "./basics.js";

const WIDTH = 208;
const HEIGHT = 68;
const SCALE_MIN = 0.6;

/** @typedef {{url: string, kind: string, name: string, status: string, detail: string, tone: Tone}} Vertex */
/** @typedef {{from: string, to: string, isActive: boolean, isDeadLetter?: boolean}} Edge between URLs */

/** @param {Vertex[]} vertices @param {Edge[]} edges */
function layOut(vertices, edges) {
  const graph = new dagre.graphlib.Graph().setGraph({ rankdir: "LR", nodesep: 20, ranksep: 56, marginx: 6, marginy: 6 });
  for (const vertex of vertices) graph.setNode(vertex.url, { width: WIDTH, height: HEIGHT });
  for (const edge of edges) graph.setEdge(edge.from, edge.to, {});
  dagre.layout(graph);
  return graph;
}

/** A curve from side to side, through the bends that lead it around other vertices. @param {ReturnType<typeof layOut>} layout @param {Edge} edge */
function edgePath(layout, edge) {
  const [from, to] = [layout.node(edge.from), layout.node(edge.to)];
  const [side, shift] = to.x > from.x ? [WIDTH / 2, 0] : [-WIDTH / 2, HEIGHT / 4];
  /** @type {{x: number, y: number}[]} */
  const route = layout.edge(edge.from, edge.to).points;
  const bends = route.slice(1, -1).filter((_, i) => i % 2 === 1);
  const points = [{ x: from.x + side, y: from.y + shift }, ...bends.flatMap(({ x, y }) => [{ x: x - side, y }, { x: x + side, y }]),
    { x: to.x - side, y: to.y + shift }];
  return points.map(({ x, y }, i) => {
    const before = points[i - 1];
    return before ? `C${(before.x + x) / 2},${before.y} ${before.x},${y} ${x},${y}` : `M${x},${y}`;
  }).join("");
}

/** @param {Vertex} vertex @param {{x: number, y: number}} center */
const vertexBox = ({ url, kind, name, status, detail, tone }, { x, y }) =>
  h("a", { key: url, href: url, class: `vertex ${kind} ${tone}`, transform: `translate(${x - WIDTH / 2} ${y - HEIGHT / 2})` },
    h("title", null, `${kind} ${name}: ${status}, ${detail}`),
    h("rect", { width: WIDTH, height: HEIGHT, rx: kind === "topic" ? 3 : 14 }),
    h("foreignObject", { x: 11, y: 7, width: WIDTH - 22, height: HEIGHT - 10 },
      h("p", { class: "line status" }, `${kind} · ${status}`), shortened(name), h("p", { class: "line" }, detail)));

/** @param {{vertices: Vertex[], edges: Edge[], children?: Content}} props */
export function Graph({ vertices, edges, children }) {
  const [scale, setScale] = useState(/** @type {number | null} */ (null));
  const shape = JSON.stringify([vertices.map(vertex => vertex.url), edges.map(edge => [edge.from, edge.to])]);
  const layout = useMemo(() => layOut(vertices, edges), [shape]);
  const { width = 0, height = 0 } = layout.graph();
  const style = { width: scale ? `${width * scale}px` : `clamp(${width * SCALE_MIN}px, 100%, ${width}px)` };
  return h("div", { class: "stack" },
    toolbar(children, button("Zoom out", () => setScale(Math.max((scale ?? 0.7) / 1.3, 0.1))),
      button("Zoom in", () => setScale(Math.min((scale ?? 1) * 1.3, 3))), button("Fit", () => setScale(null))),
    vertices.length > 0 && h("div", { class: "graph" },
      h("svg", { viewBox: `0 0 ${width} ${height}`, style, role: "group", "aria-label": "Topics, actors and groups" },
        h("marker", { id: "arrow", viewBox: "0 0 8 8", refX: 8, refY: 4, markerWidth: 5, markerHeight: 5, orient: "auto" }, h("path", { d: "M0,0L8,4L0,8z" })),
        edges.map(edge => h("path", {
          d: edgePath(layout, edge), "marker-end": "url(#arrow)", class: `edge ${edge.isActive ? "active" : ""} ${edge.isDeadLetter ? "dead-letter" : ""}`,
        })),
        vertices.map(vertex => vertexBox(vertex, layout.node(vertex.url))))));
}
