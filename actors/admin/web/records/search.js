// The state of a record search: one of its pages, or its live tail.
import { messageOf, onChange, post, repeat } from "../core/api.js";
import { useEffect, useState } from "../core/preact.js";
import { NEW_TAIL, pollTail } from "./tail.js";

const TAIL_MS = 500;

/** What a request adds to get the page after this one. @param {RecordPage} page */
export const cursorOf = ({ from, to, topic_id: topicId }) => ({ from, to, topic_id: topicId });

/** @param {RecordPage} page */
export const hasMore = ({ remaining, unread }) => remaining > 0 || unread.length > 0;

/**
 * A state that belongs to one request, so that no result is ever shown under another.
 * @template T
 * @param {Maybe<object>} request
 * @returns {[Poll<T> & {isBusy?: boolean}, (update: Poll<T> & {isBusy?: boolean}) => void]} an update is merged into the state
 */
function useStateOf(request) {
  const [owned, setOwned] = useState({ request, state: {} });
  return [owned.request === request ? owned.state : {},
    update => setOwned(before => ({ request, state: { ...before.request === request && before.state, ...update } }))];
}

/** Goes on until something matches, because one request searches for only a few seconds. @param {object} request @param {(update: object) => void} update */
function findPage(request, update) {
  let isStopped = false;
  async function step(/** @type {object} */ cursor) {
    /** @type {Poll<RecordPage>} */
    const { data, error } = await post("records/search", { ...request, ...cursor }).then(page => ({ data: page }), cause => ({ error: messageOf(cause) }));
    if (isStopped) return;
    const isBusy = Boolean(data && data.records.length === 0 && data.errors.length === 0 && data.remaining > 0);
    update({ data, error, isBusy });
    if (data && isBusy) step(cursorOf(data));
  }
  update({ isBusy: true });
  step({});
  return () => { isStopped = true; };
}

/** @param {Maybe<object>} request a new object starts a new search @param {boolean} isStopped @returns {Poll<RecordPage> & {isBusy: boolean}} */
export function usePage(request, isStopped) {
  const [{ isBusy = true, ...state }, update] = useStateOf(request);
  const [epoch, setEpoch] = useState(0);
  useEffect(() => onChange(() => setEpoch(n => n + 1)), []);
  useEffect(() => (request && !isStopped ? findPage(request, update) : undefined), [request, isStopped, epoch]);
  return { ...state, isBusy: isBusy && !isStopped };
}

/** @param {Maybe<object>} request a new object starts a new tail @param {boolean} isPaused @returns {Poll<import("./tail.js").Tail>} */
export function useTail(request, isPaused) {
  const [state, update] = useStateOf(request);
  useEffect(() => {
    if (!request || isPaused) return undefined;
    let tail = state.data ?? NEW_TAIL;
    let polls = 0;
    return repeat(() => pollTail(tail, request, ++polls), outcome => {
      tail = outcome.data ?? tail;
      update(outcome);
    }, TAIL_MS);
  }, [request, isPaused]);
  return state;
}
