// The state of a record search: its pages, or its live tail.
import { messageOf, onChange, post, repeat } from "../core/api.js";
import { useEffect, useState } from "../core/preact.js";

const TAIL_MS = 500;
const TAIL_RECORDS_MAX = 500;

/** @typedef {Poll<RecordPage> & {isBusy?: boolean, skipped?: number}} SearchState */
/** @typedef {(update: (before: SearchState) => SearchState) => void} SetState */

/** Goes on until something matches, because one request searches for only a few seconds. @param {object} request @param {SetState} setState */
function findPage(request, setState) {
  let isStopped = false;
  async function step(/** @type {object} */ cursor) {
    /** @type {Poll<RecordPage>} */
    const { data, error } = await post("records/search", { ...request, ...cursor }).then(page => ({ data: page }), cause => ({ error: messageOf(cause) }));
    if (isStopped) return;
    const isBusy = data && data.records.length === 0 && data.errors.length === 0 && data.remaining > 0;
    setState(() => ({ data, error, isBusy }));
    if (isBusy) step({ from: data.from, to: data.to });
  }
  step({});
  return () => { isStopped = true; };
}

/** Polls for the newest records after `ends`, which it advances. @param {object} request @param {SetState} setState */
function tail(request, setState) {
  /** @type {Offsets | undefined} */
  let ends;
  const load = () => /** @type {Promise<RecordPage>} */ (post("records/search", { ...request, from: ends }));
  return repeat(load, ({ data, error }) => {
    const isFirst = !ends;
    if (data) ends = { ...ends, ...data.ends };
    setState(before => {
      if (!data) return { ...before, error, isBusy: false };
      if (isFirst) return { data };
      const records = [...data.records, ...before.data?.records ?? []].slice(0, TAIL_RECORDS_MAX);
      return { data: { ...data, records }, skipped: (before.skipped ?? 0) + data.remaining };
    });
  }, TAIL_MS);
}

/** @param {object} request a new object starts a new search @param {boolean} isLive @param {boolean} isPaused */
export function useSearch(request, isLive, isPaused) {
  const [state, setState] = useState(/** @type {SearchState} */ ({}));
  const [epoch, setEpoch] = useState(0);
  useEffect(() => onChange(() => setEpoch(n => n + 1)), []);
  useEffect(() => {
    setState(before => ({ ...before, isBusy: !isPaused }));
    return isPaused ? undefined : (isLive ? tail : findPage)(request, setState);
  }, [request, isLive, isPaused, epoch]);
  return state;
}
