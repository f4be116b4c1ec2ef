// The time series that this browser tab has seen.
const KEPT_MS = 30 * 60 * 1000;
const GAP_MS = 20000;
const SLOPE_MIN_MS = 1500;
const SERIES_MAX = 2500;

/** @typedef {{x: number, y: number}} Point NaN is a gap. */

/** Least recently written first. @type {Map<string, Point[]>} */
const all = new Map();

/** @param {string} key */
export const series = key => all.get(key) ?? [];

/** @param {string} key @param {Maybe<number>} value */
export function sample(key, value) {
  const now = Date.now();
  const points = series(key).filter(point => point.x > now - KEPT_MS);
  if (now - (points.at(-1)?.x ?? now) > GAP_MS) points.push({ x: now - 1, y: NaN });
  points.push({ x: now, y: value ?? NaN });
  all.delete(key);
  all.set(key, points);
  if (all.size > SERIES_MAX) all.delete(all.keys().next().value ?? "");
}

/** @param {string} key @param {Maybe<Rates>} rates */
export function sampleRates(key, rates) {
  sample(`records_in ${key}`, rates?.records_in);
  sample(`bytes_in ${key}`, rates?.bytes_in);
  sample(`bytes_out ${key}`, rates?.bytes_out);
}

/** The change per second over the last samples since a gap or a counter's reset, if known. @param {string} key */
export function slope(key, isCounter = false) {
  const recent = series(key).slice(-6);
  const points = recent.slice(recent.findLastIndex((point, i) => Number.isNaN(point.y) || (isCounter && point.y > recent[i + 1]?.y)) + 1);
  const [first, last] = [points[0], points.at(-1)];
  return last && last.x - first.x >= SLOPE_MIN_MS ? (last.y - first.y) * 1000 / (last.x - first.x) : null;
}

/** @param {string} key */
export const counterRate = key => slope(key, true);
