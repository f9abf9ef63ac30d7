// Usage: node client.mjs HANDLER [RUNTIME]
//
// A local replacement for AWS's runtime client, aws-lambda-ric, which has to be compiled. It does
// not support response streaming. RUNTIME, such as nodejs22.x, selects the handler styles:
// Lambda dropped callbacks and began to use synchronous return values in Node.js 24. Without
// RUNTIME, both styles work.
import { once } from "node:events";
import { statSync } from "node:fs";
import { request } from "node:http";
import { createRequire } from "node:module";
import { basename, dirname, join, resolve } from "node:path";
import { pathToFileURL } from "node:url";

/**
 * @typedef {ReturnType<typeof contextOf>} Context
 * @typedef {(event: unknown, context: Context, callback?: (error: unknown, result?: unknown) => void) => unknown} Handler
 */

const version = Number(/^nodejs(\d+)/.exec(process.argv[3] ?? "")?.[1] ?? 0);
const supportsCallbacks = version < 24;

/** An error with one of Lambda's Runtime.* types. */
class RuntimeError extends Error {
  /** @param {string} type @param {unknown} cause */
  constructor(type, cause) {
    super(String(cause), { cause });
    this.name = `Runtime.${type}`;
  }
}

/**
 * Calls the Runtime API. A "next" request blocks until there is an event.
 * @param {string} path
 * @param {string} [body]
 */
async function call(path, body) {
  const url = `http://${process.env.AWS_LAMBDA_RUNTIME_API}/2018-06-01/runtime/${path}`;
  // Use a new connection, because pooled connections may have closed while the process was
  // frozen.
  const req = request(url, { agent: false, method: body === undefined ? "GET" : "POST", headers: { "Content-Type": "application/json" } });
  req.end(body);
  /** @type {import("node:http").IncomingMessage[]} */
  const [res] = await once(req, "response");
  if (!res) throw new Error(`no Runtime API response for ${path}`);
  let text = "";
  for await (const part of res.setEncoding("utf8")) text += part;
  return { headers: res.headers, text };
}

/**
 * Logs an error and reports it to Lambda.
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
 * Loads a handler by its Lambda name, such as src/app.handler.
 * @param {string} name
 * @returns {Promise<Handler>}
 */
async function load(name) {
  const [, file, path] = /^([^.]+)\.(.+)$/.exec(basename(name)) ?? [];
  if (!file || !path || name.includes("..")) throw new RuntimeError("MalformedHandlerName", `invalid handler ${name}: expected FILE.FUNCTION`);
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
 * @param {string} dir
 * @param {string} name
 */
async function open(dir, name) {
  try {
    const file = ["", ".js", ".mjs", ".cjs"].map((end) => join(dir, name + end)).find((path) => statSync(path, { throwIfNoEntry: false })?.isFile());
    if (file) return await import(pathToFileURL(file).href);
    const require = createRequire(join(dir, "index.js"));
    return require(name); // an installed package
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

/** Called when the event loop is empty. */
let onIdle = () => {};

/**
 * Runs a handler that may finish through a promise, its callback or a context method. The first
 * of these wins. A handler that uses none finishes when the event loop is empty.
 * @param {Handler} handler
 * @param {unknown} event
 * @param {Context} context
 * @returns {Promise<unknown>}
 */
function runWithCallbacks(handler, event, context) {
  return new Promise((resolve, reject) => {
    let finished = false;
    /** @param {unknown} error @param {unknown} [result] @param {boolean} [waitForIdle] */
    const finish = (error, result, waitForIdle) => {
      if (finished) return;
      finished = true;
      if (error !== undefined && error !== null) reject(error);
      else if (waitForIdle) onIdle = () => resolve(result);
      else resolve(result);
    };
    const methods = {
      /** @param {unknown} error @param {unknown} result */
      done: (error, result) => finish(error, result),
      /** @param {unknown} result */
      succeed: (result) => finish(null, result),
      /** @param {unknown} error */
      fail: (error) => finish(error ?? "handled"),
    };
    onIdle = () => resolve(null);
    try {
      const returned = handler(event, Object.assign(context, methods), (error, result) => finish(error, result, context.callbackWaitsForEmptyEventLoop));
      const isPromise = typeof Object(returned).then === "function";
      const isSynchronousResult = version === 0 && handler.length < 3 && returned !== undefined;
      if (isPromise || isSynchronousResult) Promise.resolve(returned).then(methods.succeed, methods.fail);
    } catch (error) {
      finish(error);
    }
  });
}

/** The Runtime API path of the current init or invocation. */
let current = "init";

/**
 * Reports an error that the process cannot recover from, and exits.
 * @param {unknown} error
 * @returns {Promise<never>}
 */
async function crash(error) {
  await fail(`${current}/error`, error).catch(console.error);
  process.exit(1);
}

process.on("beforeExit", () => onIdle());
process.on("uncaughtException", crash);
process.on("unhandledRejection", (reason) => crash(new RuntimeError("UnhandledPromiseRejection", reason)));

const handler = await load(process.argv[2] ?? "").catch(crash);
if (!supportsCallbacks && handler.length > 2) {
  await crash(new RuntimeError("CallbackHandlerDeprecated", `${process.argv[3]} does not support callback handlers: use an async handler`));
}
for (;;) {
  const { headers, text } = await call("invocation/next");
  const context = contextOf(headers);
  current = `invocation/${context.awsRequestId}`;
  let response;
  try {
    const event = JSON.parse(text);
    const result = supportsCallbacks ? runWithCallbacks(handler, event, context) : handler(event, context);
    response = JSON.stringify(await result) ?? "null";
  } catch (error) {
    await fail(`${current}/error`, error);
    continue;
  }
  await call(`${current}/response`, response);
}
