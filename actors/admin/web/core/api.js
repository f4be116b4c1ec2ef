// Requests to the node that served the page.
import { useEffect, useState } from "./preact.js";

const POLL_MS = 2000;
const TIMEOUT_MS = 20000;
const changes = new EventTarget();

/** The user lacks a permission. Repeating the request would only fill the audit log. */
export class Denied extends Error {}

export class NotFound extends Error {}

/** A change was refused, because its preview is out of date. */
export class PlanChanged extends Error {}

/** The cluster is not in the state that the request assumes. */
export class Conflict extends Error {}

/** The same request may succeed later. */
export class Unavailable extends Error {}

/** @param {unknown} error */
export const messageOf = error => (error instanceof Error ? error.message : String(error));

/** @param {Query} query */
export const queryString = query => Object.entries(query).filter(([, value]) => value != null)
  .map(([name, value]) => `${name}=${encodeURIComponent(String(value))}`).join("&");

/** @param {string} path @param {RequestInit} [options] */
export async function send(path, options) {
  try {
    // An absolute URL, because fetch rejects one that inherits user:password@ from the address bar.
    return await fetch(location.origin + path, { ...options, signal: AbortSignal.timeout(TIMEOUT_MS) });
  } catch {
    throw new Unavailable("The node that serves this console did not respond.");
  }
}

/** @param {Response} response */
async function bodyOf(response) {
  if (response.ok) return response.json();
  const { error } = await response.json().catch(() => ({ error: `HTTP status ${response.status}` }));
  if (response.status === 404) throw new NotFound(error);
  if (response.status === 412) throw new PlanChanged(error);
  if (response.status === 409) throw new Conflict(error);
  if ([429, 502, 503, 504].includes(response.status)) throw new Unavailable(error);
  throw [401, 403].includes(response.status) ? new Denied(error) : new Error(error);
}

/** @template {keyof Routes} R @param {R} route @param {Query} query @returns {Promise<Routes[R]>} */
export const get = (route, query) => send(`/v2/${route}?${queryString(query)}`).then(bodyOf);

/** @param {string} route @param {object} body @param {Fields} [headers] */
export async function post(route, body, headers) {
  return bodyOf(await send(`/v2/${route}`, { method: "POST", headers: { "Content-Type": "application/json", ...headers }, body: JSON.stringify(body) }));
}

/** Posts, then refreshes what is on the screen. @param {string} route @param {object} body @param {Fields} [headers] */
export async function change(route, body, headers) {
  const response = await post(route, body, headers);
  changes.dispatchEvent(new Event("change"));
  return response;
}

/** @param {() => void} listener @returns {() => void} unsubscribes */
export function onChange(listener) {
  changes.addEventListener("change", listener);
  return () => changes.removeEventListener("change", listener);
}

/**
 * Calls `load` now, and then repeatedly while the tab is visible. Calls never overlap.
 * @template T
 * @param {() => Promise<T>} load
 * @param {(outcome: Poll<T>) => void} report
 * @returns {() => void} stops it
 */
export function repeat(load, report, intervalMs = POLL_MS) {
  let isStopped = false;
  const schedule = () => setTimeout(() => isStopped || (document.hidden ? schedule() : run()), intervalMs);
  async function run() {
    try {
      const data = await load();
      if (!isStopped) report({ data, error: undefined, isDenied: false });
    } catch (error) {
      if (!isStopped) report({ error: messageOf(error), isDenied: error instanceof Denied });
      if (error instanceof Denied) return;
    }
    schedule();
  }
  run();
  return () => { isStopped = true; };
}

/** Loads once, when the component appears. @template T @param {() => Promise<T>} load */
export function useOnce(load) {
  const [state, setState] = useState(/** @type {Poll<T>} */ ({}));
  useEffect(() => {
    load().then(data => setState({ data }), cause => setState({ error: messageOf(cause) }));
  }, []);
  return state;
}

/**
 * Polls a route. After an error the last data stays.
 * @template {keyof Routes} R
 * @param {R} route
 * @param {Query | null} query null suspends it
 * @param {(data: Routes[R]) => void} [observe] sees each response before it is rendered
 * @returns {Poll<Routes[R]>}
 */
export function usePoll(route, query = {}, observe, intervalMs = POLL_MS) {
  const path = query && `/v2/${route}?${queryString(query)}`;
  const [state, setState] = useState(/** @type {Poll<Routes[R]>} */ ({}));
  const [epoch, setEpoch] = useState(0);
  useEffect(() => onChange(() => setEpoch(n => n + 1)), []);
  useEffect(() => {
    if (!path) return undefined;
    return repeat(() => send(path).then(bodyOf), outcome => {
      if (outcome.data) observe?.(outcome.data);
      setState(before => ({ ...before, ...outcome }));
    }, intervalMs);
  }, [path, epoch]);
  return state;
}
