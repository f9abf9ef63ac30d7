// Tracks the lease of each result of current(), to recognize a run that has ended.
"use strict";

/** @typedef {{cursor: string | null}} Run a result of current() */

let calls = 0;

/** @type {WeakMap<Run, string>} */
const leases = new WeakMap();

/** @type {{call: number, lease: string, runs: Run[]}} The newest call that has returned, and the results under its lease. */
let latest = { call: 0, lease: "", runs: [] };

/** Numbers a call of current(). Call it before the request, because an ended run's response can arrive last. */
function nextCall() {
  return ++calls;
}

/**
 * Records the result of a call of current().
 * @param {Run} run
 * @param {number} call
 * @param {{token: number, tick?: string, held?: object}} info the wrapper's response
 */
function record(run, call, info) {
  // A token alone neither identifies nor orders leases, because each trigger and partition has its own lock.
  // One lease can also span a resumed tick and the next tick, which are separate runs.
  const lease = JSON.stringify([info.token, info.held, info.tick]);
  leases.set(run, lease);

  if (call > latest.call) latest = { call, lease, runs: lease === latest.lease ? latest.runs : [] };
  if (lease === latest.lease) latest.runs.push(run);
}

/**
 * Reports whether a later call of current() has returned a run with another lease or tick.
 * @param {Run} run
 */
function hasEnded(run) {
  return leases.has(run) && leases.get(run) !== latest.lease;
}

/**
 * Returns the results of current() that share a run's lease, unless the run has ended. A handler can hold several.
 * @param {Run} run
 */
function sharing(run) {
  return hasEnded(run) ? [] : latest.runs;
}

exports.hasEnded = hasEnded;
exports.nextCall = nextCall;
exports.record = record;
exports.sharing = sharing;
