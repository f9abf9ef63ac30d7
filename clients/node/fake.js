// A run for unit tests, which follows the wrapper's rules.
"use strict";

const { droppedResult } = require("./dropped.js");
const { RunError } = require("./errors.js");
const { encode } = require("./request.js");
const { override, Run } = require("./run.js");
const { problems, show } = require("./writes.js");

/** @import { Functions, Info, Start } from "./run.js" */
/** @import { Write } from "./writes.js" */

const maxWrites = 99;
const cursorLimit = 4096;
const defaultMaxCursor = 512;
const defaultMaxSkips = 5;
// The wrapper's cursor for list has this many bytes of field names, and this many keys.
const keyFields = 83;
const keysInCursor = 3;

/** Ends a loop that leaves work for the next run. */
class Yield extends Error {}

/** Ends a loop whose function has thrown RetryAfter. */
class Wait extends Yield {}

/**
 * A run for unit tests.
 *
 *     const run = new FakeRun({ tick: noon, since: eleven });
 *     await run.during(handler);
 *     assert.equal(run.writes.length, 3);
 *
 * It records requests instead of sending them, rejects invalid requests, and warns of common
 * mistakes. It does not evaluate expressions. To test crashes, use `solotick invoke`.
 * Its start is never unknown: without since, the interval has no lower bound.
 *
 * After an error or RetryAfter, resume the loop in another call of `during`. The wrapper resumes only
 * in the next run, so a handler must not retry its loop.
 */
class FakeRun extends Run {
  /** @type {Write[]} */
  writes = [];
  /** @type {string[]} The saved cursors. Pass one to another FakeRun to resume from it. */
  checkpoints = [];
  /** Whether the handler called commit, or its loop finished. */
  committed = false;
  /** @type {Record<string, number>} */
  counts = {};
  /** @type {Map<string, string>} The reason for each skipped key. */
  skipped = new Map();
  /** @type {number | undefined} */
  retryAfter;

  /** @type {"" | "a commit" | "a yield" | "a finished loop"} what restricts further requests */
  #after = "";
  /** Whether another loop would be the run's second. */
  #looped = false;
  /** Whether this run's loop has failed or yielded. */
  #interrupted = false;
  /** Whether the previous run has completed the tick, although committed is false. */
  #completedByReturn = false;
  /** @type {Set<string>} */
  #shownWarnings = new Set();
  #steps = 0;
  #skips = 0;
  /** @type {Set<string>} The page tokens that the loop has reached, in any run. */
  #tokens = new Set();
  #warnsOfSize;

  /** @param {Info & {yieldAfter?: number, loopFinished?: boolean, maxCursor?: number}} [options] */
  constructor({ yieldAfter = Infinity, loopFinished = false, maxCursor, ...info } = {}) {
    if (!(yieldAfter >= 1)) throw new RangeError(`invalid yieldAfter ${show(yieldAfter)}: must be at least 1`);
    super(info);
    /** A loop returns false after this many pages or items, as at a deadline. RetryAfter does so too. */
    this.yieldAfter = yieldAfter;
    /** Simulates a retry after the loop: the loop returns true without calling any function, and the cursor is "null" unless you pass one. */
    this.loopFinished = loopFinished;
    /** The job's maxCursor. Without it, a checkpoint or key that needs more than the wrapper's default of 512 causes a warning. */
    this.maxCursor = maxCursor ?? cursorLimit;
    this.#warnsOfSize = maxCursor === undefined;
    this.#resume();
  }

