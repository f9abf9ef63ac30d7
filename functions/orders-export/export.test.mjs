// Tests the exported objects and resuming from a checkpoint.
import assert from "node:assert/strict";
import { createServer } from "node:http";
import { after, before, beforeEach, test } from "node:test";
import { FakeRun } from "solotick";

/** @typedef {{placedOn: string, placedAt: number, orderId: string}} Order */

/** @type {Order[]} */
let orders;
/** @type {FakeRun} */
let run;
/** @type {Map<string, string>} */
let objects;
let pageSize = 2; // items per query response
let denyWrites = false; // if true, the bucket rejects writes

// A fake DynamoDB table and S3 bucket.
const server = createServer(async (request, response) => {
  let body = "";
  for await (const part of request) body += part;
  const path = new URL(request.url ?? "", "http://x").pathname;
  let result = {};
  if (request.method === "PUT" && denyWrites) response.statusCode = 403;
  else if (request.method === "PUT") objects.set(path, body);
  else result = query(JSON.parse(body));
  response.end(request.method === "PUT" ? "" : JSON.stringify(result));
});

/** @param {{ExpressionAttributeValues: Record<string, Record<string, string>>, ExclusiveStartKey?: {orderId: {S: string}}}} input */
function query({ ExpressionAttributeValues: { ":day": day, ":first": first, ":last": last }, ExclusiveStartKey: key }) {
  let found = orders.filter((o) => o.placedOn === day?.S && o.placedAt >= Number(first?.N) && o.placedAt <= Number(last?.N));
  if (key) found = found.slice(found.findIndex((o) => o.orderId === key.orderId.S) + 1);
  const page = found.slice(0, pageSize).map((o) => ({ orderId: { S: o.orderId }, placedAt: { N: String(o.placedAt) }, total: { N: "100" } }));
  return { Items: page, LastEvaluatedKey: found.length > pageSize ? page.at(-1) : undefined };
}

/** @param {string} orderId @param {string} time */
const order = (orderId, time) => ({ orderId, placedOn: time.slice(0, 10), placedAt: Date.parse(time) });

/** @type {() => Promise<void>} */
let handler;

before(async () => {
  await new Promise((listening) => server.listen(0, "127.0.0.1", () => listening(undefined)));
  const address = server.address();
  const url = `http://127.0.0.1:${address && typeof address === "object" ? address.port : ""}`;
  // A profile, or an endpoint for one service, would override these variables.
  for (const name of Object.keys(process.env)) if (name.startsWith("AWS_")) delete process.env[name];
  Object.assign(process.env, {
    AWS_REGION: "eu-central-1", AWS_ACCESS_KEY_ID: "local", AWS_SECRET_ACCESS_KEY: "local", AWS_ENDPOINT_URL: url,
    SOLOTICK_ORDERS_TABLE: "orders", SOLOTICK_EXPORT_BUCKET: "exports",
  });
  ({ handler } = await import("./export.mjs"));
});
after(() => { server.close(); server.closeAllConnections(); });

beforeEach(() => {
  orders = [order("a", "2026-12-01T23:30:00Z"), order("b", "2026-12-01T23:40:00Z"), order("c", "2026-12-01T23:50:00Z"), order("d", "2026-12-02T00:10:00Z"), order("late", "2026-12-02T00:55:00Z")];
  run = new FakeRun({ tick: new Date("2026-12-02T01:00:00Z"), since: new Date("2026-12-01T23:00:00Z") });
  [objects, denyWrites] = [new Map(), false];
});

const prefix = "/exports/orders/2026-12-01T23%3A00%3A00Z";
const ids = () => Object.fromEntries([...objects].map(([name, text]) => [name.replace(`${prefix}/`, ""), text.trim().split("\n").map((line) => JSON.parse(line).id).join("")]));

test("each page is an object", async () => {
  await run.during(handler);
  assert.deepEqual(ids(), { "1.jsonl": "ab", "2.jsonl": "c", "3.jsonl": "d" });
  assert.equal(objects.get(`${prefix}/3.jsonl`), '{"id":"d","placed":"2026-12-02T00:10:00.000Z","cents":100}\n');
  assert.deepEqual(run.counts, { orders: 4, pages: 3 });
  assert.ok(run.committed);
});

test("the next run resumes from the checkpoint", async () => {
  await run.during(handler);
  objects.clear();
  run = new FakeRun({ tick: new Date("2026-12-02T01:15:00Z"), since: run.since, cursor: run.checkpoints[0] });
  await run.during(handler);
  assert.deepEqual(ids(), { "2.jsonl": "c", "3.jsonl": "dlate" });
});

test("a failed upload saves no checkpoint", async () => {
  denyWrites = true;
  await assert.rejects(run.during(handler));
  assert.deepEqual(run.checkpoints, []);
});

test("an export needs a tick", async () => {
  run.tick = null;
  await assert.rejects(run.during(handler), /--tick/);
});
