// The live tail. It reads forward from a position in each partition, so it shows every record once, however long it
// could not read. It skips only records that 500 newer ones would push out of its table, and counts those.
import { Conflict, post } from "../core/api.js";

const ROWS_MAX = 500;
const FIRST_ROWS = 50;
/** A hung leader delays the other partitions by this much. Every few polls wait longer, for a leader that is only slow. */
const LEADER_WAIT_MS = 1000;
const POLLS_PER_LONG_WAIT = 8;
/** The position in a partition that has been unavailable since the tail began. Reading there returns only its end. */
const UNKNOWN = Number.MAX_SAFE_INTEGER;

/**
 * @typedef {object} Tail
 * @property {string} [topicId]
 * @property {Offsets} [positions] the next offset to read; a partition that is missing is read from its start
 * @property {LogRecord[]} records the latest to arrive first
 * @property {string[]} errors of the last poll
 * @property {number} behind the offsets that are still to be read
 * @property {number} skipped offsets
 * @property {boolean} isFlooded the last poll found more records than the table holds
 * @property {boolean} isRecreated the topic was created again under it
 */

/** @type {Tail} */
export const NEW_TAIL = { records: [], errors: [], behind: 0, skipped: 0, isFlooded: false, isRecreated: false };

/** @param {Tail} tail @param {object} request @param {object} more @returns {Promise<RecordPage>} */
const read = ({ topicId, positions }, request, more) => post("records/search", { ...request, topic_id: topicId, from: positions, ...more });

/** @param {Tail} tail @param {LogRecord[]} records newest first */
const prepended = (tail, records) => [...records, ...tail.records].slice(0, ROWS_MAX);

/** A partition that failed halfway will be read again. @param {RecordPage} page */
const ofWholePartitions = ({ records, unread }) => records.filter(record => !unread.includes(record.partition));

/** @param {Tail} tail @param {object} request @returns {Promise<Tail>} */
async function begin(tail, request) {
  const page = await read(tail, { limit: FIRST_ROWS, ...request }, { newest_first: true });
  const positions = { ...page.ends, ...Object.fromEntries(page.unread.map(partition => [partition, UNKNOWN])) };
  return { ...tail, topicId: page.topic_id, positions, records: ofWholePartitions(page), errors: page.errors };
}

/** @param {Tail} tail @param {object} request @returns {Promise<Tail>} */
async function advance(tail, request) {
  const page = await read(tail, request, { newest_first: false, limit: ROWS_MAX });
  const positions = { ...tail.positions, ...page.from };
  for (const [partition, end] of Object.entries(page.ends))
    if (positions[partition] === UNKNOWN) positions[partition] = Math.max(end - FIRST_ROWS, 0);
  return {
    ...tail, topicId: page.topic_id, positions, records: prepended(tail, page.records.toReversed()), errors: page.errors,
    behind: page.remaining, isFlooded: page.records.length === ROWS_MAX && page.remaining > ROWS_MAX,
  };
}

/** Goes to the end of the topic if the newest records fill the table. @param {Tail} tail @param {object} request @returns {Promise<Tail>} */
async function jump(tail, request) {
  const page = await read(tail, request, { newest_first: true, limit: ROWS_MAX });
  const records = ofWholePartitions(page);
  if (records.length < ROWS_MAX) return advance(tail, request);
  const positions = { ...tail.positions };
  let { skipped } = tail;
  for (const [partition, end] of Object.entries(page.ends)) {
    if (page.unread.includes(Number(partition))) continue;
    skipped += Math.max(page.to[partition] - page.from[partition], 0);
    // A leader that was replaced may still report an old end.
    positions[partition] = positions[partition] === UNKNOWN ? end : Math.max(end, positions[partition] ?? 0);
  }
  return { ...tail, positions, records, errors: page.errors, behind: 0, skipped };
}

/**
 * The tail after one more poll. `tail` is not changed, so a result may be dropped.
 * @param {Tail} tail @param {object} search its `limit` applies to the first poll
 * @param {number} poll counts from 1, with those that failed
 * @returns {Promise<Tail>}
 */
export async function pollTail(tail, search, poll) {
  const request = { ...search, wait_ms: poll % POLLS_PER_LONG_WAIT === 0 ? null : LEADER_WAIT_MS };
  try {
    if (!tail.positions) return await begin(tail, request);
    return await (tail.isFlooded ? jump : advance)(tail, request);
  } catch (error) {
    if (error instanceof Conflict) return { ...NEW_TAIL, positions: {}, isRecreated: true };
    throw error;
  }
}
