// An ordinary Lambda handler that does not use solotick.
import { DynamoDBClient, PutItemCommand } from "@aws-sdk/client-dynamodb";

const db = new DynamoDBClient({});

/** @param {{customer: string}} event */
export async function handler(event) {
  await db.send(new PutItemCommand({ TableName: "bills", Item: { id: { S: event.customer }, cents: { N: "1200" } } }));
  return `billed ${event.customer}`;
}
