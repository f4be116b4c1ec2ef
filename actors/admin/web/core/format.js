// Numbers and times as text. An unknown value is a dash, never zero.
const integers = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const compacts = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });

/** @param {(value: number) => string} format @returns {(value: Maybe<number>) => string} */
const orDash = format => value => (value == null ? "–" : format(value));

export const count = orDash(integers.format);
export const compact = orDash(compacts.format);
export const plain = orDash(String);
export const rate = orDash(value => `${compact(value)}/s`);
export const percent = orDash(value => `${Math.round(value * 100)}%`);

export const bytes = orDash(value => {
  const units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
  const unit = Math.min(Math.floor(Math.log2(Math.max(value, 1)) / 10), units.length - 1);
  const scaled = value / 1024 ** unit;
  return `${scaled.toFixed(unit === 0 || scaled >= 100 ? 0 : 1)} ${units[unit]}`;
});
export const byteRate = orDash(value => `${bytes(value)}/s`);

export const duration = orDash(ms => {
  /** @type {[number, string][]} */
  const units = [[864e5, "d"], [36e5, "h"], [6e4, "min"], [1e3, "s"], [1, "ms"], [1e-3, "µs"]];
  const [size, unit] = units.find(([least]) => ms >= least) ?? [1, "ms"];
  return `${Number((ms / size).toPrecision(3))} ${unit}`;
});

/** Local time, with the date unless it is today. @param {number} ms */
export function timestamp(ms) {
  const date = new Date(ms);
  if (ms < 0 || Number.isNaN(date.getTime())) return String(ms);
  const time = `${date.toLocaleTimeString("en-GB")}.${String(date.getMilliseconds()).padStart(3, "0")}`;
  return date.toDateString() === new Date().toDateString() ? time : `${date.toLocaleDateString("sv")} ${time}`;
}

/** @param {Maybe<number>} number @param {string} noun */
export const plural = (number, noun) => `${count(number)} ${noun}${number === 1 ? "" : "s"}`;

/** @param {Maybe<number>} number @param {Maybe<boolean>} isLowerBound */
export const countAtLeast = (number, isLowerBound) => (isLowerBound ? `at least ${count(number ?? 0)}` : count(number));

/** @param {string} text @param {string} filter */
export const matches = (text, filter) => text.toLowerCase().includes(filter.toLowerCase());

/** @param {Maybe<number>[]} numbers */
export const sum = numbers => numbers.reduce((/** @type {number} */ total, number) => total + (number ?? 0), 0);
