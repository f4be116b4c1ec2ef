// Time series, drawn by Chart.js.
import { byteRate, compact, rate, timestamp } from "../core/format.js";
import { series } from "../core/history.js";
import { Fragment, h, useLayoutEffect, useRef } from "../core/preact.js";
import { card, columns, name } from "./basics.js";

const SPAN_MIN_MS = 60000;

/** @typedef {(value: Maybe<number>) => string} Format */
/** @typedef {{label: string, data: import("../core/history.js").Point[], open?: import("../core/history.js").Point[]}} Line */

/** With the date, unless it is today. @param {number | string} ms */
const clock = ms => timestamp(Number(ms)).replace(/\.\d+$/, "");

/** @param {string} role */
const themeColor = role => getComputedStyle(document.documentElement).getPropertyValue(`--${role}`).trim();

/** @param {Format} format @param {Line["data"]} points @param {boolean} hasWindows @returns {import("chart.js").ChartOptions<"line">} */
function chartOptions(format, points, hasWindows) {
  const times = [...new Set(points.map(point => point.x))].sort((a, b) => a - b);
  const peak = Math.max(4, ...points.map(point => point.y || 0));
  const stepSize = format === byteRate ? 2 ** Math.ceil(Math.log2(peak / 4)) : undefined;
  const color = themeColor("muted");
  const now = Date.now();
  const range = hasWindows
    ? {
      min: times[0] - 1, max: Math.max(...times) + 1, offset: true,
      afterBuildTicks: (/** @type {import("chart.js").Scale} */ axis) => { axis.ticks = times.map(value => ({ value })); },
    }
    : { min: Math.min(times[0] ?? Infinity, now - SPAN_MIN_MS), max: now };
  return {
    animation: false,
    maintainAspectRatio: false,
    interaction: { mode: hasWindows ? "nearest" : "index", axis: "x", intersect: false },
    scales: {
      x: {
        type: "linear", ...range, grid: { display: false },
        ticks: { color, callback: clock, maxTicksLimit: 7, maxRotation: 0, includeBounds: false },
      },
      y: {
        beginAtZero: true, suggestedMax: hasWindows ? 0 : 4, grid: { color: themeColor("line") },
        ticks: { color, callback: value => format(Number(value)), maxTicksLimit: 5, precision: hasWindows ? undefined : 0, stepSize },
      },
    },
    plugins: {
      legend: { display: false },
      tooltip: { callbacks: { title: ([item]) => clock(item.parsed.x), label: item => `${item.dataset.label}: ${format(item.parsed.y)}` } },
    },
  };
}

/** @param {{title: string, lines: Line[], format: Format, hasWindows: boolean}} props Windows are separate points, at any time. */
function LineChart({ title, lines, format, hasWindows }) {
  const canvas = useRef(/** @type {HTMLCanvasElement | null} */ (null));
  const chart = useRef(/** @type {import("chart.js").Chart<"line"> | null} */ (null));
  useLayoutEffect(() => () => chart.current?.destroy(), []);
  useLayoutEffect(() => {
    if (!canvas.current) return;
    const closed = lines.map(({ label, data }, i) => ({
      label, data, borderWidth: 2, fill: i === 0 && !hasWindows, borderDash: i % 2 === 0 ? [] : [5, 3],
      pointRadius: data.map((_, at) => (hasWindows || at === data.length - 1 ? 2 : 0)),
      borderColor: themeColor(`series-${i}`), backgroundColor: `${themeColor(`series-${i}`)}22`,
    }));
    const datasets = [...closed, ...lines.flatMap(({ label, open }, i) => (open?.length
      ? [{ ...closed[i], label: `${label} (open)`, data: open, borderDash: [1, 4], pointRadius: open.map(() => 4) }] : []))];
    const options = chartOptions(format, datasets.flatMap(dataset => dataset.data), hasWindows);
    chart.current ??= new Chart(canvas.current, { type: "line", data: { datasets }, options });
    Object.assign(chart.current, { data: { datasets }, options }).update();
  });
  const legend = lines.map(({ label, data, open }, i) => {
    const latest = (data.at(-1) ?? open?.at(-1))?.y;
    return h("span", { style: { "--series": `var(--series-${i})` } }, name(label), " ", h("b", null, format(Number.isNaN(latest) ? null : latest)));
  });
  return h(Fragment, null, h("p", { class: "legend" }, legend),
    h("div", { class: "chart" }, h("canvas", { ref: canvas, role: "img", "aria-label": `Chart: ${title}` })));
}

/** @param {{title: string, lines: Fields, format: Format}} props `lines` maps labels to keys of the history. */
const TimeChart = ({ title, lines, format }) => card(title,
  h(LineChart, { title, format, hasWindows: false, lines: Object.entries(lines).map(([label, key]) => ({ label, data: [...series(key)] })) }));

/** @param {Line[]} lines */
export const windowChart = lines => h(LineChart, { title: "Windows", lines, format: compact, hasWindows: true });

/** @param {string} key as given to sampleRates */
export const trafficCharts = key => columns(
  h(TimeChart, { title: "Throughput", lines: { In: `bytes_in ${key}`, Out: `bytes_out ${key}` }, format: byteRate }),
  h(TimeChart, { title: "Records produced", lines: { In: `records_in ${key}` }, format: rate }));

/** @param {string} key */
export const lagChart = key => h(TimeChart, { title: "Lag over time", lines: { Lag: key }, format: compact });
