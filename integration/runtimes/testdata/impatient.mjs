// Increments a counter with two equal calls and a short timeout. It reports each attempt to ATTEMPT_URL.
import { DynamoDBClient, UpdateItemCommand } from "@aws-sdk/client-dynamodb";

const db = new DynamoDBClient({ maxAttempts: 50, requestHandler: { requestTimeout: 1000, throwOnRequestTimeout: true } });
db.middlewareStack.add((next) => async (request) => {
  await fetch(process.env.ATTEMPT_URL ?? "");
  return next(request);
}, { step: "deserialize" });

/** @returns {Promise<void>} */
export async function handler() {
  const add = new UpdateItemCommand({ TableName: "bills", Key: { id: { S: "a" } }, UpdateExpression: "ADD written :one", ExpressionAttributeValues: { ":one": { N: "1" } } });
  await db.send(add);
  await db.send(add);
}
