// Reminds the users who opted in. Each partition scans one segment of the table.
//
// SOLOTICK_SPEC={"finishWithin": "6h", "partitions": 4}
// SOLOTICK_PARTITIONED=true
//
// With finishWithin, the job runs only once after missed ticks, so each user gets one reminder for them all:
// https://github.com/solotick/solotick/blob/main/docs/jobs.md#kinds-of-handler
import { DynamoDBClient } from "@aws-sdk/client-dynamodb";
import { DynamoDBDocument } from "@aws-sdk/lib-dynamodb";
import { current } from "solotick";
import { sendReminder } from "./mail.mjs";

const db = DynamoDBDocument.from(new DynamoDBClient());

export async function handler() {
  const run = await current();
  const finished = await run.items({
    async listPage(token) {
      const found = await db.scan({
        TableName: "users", FilterExpression: "optIn = :yes", ExpressionAttributeValues: { ":yes": true },
        Limit: 100, Segment: run.partition, TotalSegments: run.partitions, ExclusiveStartKey: token,
      });
      return [found.Items ?? [], found.LastEvaluatedKey]; // a filtered page can be empty
    },
    partitioned: true, // Segment selects the partition, so items must not filter again
    key: (user) => String(user.id),
    handle: (user, idempotencyKey) => sendReminder(String(user.id), idempotencyKey),
  });
  if (!finished) return; // the next run continues the loop
}
