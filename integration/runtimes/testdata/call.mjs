// Calls the handler with an event from standard input, and prints the result.
import { once } from "node:events";
import { createInterface } from "node:readline";
import { DynamoDBServiceException } from "@aws-sdk/client-dynamodb";
import { handler } from "./bill.mjs";

const input = createInterface({ input: process.stdin });
console.log("ready");
const [line] = await once(input, "line");
input.close();
try {
  console.log(await handler(JSON.parse(line)));
} catch (e) {
  if (!(e instanceof DynamoDBServiceException)) throw e;
  console.log("DynamoDBServiceException", e.name, e.message);
}
