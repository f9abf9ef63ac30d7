// Starts a function's handler and gives it Lambda's events, as the runtime for Node.js does.
// It stands in for AWS's own client, aws-lambda-ric, which has to be compiled. A handler that
// streams its answer needs that one.
import { once } from "node:events";
import { statSync } from "node:fs";
import { request } from "node:http";
import { createRequire } from "node:module";
import { basename, dirname, join, resolve } from "node:path";
import { pathToFileURL } from "node:url";

/**
 * @typedef {ReturnType<typeof contextOf>} Context
 * @typedef {(event: unknown, context: Context, callback: (error: unknown, result?: unknown) => void) => unknown} Handler
 */

/** An error of a type that Lambda gives a name. */
class RuntimeError extends Error {
  /** @param {string} type @param {unknown} why */
  constructor(type, why) {
    super(String(why), { cause: why });
    this.name = `Runtime.${type}`;
  }
}

/**
 * Calls Lambda, which answers "next" once there is an event.
 * @param {string} path
 * @param {string} [body]
 */
async function call(path, body) {
  const url = `http://${process.env.AWS_LAMBDA_RUNTIME_API}/2018-06-01/runtime/${path}`;
  // It has a connection of its own: a process that was frozen does not know which are still open.
  const asked = request(url, { agent: false, method: body === undefined ? "GET" : "POST", headers: { "Content-Type": "application/json" } });
  asked.end(body);
  /** @type {import("node:http").IncomingMessage[]} */
  const [answer] = await once(asked, "response");
  if (!answer) throw new Error(`Lambda has no answer to ${path}`);
  let text = "";
  for await (const part of answer.setEncoding("utf8")) text += part;
  return { headers: answer.headers, text };
}

/**
 * Tells Lambda of an error, and the log.
 * @param {string} path
 * @param {unknown} error
 */
async function fail(path, error) {
  console.error(error);
  const known = error instanceof Error;
  const report = { errorType: known ? error.name : typeof error, errorMessage: known ? error.message : String(error), trace: known ? error.stack?.split("\n") : [] };
  await call(path, JSON.stringify(report));
}

/**
 * Finds a handler by what Lambda calls it, such as src/app.handler.
 * @param {string} name
 * @returns {Promise<Handler>}
 */
async function load(name) {
  const [, file, path] = /^([^.]+)\.(.+)$/.exec(basename(name)) ?? [];
  if (!file || !path || name.includes("..")) throw new RuntimeError("MalformedHandlerName", `${name} is no FILE.FUNCTION`);
  const module = await open(resolve(process.env.LAMBDA_TASK_ROOT ?? "", dirname(name)), file);
  for (const exported of [module, module.default]) {
    /** @type {any} */
    let found = exported;
    for (const key of path.split(".")) found = found?.[key];
    if (typeof found === "function") return found;
  }
  throw new RuntimeError("HandlerNotFound", `${name} is undefined or not exported`);
}

/**
 * @param {string} folder
 * @param {string} name
 */
async function open(folder, name) {
  try {
    const file = ["", ".js", ".mjs", ".cjs"].map((end) => join(folder, name + end)).find((path) => statSync(path, { throwIfNoEntry: false })?.isFile());
    if (file) return await import(pathToFileURL(file).href);
    const require = createRequire(join(folder, "index.js"));
    return require(name); // one that is installed
  } catch (error) {
    if (error instanceof SyntaxError) throw new RuntimeError("UserCodeSyntaxError", error);
    if (error instanceof Error && "code" in error && error.code === "MODULE_NOT_FOUND") throw new RuntimeError("ImportModuleError", error);
    throw error;
  }
}

/** @param {import("node:http").IncomingHttpHeaders} headers */
function contextOf(headers) {
  const deadline = Number(headers["lambda-runtime-deadline-ms"]);
  return {
    callbackWaitsForEmptyEventLoop: true,
    functionName: process.env.AWS_LAMBDA_FUNCTION_NAME,
    functionVersion: process.env.AWS_LAMBDA_FUNCTION_VERSION,
    invokedFunctionArn: String(headers["lambda-runtime-invoked-function-arn"]),
    memoryLimitInMB: process.env.AWS_LAMBDA_FUNCTION_MEMORY_SIZE,
    awsRequestId: String(headers["lambda-runtime-aws-request-id"]),
    logGroupName: process.env.AWS_LAMBDA_LOG_GROUP_NAME,
    logStreamName: process.env.AWS_LAMBDA_LOG_STREAM_NAME,
    getRemainingTimeInMillis: () => deadline - Date.now(),
  };
}

/**
 * Runs a handler, which returns its answer or a promise of it, or takes a callback. After that
 * Lambda waits for all that the handler has begun, unless the context says otherwise.
 * @param {Handler} handler
 * @param {unknown} event
 * @param {Context} context
 */
function run(handler, event, context) {
  return new Promise((resolve, reject) => {
    const returned = handler(event, context, async (error, result) => {
      if (context.callbackWaitsForEmptyEventLoop && !error) await once(process, "beforeExit");
      if (error) reject(error);
      else resolve(result);
    });
    if (handler.length < 3 || returned instanceof Promise) resolve(returned);
  });
}

/** @type {Handler} */
let handler;
try {
  handler = await load(process.argv[2] ?? "");
} catch (error) {
  await fail("init/error", error);
  process.exit(1);
}
for (;;) {
  const { headers, text } = await call("invocation/next");
  const context = contextOf(headers);
  const invocation = `invocation/${context.awsRequestId}`;
  let answer;
  try {
    answer = JSON.stringify((await run(handler, JSON.parse(text), context)) ?? null);
  } catch (error) {
    await fail(`${invocation}/error`, error);
    continue;
  }
  await call(`${invocation}/response`, answer);
}
