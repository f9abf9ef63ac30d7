// Usage: scenarios.cjs SCENARIO [fake]. Uses the client as scenarios.py does, and prints the same lines.
const { writeSync } = require("node:fs");
const { current, FakeRun, marshal, RetryAfter, Skip } = require("solotick");

const { env } = process;
const keys = [..."abcdef"];
const say = (...words) => writeSync(1, words.join(" ") + "\n");
console.warn = say;
process.stderr.write = (text) => writeSync(1, text);
const crashAt = (name) => name === env.CRASH_AT && process.exit(9);
const add = (name) => ({ Update: {
  TableName: "bills", Key: { id: { S: name } }, UpdateExpression: "ADD written :one SET raw_bytes = :b",
  ExpressionAttributeValues: { ":one": { N: "1" }, ":b": { B: Buffer.from([255, 0]) } },
} });

async function page({ n } = { n: 0 }) {
  crashAt(keys[n]);
  return [[add(keys[n])], n < 5 ? { n: n + 1, text: "é<\"😀", unset: undefined } : ""];
}

function list(after) {
  const rest = keys.filter((k) => k > after);
  return [rest.slice(0, 4), rest.length > 4];
}

async function listPage({ n } = { n: 0 }) {
  say("list", n);
  return [[...["abc", "", "de", "f"][n]], n < 3 ? { n: n + 1, raw: Buffer.from([255]) } : undefined];
}

function items(run, source = { list }) {
  const waits = new Set(env.WAIT_AT);
  return run.items({ ...source, key: String, maxSkips: 2, async handle(item, idempotencyKey) {
    say(item, idempotencyKey);
    crashAt(item);
    if (waits.delete(item)) throw new RetryAfter(Number(env.WAIT_SECONDS ?? 1));
    if (env.SKIP?.includes(item)) throw new Skip("invalid address");
  } });
}

function waitingPage(run) {
  const waits = [Number(env.WAIT_SECONDS ?? 1)];
  return run.pages((cursor) => {
    if (cursor && waits.length > 0) throw new RetryAfter(waits.pop());
    return page(cursor);
  });
}

function waitingList(run) {
  const waits = [1];
  return items(run, { list(after) {
    if (after && waits.length > 0) throw new RetryAfter(waits.pop());
    return list(after);
  } });
}

// The list function is asynchronous, and handle removes each item from the listed array.
function shrinkingList(run) {
  const pending = [...keys];
  return run.items({ list: async () => [pending, false], key: String, handle(item) {
    say(item);
    pending.shift();
  } });
}

async function accepts(run) {
  let results = "";
  for (const [cursor, writes] of JSON.parse(env.REQUESTS)) {
    results += await run.checkpoint(cursor, writes).then(() => "+", (error) => error.name === "RunError" ? "-" : error);
  }
  return results;
}

async function info(run) {
  await run.count("orders", 7);
  await run.checkpoint("é", [add("a")]);
  await run.commit([add("b")]);
  return `${+run.tick} ${+run.since} ${run.token} ${run.partition}/${run.partitions} ${run.cursor ?? "-"}`;
}

function owns() {
  const runs = [1, 2, 7, 64].flatMap((partitions) => Array.from({ length: partitions }, (_, partition) => new FakeRun({ partition, partitions })));
  runs.push(new FakeRun({ partitions: 4, final: true }));
  return JSON.parse(env.KEYS).flatMap((key) => runs.map((run) => +run.owns(key))).join("");
}

function fail() {
  throw new Error("mail server is down");
}

// Calls a job with setup again after it has failed or waited, as a unit test does.
async function callTwice(run) {
  const errors = [env.WAIT_AT ? new RetryAfter(20) : new Error("status 503")];
  const job = () => {
    if (!run.cursor) say("setup");
    return run.items({ list, key: String, handle(item) {
      if (item === "c" && errors.length > 0) throw errors.pop();
      say(item);
    } });
  };
  say(await job().catch(() => "failed"));
  return job();
}

function cycle(run) {
  const following = { first: "x", x: "y", y: "z", z: "x" };
  return run.items({ listPage: (token = "first") => [[token], following[token]], key: String, handle: (item) => say(item) });
}