  /** Sets the cursor that the next call of the handler sees. */
  #resume() {
    this.cursor = this.checkpoints.at(-1) ?? this.cursor;
    if (this.loopFinished) this.cursor ||= "null";
  }

  /**
   * Calls a handler, in which current() returns this run. Another call is the tick's next run. Calls
   * must not overlap.
   * @template R
   * @param {() => R} handler
   * @returns {Promise<Awaited<R>>}
   */
  async during(handler) {
    if (override.run) throw new Error("another FakeRun is in use: run these tests one at a time");
    if (this.#completedByReturn) {
      this.#warnOnce("a handler that returns completes its tick, even without commit, so the wrapper would not start this run: " +
        "to leave work for the next run, use pages or items; if the test catches an error, catch it outside `during`");
    }

    this.#completedByReturn = false;
    this.#interrupted = false;
    this.#resume();
    if (this.#after !== "a commit") {
      this.#after = "";
      this.#looped = false;
      this.#steps = 0;
      this.retryAfter = undefined;
    }

    override.run = this;
    try {
      const result = await handler();
      this.#completedByReturn = !this.committed && !this.#interrupted;
      return result;
    } finally {
      override.run = undefined;
    }
  }

  /**
   * @protected
   * @param {string} route
   * @param {any} body
   * @returns {Promise<any>}
   */
  async send(route, body) {
    encode(body);
    if (route === "count") {
      if (!Object.values(body).every(Number.isInteger)) throw new RunError("SerializationException", `invalid count ${show(body)}: must be an integer`);
      for (const [name, n] of Object.entries(body)) this.counts[name] = (this.counts[name] ?? 0) + n;
      return;
    }
    const commitsAfterLoop = this.#after === "a finished loop" && route === "commit";
    if (this.#after && !commitsAfterLoop) throw refused(`${route} is not allowed after ${this.#after}`);
    if (route === "checkpoint") {
      checkCursor(body.Cursor, this.maxCursor);
      this.#warnOfSize("a checkpoint", Buffer.byteLength(body.Cursor));
    }
    this.#write(body.TransactItems ?? []);
    if (route === "checkpoint") {
      this.checkpoints.push(body.Cursor);
    } else {
      this.committed = true;
      this.#after = "a commit";
    }
  }

  /**
   * Warns without failing a test that forbids console.warn, because the handler can be correct.
   * @param {string} message
   */
  #warnOnce(message) {
    if (this.#shownWarnings.has(message)) return;

    this.#shownWarnings.add(message);
    process.stderr.write(`solotick: ${message}\n`);
  }

  /** @param {string} subject @param {number} needed */
  #warnOfSize(subject, needed) {
    if (!this.#warnsOfSize || needed <= defaultMaxCursor) return;
    this.#warnsOfSize = false;
    console.warn(`solotick: ${subject} needs a maxCursor of ${needed} bytes, but the wrapper's default is ${defaultMaxCursor}: ` +
      "shorten it, or raise maxCursor in SOLOTICK_SPEC and pass the same maxCursor to FakeRun");
  }

  /** @param {Write[]} writes */
  #write(writes) {
    const sent = JSON.parse(encode(writes));
    const [problem] = problems(sent);
    if (problem) throw new RunError("SerializationException", problem);
    if (writes.length > maxWrites) throw refused(`the transaction has ${writes.length} writes: must be at most ${maxWrites}`);

    const repeated = repeatedItem(sent);
    if (repeated) this.#warnOnce(`DynamoDB rejects a transaction with two writes to one item: merge the writes to ${repeated}`);
    this.writes.push(...writes);
  }

  /**
   * @protected
   * @param {Start} start
   * @param {Functions} functions
   * @returns {Promise<boolean>}
   */
  async loop(start, functions) {
    const dropped = droppedResult();
    if (dropped) this.#warnOnce(`${dropped}; behind the wrapper, every run fails here`);
    if (this.#interrupted && override.run === this) { // without `during`, the end of a run is unknown
      this.#warnOnce("the loop was called again in the same run, which fails or loses pages behind the wrapper: " +
        "remove the handler's retry, or start the test's next run with another call of `during`");
    }

    if (this.#after === "a yield" && this.#looped) return false;
    if (this.#after === "a commit") throw refused("a loop is not allowed after a commit");
    if (this.#looped) throw refused("a run can have only one loop: do not call it again to retry the code after it");
    if ((start.MaxSkips ?? 0) < 0) throw refused("maxSkips must not be negative");
    if (start.Start === "items" && this.partitions > 1 && !this.final && start.Partitioned === start.Shared) {
      throw refused("set exactly one of partitioned (the list has one partition's items) and shared (it has all items) in the loop");
    }
    this.#after = "";
    this.#looped = true;
    const items = start.Tokens ? this.#tokenItems : this.#keyItems;
    const loop = start.Start === "pages" ? this.#pages : items;
    try {
      if (this.loopFinished) console.warn("solotick: the loop has already finished, so this run skips it: variables that the loop fills are empty");
      else await loop.call(this, start, functions, JSON.parse(this.cursor ?? "null"));
    } catch (error) {
      const yielded = error instanceof Yield;
      const resumable = !yielded || error instanceof Wait;
      this.#interrupted = true;
      this.#looped = !resumable;
      this.#resume(); // if a test calls its handler again, the handler's setup must see a cursor
      if (!yielded) throw error;
      this.#after = "a yield";
      return false;
    }
    this.loopFinished = true;
    this.committed = true;
    this.#after = "a finished loop";
    return true;
  }

  /** @param {Start} _start @param {Functions} functions @param {any} cursor */
  async #pages(_start, functions, cursor) {
    for (;;) {
      this.#step();
      const { TransactItems: writes, Next: next } = await this.#call(functions, "page", { cursor });
      if (next === null) return this.#write(writes);
      cursor = next;
      this.#advance(cursor, writes);
    }
  }

  /** @param {Start} start @param {Functions} functions @param {any} cursor */
  async #keyItems(start, functions, cursor) {
    let after = cursor?.after_item ?? "";
    const seen = new Set([after]);
    for (let more = true; more;) {
      const listed = await this.#call(functions, "list", { after });
      more = listed.More;
      if (more && listed.Keys.length === 0) throw refused("list returned no items, but reported more: use listPage for a list that can have empty pages");
      checkKeys(listed.Keys, seen, Math.floor((this.maxCursor - keyFields) / keysInCursor));
      for (const key of listed.Keys) this.#warnOfSize("an item key", keyFields + keysInCursor * size(key));
      for (const [index, key] of listed.Keys.entries()) {
        if (start.Partitioned || this.owns(key)) await this.#handle(start, functions, index, key);
        after = key;
        this.#advance({ after_item: after }, []);
      }
    }
  }

  /** @param {Start} start @param {Functions} functions @param {any} cursor */
  async #tokenItems(start, functions, cursor) {
    let { token, handled } = cursor ?? { token: null, handled: [] };
    const tokens = this.#tokens;
    if (token === null || !tokens.has(JSON.stringify(token))) tokens.clear(); // the list starts, or a test has replaced the cursor
    tokens.add(JSON.stringify(token));
    for (;;) {
      /** @type {{Keys: string[], Next: unknown}} */
      const { Keys: keys, Next: next } = await this.#call(functions, "list_page", { cursor: token });
      checkKeys(keys, new Set(), cursorLimit);
      if (next !== null && tokens.has(JSON.stringify(next))) throw refused(`the page token ${show(next)} is repeated`);
      const own = keys.filter((key) => start.Partitioned || this.owns(key));
      const cursorSize = size(JSON.stringify(token)) + 11 * own.length + Math.max(0, ...own.map(size)) + 100;
      if (cursorSize > cursorLimit) {
        throw refused(`a page of ${own.length} items and its token do not fit in a cursor of ${cursorLimit} bytes: use smaller pages`);
      }
      for (const key of own) {
        if (handled.includes(key)) continue;
        await this.#handle(start, functions, keys.indexOf(key), key);
        handled.push(key);
        this.checkpoints.push(JSON.stringify({ token, handled }));
      }
      if (next === null) return;
      token = next;
      handled = [];
      tokens.add(JSON.stringify(token));
      this.checkpoints.push(JSON.stringify({ token, handled }));
    }
  }

  /** @param {Start} start @param {Functions} functions @param {number} index @param {string} key */
  async #handle(start, functions, index, key) {
    this.#step();
    const { Skip: reason } = await this.#call(functions, "handle", { index, idempotency_key: `fake-${key}` });
    if (reason === undefined) {
      this.#skips = 0;
    } else if (this.#skips >= (start.MaxSkips || defaultMaxSkips)) {
      throw refused(`item "${key}": ${reason}; it was not skipped, because the previous ${this.#skips} were`);
    } else {
      this.skipped.set(key, reason);
      this.#skips++;
    }
  }

  #step() {
    if (this.#steps++ >= this.yieldAfter) throw new Yield();
  }

  /** @param {Functions} functions @param {string} name @param {object} call */
  async #call(functions, name, call) {
    const reply = await functions[name]?.(call);
    encode(reply);

    if (this.#after === "a commit") {
      this.#warnOnce("commit was called inside the loop, so the wrapper fails the loop and drops the page's writes: " +
        "to end the loop early, throw your own error, catch it in the handler, and then call commit");
    }

    if (!("RetryAfter" in reply)) return reply;
    this.retryAfter = reply.RetryAfter;
    throw new Wait();
  }

  /**
   * Saves a loop's cursor, unless the loop has been there before and so would never end.
   * @param {unknown} next
   * @param {Write[]} writes
   */
  #advance(next, writes) {
    const text = JSON.stringify(next);
    if (text === this.cursor || this.checkpoints.includes(text)) throw refused(`the position ${text} is repeated`);
    if (this.#after) throw refused(`checkpoint is not allowed after ${this.#after}`); // the page function has called commit
    checkCursor(text, cursorLimit); // maxCursor does not limit a page token
    this.#write(writes);
    this.checkpoints.push(text);
  }
}

