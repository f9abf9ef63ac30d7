// Rejects a commit that would complete a tick too early.
"use strict";

/** @typedef {{reason: string, error?: Error}} Ban */

/** @type {WeakMap<object, Ban>} The runs that are in withoutCommit. */
const bans = new WeakMap();

/**
 * Calls handle, during which the run's commit throws an error. That error escapes even if handle
 * catches it, because the writes are missing.
 * @param {object} run
 * @param {string} reason
 * @param {() => unknown} handle
 * @returns {Promise<unknown>}
 */
async function withoutCommit(run, reason, handle) {
  /** @type {Ban} */
  const ban = { reason };
  bans.set(run, ban);

  let result;
  try {
    result = await handle();
  } catch (error) {
    if (!ban.error) throw error;
  } finally {
    bans.delete(run);
  }

  if (ban.error) throw ban.error;
  return result;
}

/**
 * Throws an error if the run is in withoutCommit.
 * @param {object} run
 */
function checkCommit(run) {
  const ban = bans.get(run);
  if (!ban) return;

  ban.error = new Error(ban.reason);
  throw ban.error;
}

exports.checkCommit = checkCommit;
exports.withoutCommit = withoutCommit;
