// Exports the orders placed since the last export to a bucket, page by page.
//
// The handler needs no solotick library. It saves a checkpoint after each page through the run
// API at SOLOTICK_RUN. After a crash or timeout, the next run rewrites at most one page, under
// the same key.
import { DynamoDBClient, QueryCommand } from "@aws-sdk/client-dynamodb";
import { PutObjectCommand, S3Client } from "@aws-sdk/client-s3";

/** @import { AttributeValue } from "@aws-sdk/client-dynamodb" */

/** @typedef {{tick: string | null, since: string | null, cursor: string | null}} Run the current run */

/**
 * @typedef {object} Place the position to resume from
 * @property {string} folder key prefix in the bucket
 * @property {number} page
 * @property {number} after orders up to this time (Unix ms) are already exported
 * @property {Record<string, AttributeValue>} [key] the last order that was read, if its day has more
 */

const settles = 10 * 60_000; // an order may reach the index some time after it was placed
const day = 24 * 60 * 60_000;
const pageSize = 500;

const orders = new DynamoDBClient();
const bucket = new S3Client();

export async function handler() {
  /** @type {Run} */
  const run = await runAPI("/run");
  if (!run.tick || !run.since) throw new Error("an export requires a tick: pass --tick");
  const until = Date.parse(run.tick) - settles;
  /** @type {Place} */
  let place = run.cursor ? JSON.parse(run.cursor) : { folder: run.since, page: 1, after: Date.parse(run.since) - settles };
  while (place.after < until) {
    const { items, next } = await read(place, until);
    if (items.length > 0) {
      await write(place, items);
      await runAPI("/count", { orders: items.length, pages: 1 });
      next.page++;
    }
    place = next;
    if (items.length > 0 && place.after < until) await runAPI("/checkpoint", { Cursor: JSON.stringify(place) });
  }
}

/** read returns a page of orders, and the next position. No page spans two days, because
 * the index has one partition per day.
 * @param {Place} place
 * @param {number} until */
async function read(place, until) {
  const first = place.after + 1;
  const last = Math.min(until, first - (first % day) + day - 1);
  const { Items: items = [], LastEvaluatedKey: key } = await orders.send(new QueryCommand({
    TableName: process.env.SOLOTICK_ORDERS_TABLE, IndexName: "byDay", Limit: pageSize, ExclusiveStartKey: place.key,
    KeyConditionExpression: "placedOn = :day AND placedAt BETWEEN :first AND :last",
    ExpressionAttributeValues: { ":day": { S: new Date(first).toISOString().slice(0, 10) }, ":first": { N: String(first) }, ":last": { N: String(last) } },
  }));
  /** @type {Place} */
  const next = key ? { ...place, key } : { folder: place.folder, page: place.page, after: last };
  return { items, next };
}

/** write puts a page into the bucket: a line of JSON for each order.
 * @param {Place} place
 * @param {Record<string, AttributeValue>[]} items */
async function write({ folder, page }, items) {
  const lines = items.map(({ orderId, placedAt, total }) =>
    JSON.stringify({ id: orderId?.S, placed: new Date(Number(placedAt?.N)), cents: Number(total?.N) }) + "\n");
  await bucket.send(new PutObjectCommand({
    Bucket: process.env.SOLOTICK_EXPORT_BUCKET, Key: `orders/${folder}/${page}.jsonl`, Body: lines.join(""), ContentType: "application/jsonl",
  }));
}

/** runAPI calls the run API: POST if there is a body, otherwise GET.
 * @param {string} path
 * @param {object} [body]
 * @returns {Promise<any>} */
async function runAPI(path, body) {
  const response = await fetch(process.env.SOLOTICK_RUN + path, body && { method: "POST", body: JSON.stringify(body) });
  if (!response.ok) throw new Error(`run API ${path}: ${await response.text()}`);
  return response.json();
}