/** @param {string} message */
function refused(message) {
  return new RunError("RunRefused", message);
}

/**
 * Describes the first item that two actions name. It ignores a Put, whose key attributes are unknown.
 * @param {Write[]} writes
 * @returns {string | undefined}
 */
function repeatedItem(writes) {
  const seen = new Set();
  for (const action of writes.flatMap(Object.values)) {
    const { TableName: table, Key: key } = action ?? {};
    if (!table || !key) continue;

    const attributes = Object.keys(key).sort().map((name) => [name, key[name]]);
    const target = JSON.stringify([table, attributes]);
    if (seen.has(target)) return `${show(key)} in table ${show(table)}`;
    seen.add(target);
  }
  return undefined;
}

/**
 * Returns a string's size in a cursor.
 * @param {string} text
 */
function size(text) {
  return Buffer.byteLength(JSON.stringify(text)) - 2;
}

/** @param {unknown} cursor @param {number} limit */
function checkCursor(cursor, limit) {
  if (typeof cursor !== "string" || !cursor || Buffer.byteLength(cursor) > limit) {
    throw refused(`invalid cursor ${show(cursor)}: must be a string of 1 to ${limit} bytes`);
  }
}

/** @param {string[]} keys @param {Set<string>} seen @param {number} limit */
function checkKeys(keys, seen, limit) {
  for (const key of keys) {
    if (key === "" || size(key) > limit) throw refused(`invalid item key ${show(key)}: must have 1 to ${limit} bytes as JSON`);
    if (seen.has(key)) throw refused(`item key "${key}" is repeated`);
    seen.add(key);
  }
}

exports.FakeRun = FakeRun;
