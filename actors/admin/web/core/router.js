// Pages are addressed as #/PAGE?name=value, so any name can be linked and bookmarked.
import { queryString } from "./api.js";
import { useLayoutEffect, useState } from "./preact.js";

/** @param {string} page @param {Query} [query] */
export const pageUrl = (page, query) => `#/${page}${query ? `?${queryString(query)}` : ""}`;

/** @param {string} page @param {Query} [query] */
export function navigate(page, query) {
  location.hash = pageUrl(page, query);
}

/** @param {string} hash */
export function parseRoute(hash) {
  const [page, ...query] = hash.slice(2).split("?");
  return { page: page || "overview", query: Object.fromEntries(new URLSearchParams(query.join("?"))) };
}

/** What remember() has stored for the current entry of the browser's history. @param {string} key */
export const recalled = key => history.state?.[key];

/** Keeps a value for when the user comes back to this page. @param {string} key @param {unknown} value */
export function remember(key, value) {
  history.replaceState({ ...history.state, [key]: value }, "");
}

/**
 * A state that Back and a reload restore.
 * @template T
 * @param {string} key unique on the page @param {T} initial
 * @returns {[T, (value: T) => void]}
 */
export function useRemembered(key, initial) {
  const [value, setValue] = useState(() => /** @type {T} */ (recalled(key) ?? initial));
  return [value, next => {
    setValue(next);
    remember(key, next);
  }];
}

export function useRoute() {
  const [hash, setHash] = useState(location.hash);
  useLayoutEffect(() => addEventListener("hashchange", () => setHash(location.hash)), []);
  return parseRoute(hash);
}
