// Follows a function's control flow from the call of a loop, in source or in minified code.
"use strict";

const { after, before, endsExpression, isWord } = require("./tokens.js");

/** @import { Token } from "./tokens.js" */

const loops = ["do", "for", "while"];

/**
 * Reports whether nothing uses the result of a method's call, and work follows the call.
 * @param {Token} method
 */
function dropsResultAndContinues(method) {
  /** @param {Token} token */
  const isPartOfRun = (token) => endsExpression(token) || [".", "?.", "!"].includes(token.text);
  const keyword = before(method).find((token) => !isPartOfRun(token));
  const statement = keyword?.text === "await" && statementOf(keyword);
  if (!statement) return false;

  let rest = from(after(method), "(").slice(1); // also skips type arguments
  while (rest[0]?.text === "." && ["catch", "finally"].includes(rest[1]?.text ?? "")) rest = rest.slice(3);

  const [next] = rest;
  if (next?.text === ",") { // a minifier joins statements with commas
    if (upTo(rest, ";").some(hasCall)) return true;
    rest = from(rest, ";");
  } else if (next && next.text !== ";" && !isWord(next)) {
    return false; // an operator or a method uses the result
  }
  return statement === "expression" && doesWork(nextStatement(rest, method.parent));
}

/**
 * Reports whether the promise of a method's call is negated, or is a whole condition. A promise is always truthy.
 * @param {Token} method
 */
function testsPromise(method) {
  const [call, next] = from(after(method), "("); // also skips type arguments
  if (!call || !["(", "<"].includes(after(method)[0]?.text ?? "")) return false;

  const [previous, beforePrevious] = beforeReceiver(method);
  if (previous?.text === "!") {
    const isTypeAssertion = endsExpression(beforePrevious);
    const usesMember = /^(?:\??\.|[([`!])/.test(next?.text ?? "");
    return !isTypeAssertion && !usesMember;
  }

  const isAlone = !previous && !next && method.parent?.text === "(";
  return isAlone && ["if", "while"].includes(before(method.parent ?? method)[0]?.text ?? "");
}

/**
 * Returns the tokens before the expression whose method is called, from the nearest.
 * @param {Token} method
 */
function beforeReceiver(method) {
  const tokens = before(method);
  while ([".", "?."].includes(tokens[0]?.text ?? "")) {
    tokens.shift();
    if (tokens[0]?.text === "(") tokens.shift();
    if (isWord(tokens[0]) && endsExpression(tokens[0])) tokens.shift(); // await is not part of the expression
  }
  return tokens;
}

/**
 * Returns the kind of statement that has an expression as its start, or as one of its comma-separated parts.
 * @param {Token} start the expression's first token
 * @returns {"expression" | "return" | undefined}
 */
function statementOf(start) {
  if (!["{", ""].includes(start.parent?.text ?? "")) return undefined;

  const earlier = before(start);
  const [previous, label, beforeLabel] = earlier;
  switch (previous?.text) {
    case undefined:
    case ";":
    case "{":
      return "expression";
    case "return":
      return "return";
    case ",": {
      const keyword = earlier.find((token) => [";", "return", "throw"].includes(token.text))?.text;
      if (keyword === "throw") return undefined;
      return keyword === "return" ? "return" : "expression";
    }
    case ":": {
      const isCase = label?.text === "default" || beforeLabel?.text === "case";
      return isCase && keywordOf(start.parent) === "switch" ? "expression" : undefined;
    }
    default:
      return endsExpression(previous) ? "expression" : undefined;
  }
}

/**
 * Returns the tokens from the next statement of the same function, or none if that statement is unknown.
 * It omits finally blocks, which run even after a return.
 * @param {Token[]} rest the tokens that follow a statement
 * @param {Token | undefined} block the braces around the statement
 * @returns {Token[]}
 */
function nextStatement(rest, block) {
  const [first, second] = rest;
  switch (first?.text) {
    case undefined:
      return afterBlock(block);
    case ";":
      return nextStatement(rest.slice(1), block);
    case "catch":
    case "finally":
      return nextStatement(from(rest, "{").slice(1), block);
    case "case": // the previous case falls through
    case "default":
      return nextStatement(from(rest, ":").slice(1), block);
    case "while": // without a body, it is the end of a do
      return [";", undefined].includes(rest[2]?.text) ? nextStatement(rest.slice(2), block) : rest;
    case "else":
      return afterElse(rest.slice(second?.text === "if" ? 3 : 1), block);
    case "break":
    case "continue": {
      const hasLabel = isWord(second) && !["case", "default"].includes(second?.text ?? "");
      return hasLabel ? [] : afterBlock(enclosing(block, first?.text === "break" ? [...loops, "switch"] : loops));
    }
    default:
      return rest;
  }
}

/**
 * Is like nextStatement, but first skips the branch of an else.
 * @param {Token[]} rest the tokens from the start of the branch
 * @param {Token | undefined} block
 */
function afterElse(rest, block) {
  if (rest[0]?.text === "{") return nextStatement(rest.slice(1), block);

  const branch = upTo(rest, ";");
  const hasKnownEnd = branch.length < rest.length && !branch.some((token) => token.text === "{");
  return hasKnownEnd ? nextStatement(from(rest, ";"), block) : [];
}

/**
 * Is like nextStatement, from the end of a block. Nothing follows the body of a function.
 * @param {Token | undefined} block
 */
function afterBlock(block) {
  const keyword = keywordOf(block);
  if (!block || ![...loops, ":", "catch", "else", "finally", "if", "switch", "try"].includes(keyword)) return [];
  return nextStatement(after(block).slice(keyword === "do" ? 2 : 0), block.parent); // do ends with its condition
}

/**
 * Returns the innermost block that belongs to one of the keywords.
 * @param {Token | undefined} block @param {string[]} keywords
 */
function enclosing(block, keywords) {
  while (block && !keywords.includes(keywordOf(block))) block = block.parent;
  return block;
}

/**
 * Returns the word that a block belongs to, such as "if" or a function's name. For a case, it is ":".
 * @param {Token | undefined} block
 */
function keywordOf(block) {
  return (block && before(block).find((token) => token.text !== "("))?.text ?? "";
}

/** @param {Token[]} tokens the tokens from the start of a statement */
function doesWork([first, ...rest]) {
  // A test can call a loop itself, and then assert. A function declaration does not run.
  if (!first || ["assert", "async", "expect", "function", "throw"].includes(first.text)) return false;
  return first.text !== "return" || upTo(rest, ";", "case", "default", "function").some(hasCall);
}

/** @param {Token} token @returns {boolean} */
function hasCall(token) {
  const [previous] = token.text === "(" ? before(token) : [];
  return endsExpression(previous) || previous?.text === "?." || token.children.some(hasCall);
}

/**
 * Returns the tokens before the first that has one of the texts, or all tokens.
 * @param {Token[]} tokens @param {string[]} texts
 */
function upTo(tokens, ...texts) {
  const end = tokens.findIndex((token) => texts.includes(token.text));
  return end < 0 ? tokens : tokens.slice(0, end);
}

/**
 * Returns the tokens from the first that has a text, or none.
 * @param {Token[]} tokens @param {string} text
 */
function from(tokens, text) {
  return tokens.slice(upTo(tokens, text).length);
}

exports.dropsResultAndContinues = dropsResultAndContinues;
exports.testsPromise = testsPromise;
