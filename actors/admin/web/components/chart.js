// Time series, drawn by Chart.js.
import { byteRate, compact, rate } from "../core/format.js";
import { series } from "../core/history.js";
import { h, useLayoutEffect, useRef } from "../core/preact.js";
import { card, columns } from "./basics.js";

const SPAN_MIN_MS = 60000;

/** @typedef {(value: Maybe<number>) => string} Format */

/** @param {number | string} ms */
const clock = ms => new Date(Number(ms)).toLocaleTimeString("en-GB");

/** @param {string} name */
const themeColor = name => getComputedStyle(document.documentElement).getPropertyValue(`--${name}`).trim();

/** @param {Format} format @param {import("../core/history.js").Point[]} points @returns {import("chart.js").ChartOptions<"line">} */
function chartOptions(format, points) {
  const since = points[0]?.x ?? Infinity;
  const peak = Math.max(4, ...points.map(point => point.y || 0));
  const stepSize = format === byteRate ? 2 ** Math.ceil(Math.log2(peak / 4)) : undefined;
  const color = themeColor("muted");
  const now = Date.now();
  return {
    animation: false,
    maintainAspectRatio: false,
    interaction: { mode: "index", intersect: false },
    scales: {
      x: {
        type: "linear", min: Math.min(since, now - SPAN_MIN_MS), max: now, grid: { display: false },
        ticks: { color, callback: clock, maxTicksLimit: 7, maxRotation: 0, includeBounds: false },
      },
      y: {
        min: 0, suggestedMax: 4, grid: { color: themeColor("line") },
        ticks: { color, callback: value => format(Number(value)), maxTicksLimit: 5, precision: 0, stepSize },
      },
    },
    plugins: {
      legend: { display: false },
      tooltip: { callbacks: { title: ([item]) => clock(item.parsed.x), label: item => `${item.dataset.label}: ${format(item.parsed.y)}` } },
    },
  };
}

/** @param {{title: string, lines: Fields, format: Format}} props `lines` maps labels to keys of the history. */
function TimeChart({ title, lines, format }) {
  const canvas = useRef(/** @type {HTMLCanvasElement | null} */ (null));
  const chart = useRef(/** @type {import("chart.js").Chart<"line"> | null} */ (null));
  useLayoutEffect(() => () => chart.current?.destroy(), []);
  useLayoutEffect(() => {
    if (!canvas.current) return;
    const datasets = Object.entries(lines).map(([label, key], i) => ({
      label, data: [...series(key)], borderWidth: 2, fill: i === 0, borderDash: i === 0 ? [] : [5, 3],
      pointRadius: series(key).map((_, at, all) => (at === all.length - 1 ? 2 : 0)),
      borderColor: themeColor(`series-${i}`), backgroundColor: `${themeColor(`series-${i}`)}22`,
    }));
    const options = chartOptions(format, datasets.flatMap(dataset => dataset.data));
    chart.current ??= new Chart(canvas.current, { type: "line", data: { datasets }, options });
    Object.assign(chart.current, { data: { datasets }, options }).update();
  });
  const legend = Object.entries(lines).map(([label, key], i) => {
    const latest = series(key).at(-1)?.y;
    return h("span", { class: `series-${i}` }, `${label} `, h("b", null, format(Number.isNaN(latest) ? null : latest)));
  });
  return card(title, h("p", { class: "legend" }, legend),
    h("div", { class: "chart" }, h("canvas", { ref: canvas, role: "img", "aria-label": `Chart: ${title}` })));
}

/** @param {string} key as given to sampleRates */
export const trafficCharts = key => columns(
  h(TimeChart, { title: "Throughput", lines: { In: `bytes_in ${key}`, Out: `bytes_out ${key}` }, format: byteRate }),
  h(TimeChart, { title: "Records produced", lines: { In: `records_in ${key}` }, format: rate }));

/** @param {string} key */
export const lagChart = key => h(TimeChart, { title: "Lag over time", lines: { Lag: key }, format: compact });