const scenarios = {
  cycle,
  "call twice": callTwice,
  "shows cursor": (run) => say(run.cursor ?? "-") && run.pages(page),
  "one page": async (run) => say(run.cursor ?? "-") && await run.pages(() => [[], null]) && (crashAt("upload") || "uploaded"),
  "long token": (run) => run.pages((c) => c ? [[add("b")], null] : [[add("a")], "x".repeat(env.SIZE)]),
  "long checkpoint": async (run) => await run.checkpoint("x".repeat(env.SIZE)) ?? true,
  "long key": (run) => run.items({ list: () => [["x".repeat(env.SIZE)], false], key: String, handle() {} }),
  info, owns, items, accepts,
  "pages": (run) => run.pages(page),
  "tokens": (run) => items(run, { listPage }),
  "segment": (run) => items(run, { listPage, partitioned: true }),
  "shared": (run) => items(run, { listPage, shared: true }),
  "shared segment": (run) => items(run, { listPage, partitioned: true, shared: true }),
  "waiting page": waitingPage,
  "waiting list": waitingList,
  "shrinking list": shrinkingList,
  "commit after loop": async (run) => await run.pages(page) && (await run.commit([add("a")]) ?? "done"),
  "checkpoint after loop": async (run) => await run.pages(page) && run.checkpoint("x", [add("a")]),
  "repeated token": (run) => run.items({ listPage: () => [[], "same"], key: String, handle: fail }),
  "more as token": (run) => run.items({ listPage: () => [["a"], true], key: String, handle: fail }),
  "large page": (run) => run.items({ listPage: () => [[...Array(1000).keys()], "next"], key: String, handle: fail }),
  "plain item": (run) => run.pages(() => [[{ Put: { TableName: "bills", Item: { id: "a" } } }], null]),
  "invalid plain value": (run) => run.pages(() => [marshal([{ Put: { TableName: "bills", Item: { id: new Set() } } }]), null]),
  "last step": async (run) => await run.pages(page) && (crashAt("upload") || "uploaded"),
  "no connection": (run) => fail() || run.pages(page),
  "second loop": async (run) => await run.pages(page) && run.pages(page),
  "page fails": (run) => run.pages((c) => c ? fail() : [[add("a")], 1]),
  "handle fails": (run) => run.items({ list, key: String, handle: fail }),
  "same cursor": (run) => run.pages(() => [[add("a")], 1]),
  "long cursor": (run) => run.pages(() => [[add("a")], "x".repeat(4100)]),
  "zero cursor": (run) => run.pages(() => [[add("a")], 0]),
  "altered cursor": (run) => run.pages(() => [[add("a")], new Map([[1, 2]])]),
  "no result": (run) => run.pages(() => {}),
  "invalid write": (run) => run.pages(() => [[{ Putt: {} }], null]),
  "invalid commit": (run) => run.commit([{ Putt: {} }]),
  "failed condition": (run) => run.pages(() => [[{ Update: { ...add("a").Update, ConditionExpression: "attribute_exists(id)" } }], null]),
  "repeated key": (run) => run.items({ list: () => [["a"], true], key: String, handle() {} }),
  "invalid key": (run) => run.items({ list, key: () => 7, handle: fail }),
  "invalid Unicode": (run) => run.items({ list, key: (item) => item + "\ud800", handle: fail }),
  "implicit end": (run) => run.items({ list: () => [["a"], undefined], key: String, handle: fail }),
  "returned Skip": (run) => run.items({ list, key: String, handle: () => new Skip("x") }),
  "not awaited": (run) => run.items({ list, key: String, handle: () => process.exit(0) }),
};

async function handler() {
  try {
    say(await scenarios[process.argv[2]](await current()));
  } catch (error) { // the run must fail even though the handler returns normally
    say("caught", error.message);
  }
}

if (process.argv[3] === "fake") {
  const fake = new FakeRun({ tick: new Date(), cursor: env.CURSOR, ...JSON.parse(env.FAKE ?? "{}") });
  let runs = Promise.resolve();
  for (let i = 0; i < (env.RUNS ?? 1); i++) runs = runs.then(() => fake.during(handler));
  runs.then(() =>
    say("fake", fake.committed, fake.writes.length, [...fake.skipped.keys()].join("") || "-", fake.retryAfter ?? 0, fake.checkpoints.at(-1)));
} else {
  handler();
}
