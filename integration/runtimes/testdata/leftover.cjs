// Handlers that use a Run after its invocation, like leftover.py.
const { current } = require("solotick");

/** @import { Run } from "solotick" */

const started = Promise.withResolvers();
const resumed = Promise.withResolvers();
const ended = Promise.withResolvers();

/** @type {Run | undefined} */
let cachedRun;

/** @param {string} id */
const add = (id) => [{ Update: { TableName: "bills", Key: { id: { S: id } }, UpdateExpression: "ADD written :one", ExpressionAttributeValues: { ":one": { N: "1" } } } }];

/** Waits for the next invocation, and returns a write. */
async function lateWrite() {
  started.resolve();
  await resumed.promise;
  return add("a");
}

/** @type {Record<string, (run: Run) => Promise<unknown>>} */
const tasks = {
  "commit": async (run) => run.commit(await lateWrite()),
  "checkpoint": async (run) => run.checkpoint("late", await lateWrite()),
  "count": async (run) => run.count("late", (await lateWrite()).length),
  "new loop": (run) => lateWrite().then((writes) => run.pages(() => [writes, null])),
  "running loop": (run) => run.pages(async () => [await lateWrite(), null]),
};

/**
 * Runs a task, and reports its result without handling its error.
 * @param {string} name @param {Run} run
 */
async function work(name, run) {
  try {
    await tasks[name](run);
    ended.resolve("accepted");
  } catch (error) {
    ended.resolve(error.code);
    throw error;
  }
}

/** @param {{do: string}} event names the task that a failing run leaves behind */
exports.handler = async (event) => {
  const run = await current();
  if (event.do) {
    const failure = started.promise.then(() => Promise.reject(new Error("status 503")));
    await Promise[process.env.COMBINATOR]([work(event.do, run), failure]);
  }

  resumed.resolve();
  const result = await ended.promise;

  await (await current()).checkpoint("own", add("b"));
  await run.commit(add("c"));
  return result;
};

exports.cached = async () => {
  cachedRun ??= await current();
  await cachedRun.commit(add("a")).catch(console.error);
};

/** @type {Record<string, (run: Run) => Promise<unknown>>} */
const calls = {
  commit: (run) => run.commit(add("a")),
  checkpoint: (run) => run.checkpoint("half", add("a")),
  pages: (run) => run.pages(() => [add("a"), null]),
  items: (run) => run.items({ list: () => [["a"], false], key: String, handle() {} }),
};

/** @param {{do: string}} event names a call */
exports.unawaited = async (event) => {
  calls[event.do](await current()).catch(console.error);
};

/** @param {{do: string}} event names a call */
exports.awaited = async (event) => {
  const run = await current();
  await calls[event.do](run);
  run.count("late").catch(console.error); // a count needs no await
};
