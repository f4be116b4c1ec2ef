// Sortable, paged tables. Columns have fixed widths, so a long name cannot push the others away.
import { count } from "../core/format.js";
import { h, useEffect } from "../core/preact.js";
import { useRemembered } from "../core/router.js";
import { button, note } from "./basics.js";

export const PAGE_ROWS = 50;
const FLEXIBLE_MIN_REM = 11;

/**
 * @template T
 * @typedef {object} Column
 * @property {string} title
 * @property {(row: T) => Content} cell
 * @property {number} [width] in rem; columns without one share the rest
 * @property {boolean} [numeric]
 * @property {string} [sort] the row's field to sort by, or the server's sort key
 */
/** @typedef {{skip: number, sort?: string, descending?: boolean}} View */
/**
 * @template T
 * @typedef {object} Options
 * @property {string} [empty] shown instead of no rows
 * @property {(row: T) => string | number} [rowKey] keeps focus and open dialogs with their row
 * @property {{view: View, setView: (view: View) => void, total: number}} [remote] if the server sorts and pages
 */

/** @param {Record<string, any>[]} rows @param {View} view */
function pageOf(rows, { skip, sort, descending }) {
  const compare = (/** @type {any} */ a, /** @type {any} */ b) => (typeof a === "string" ? a.localeCompare(b) : (a ?? -1) - (b ?? -1));
  return (sort ? rows.toSorted((a, b) => compare(a[sort], b[sort]) * (descending ? -1 : 1)) : rows).slice(skip, skip + PAGE_ROWS);
}

/** @param {Column<any>} column @param {View} view @param {(view: View) => void} setView */
function heading({ title, width, numeric, sort }, view, setView) {
  const isSorted = sort !== undefined && sort === view.sort;
  const direction = view.descending ? "descending" : "ascending";
  return h("th", { scope: "col", class: numeric ? "numeric" : "", style: { width: width && `${width}rem` }, "aria-sort": isSorted ? direction : undefined },
    sort ? button(title, () => setView({ skip: 0, sort, descending: isSorted ? !view.descending : numeric })) : title);
}

/** @param {{label: string, rows: any[], columns: Column<any>[]} & Options<any>} props */
function Table({ label, rows, columns, empty = "None.", rowKey, remote }) {
  const [localView, setLocalView] = useRemembered(`table ${label}`, /** @type {View} */ ({ skip: 0 }));
  const { view, setView, total } = remote ?? { view: localView, setView: setLocalView, total: rows.length };
  const turnTo = (/** @type {number} */ skip) => setView({ ...view, skip });
  useEffect(() => {
    if (view.skip > 0 && view.skip >= total) turnTo(0);
  });
  if (total === 0) return h("p", { class: "note empty" }, empty);
  const body = (remote ? rows : pageOf(rows, view)).map(row => h("tr", { key: rowKey?.(row) }, columns.map((column, i) =>
    h(i === 0 ? "th" : "td", { scope: i === 0 ? "row" : undefined, class: column.numeric ? "numeric" : "" }, column.cell(row)))));
  const minWidth = `${columns.reduce((rem, column) => rem + (column.width ?? FLEXIBLE_MIN_REM), 0)}rem`;
  const end = Math.min(view.skip + PAGE_ROWS, total);
  return h("div", null,
    h("div", { class: "scroll" }, h("table", { "aria-label": label, style: { minWidth } },
      h("thead", null, h("tr", null, columns.map(column => heading(column, view, setView)))), h("tbody", null, body))),
    total > PAGE_ROWS && h("div", { class: "toolbar pager" }, note(`${count(view.skip + 1)}–${count(end)} of ${count(total)}`),
      button("Previous", () => turnTo(view.skip - PAGE_ROWS), { disabled: view.skip === 0 }),
      button("Next", () => turnTo(end), { disabled: end === total })));
}

/** @template T @param {string} label @param {T[]} rows @param {Column<NoInfer<T>>[]} columns @param {Options<T>} [options] */
export const table = (label, rows, columns, options) => h(Table, { label, rows, columns, ...options });

/**
 * A sortable column of one numeric field.
 * @template T
 * @param {string} title @param {keyof T & string} field @param {(value: Maybe<number>) => Content} format
 * @returns {Column<T>}
 */
export const numberColumn = (title, field, format = count, width = 7) =>
  ({ title, width, numeric: true, sort: field, cell: row => format(/** @type {Maybe<number>} */ (row[field])) });
