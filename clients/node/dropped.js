// Warns about a handler that drops the result of its loop and continues. The check reads the source
// of the call, so it also works if the loop finishes. It sees only the calling function.
"use strict";

const { fs, url } = require("./builtins.js");
const { endsExpression, isWord, tokenize } = require("./tokens.js");

/** @import { Token } from "./tokens.js" */

const { readFileSync } = fs; // a test can mock the module's functions later
const reach = 100_000; // characters on each side of the call; parsing a whole bundle could cause a timeout
const declaration = /^(?:async|class|const|export|function|let|var) /gm; // not indented, so it is at the top level
const callerFrame = 3; // the frames are this module's, loop, items or pages, and then their caller

/** @type {Set<string>} The stack frames that have been checked. */
const checked = new Set();

/** Checks the statement that started a loop. Only the method loop may call it. */
function warnIfResultDropped() {
  try {
    // Test runners and source maps correct the text of a stack, so it refers to the files on disk.
    const [caller = "", outer = ""] = new Error().stack?.match(/^\s+at .*/gm)?.slice(callerFrame) ?? [];
    check(caller, "run", ["items", "pages"]);
    if (/\beach \(/.test(caller)) check(outer, "calendar", ["each"]); // a minifier can rename the class
  } catch {
    // The check must never fail a run.
  }
}

/**
 * Warns if the statement of a stack frame drops the result of one of an object's loops.
 * @param {string} frame @param {string} object @param {string[]} loops
 */
function check(frame, object, loops) {
  if (checked.has(frame)) return;
  checked.add(frame);

  const [, location, line, column] = /at (?:[^(/]*\()?(.+):(\d+):(\d+)\)?$/.exec(frame) ?? [];
  if (!location) return;
  const file = location.startsWith("file:") ? url.fileURLToPath(location) : location;

  const method = findLoop(readFileSync(file, "utf8"), Number(line), Number(column), loops);
  if (!method || !startsStatement(method) || !dropsResultAndContinues(method)) return;
  // Some test runners fail a test that calls console.warn.
  process.stderr.write(`solotick: ${file}:${line}: the result of ${method.text} is dropped, so the code after it also runs if the loop is unfinished: ` +
    `write \`if (!(await ${object}.${method.text}(...))) return;\`\n`);
}

/**
 * Returns the first name of a loop on a line, from a column. A source map can give the statement's column.
 * @param {string} source @param {number} line @param {number} column @param {string[]} loops
 */
function findLoop(source, line, column, loops) {
  const lines = source.split("\n", line);
  const end = lines.join("\n").length;
  const start = end - (lines.at(-1) ?? "").length + column - 1;
  const from = firstOffset(source, start);
  if (from === undefined) return undefined;
  const tokens = tokenize(source.slice(from, start + reach));
  return tokens.find((token) => token.start >= start - from && token.start < end - from && loops.includes(token.text));
}

/**
 * Returns the offset from which to parse the code around a call. In a large file, that is the nearest
 * top-level declaration before the call. A large minified file has none.
 * @param {string} source @param {number} call the offset of the call
 */
function firstOffset(source, call) {
  const earliest = call - reach;
  if (earliest <= 0) return 0;
  const lineStart = source.indexOf("\n", earliest) + 1;
  if (lineStart === 0) return undefined;
  const nearest = [...source.slice(lineStart, call).matchAll(declaration)].at(-1);
  return nearest && lineStart + nearest.index;
}

/**
 * Returns the tokens that precede a token within its brackets, from the nearest.
 * @param {Token} token
 */
function before(token) {
  const siblings = token.parent?.children ?? [];
  return siblings.slice(0, siblings.indexOf(token)).reverse();
}

/**
 * Returns the tokens that follow a token within its brackets.
 * @param {Token} token
 */
function after(token) {
  const siblings = token.parent?.children ?? [];
  return siblings.slice(siblings.indexOf(token) + 1);
}

/**
 * Reports whether a statement starts with "await", the run and the method.
 * @param {Token} method
 */
function startsStatement(method) {
  /** @param {Token} token */
  const isPartOfRun = (token) => endsExpression(token) || [".", "?.", "!"].includes(token.text);
  const keyword = before(method).find((token) => !isPartOfRun(token));
  if (keyword?.text !== "await") return false;
  const [previous, label, beforeLabel] = before(keyword);
  if (previous?.text === ":") return label?.text === "default" || beforeLabel?.text === "case";
  if (!previous || previous.text === ",") return keyword.parent?.text === "{"; // a minifier joins statements with commas
  return [";", "{"].includes(previous.text) || endsExpression(previous);
}

/**
 * Reports whether the statement ends with the loop's call, and work follows it.
 * @param {Token} method
 */
function dropsResultAndContinues(method) {
  let rest = after(method);
  rest = rest.slice(rest.findIndex((token) => token.text === "(") + 1); // also skips type arguments
  while (rest[0]?.text === "." && ["catch", "finally"].includes(rest[1]?.text ?? "")) rest = rest.slice(3);
  const [next] = rest;
  if (next?.text === ",") return true;
  if (next && next.text !== ";" && !isWord(next)) return false; // an operator or a method uses the result
  return doesWork(nextStatement(rest, method.parent));
}

/**
 * Returns the tokens from the next statement of the same function. It omits finally blocks, which run
 * even after a return.
 * @param {Token[]} rest the tokens that follow a statement
 * @param {Token | undefined} block the braces around the statement
 * @returns {Token[]}
 */
function nextStatement(rest, block) {
  while (rest[0] && [";", "catch", "else", "finally"].includes(rest[0].text)) {
    const end = rest.findIndex((token) => [";", "{"].includes(token.text));
    rest = end < 0 ? [] : rest.slice(end + 1);
  }
  const leavesBlock = !rest[0] || ["break", "continue"].includes(rest[0].text);
  if (!leavesBlock) return rest;
  return block && isControlBlock(block) ? nextStatement(after(block), block.parent) : [];
}

/**
 * Reports whether braces belong to a statement such as if or try, or to a case, and not to a function.
 * @param {Token} block
 */
function isControlBlock(block) {
  const keyword = before(block).find((token) => token.text !== "(");
  return [":", "catch", "do", "else", "finally", "for", "if", "switch", "try", "while"].includes(keyword?.text ?? "");
}

/** @param {Token[]} tokens the tokens from the start of a statement */
function doesWork([first, ...rest]) {
  // A test can call a loop itself, and then assert. A function declaration does not run.
  if (!first || ["assert", "async", "expect", "function", "throw"].includes(first.text)) return false;
  if (first.text !== "return") return true;
  const end = rest.findIndex((token) => [";", "function"].includes(token.text));
  return rest.slice(0, end < 0 ? undefined : end).some(hasCall);
}

/** @param {Token} token @returns {boolean} */
function hasCall(token) {
  return token.text === "(" || token.children.some(hasCall);
}

exports.warnIfResultDropped = warnIfResultDropped;
