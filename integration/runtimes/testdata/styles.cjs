// Every way in which a Node.js handler can finish. "worked" is logged when background work ends.

/**
 * @typedef {(error?: unknown, result?: unknown) => void} Callback
 * @typedef {{succeed(result: unknown): void, fail(error?: unknown): void, done: Callback, callbackWaitsForEmptyEventLoop: boolean}} Context
 */

/** @param {number} delay in milliseconds */
const work = (delay) => void setTimeout(() => console.log("worked"), delay);
const never = 3_600_000;

/** @type {Record<string, (event: unknown, context: Context, callback: Callback) => unknown>} */
module.exports = {
  later: () => work(200),
  busy: () => work(never),
  value: () => "result",
  noCallback: (_event, _context, _callback) => work(200),
  returned: (_event, _context, callback) => callback(null, "result"),
  waits: (_event, _context, callback) => {
    callback(null, "result");
    work(200);
  },
  noWait: (_event, context, callback) => {
    context.callbackWaitsForEmptyEventLoop = false;
    work(never);
    callback(null, "result");
  },
  twice: (_event, _context, callback) => {
    callback(null, "result");
    callback(new TypeError("too late"));
  },
  mixed: async (_event, _context, callback) => callback(null, "result"),
  error: (_event, _context, callback) => callback(new TypeError("invalid")),
  succeed: (_event, context) => {
    work(never);
    context.succeed("result");
  },
  done: (_event, context) => context.done(null, "result"),
  fail: (_event, context) => context.fail(),
  thenable: () => ({ then: (/** @type {(result: string) => void} */ resolve) => Promise.resolve("result").then(resolve) }),
  pending: () => new Promise(() => {}),
  throws: () => {
    throw new TypeError("invalid");
  },
  uncaught: () => {
    setTimeout(() => {
      throw new TypeError("invalid");
    });
  },
  unhandled: () => void Promise.reject(new TypeError("invalid")),
};
