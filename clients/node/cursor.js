// Converts cursors and page tokens to and from JSON. A value that JSON lacks is stored as an object
// with one tag.
"use strict";

const { isNumberValue, isPlainObject, show, toBase64 } = require("./writes.js");

const tags = ["solotick:N", "solotick:B"];

/**
 * Returns a next cursor as a JSON value, or null after the last page. It rejects a cursor that JSON
 * would alter, such as NaN or a Map, because the result could look like the last page.
 * @param {unknown} cursor
 * @returns {unknown}
 */
function encodeCursor(cursor) {
  /** @param {any} value @returns {unknown} */
  const encode = (value) => {
    if (value === null || Number.isFinite(value) || ["string", "boolean"].includes(typeof value)) return value;
    if (typeof value === "bigint") return { "solotick:N": String(value) };
    if (isNumberValue(value)) return encode(exactNumber(String(value)));
    if (ArrayBuffer.isView(value)) return { "solotick:B": toBase64(value) };
    if (Array.isArray(value)) return Array.from(value, encode);
    if (isPlainObject(value) && !tags.some((tag) => tag in value)) {
      const defined = Object.entries(value).filter(([, field]) => field !== undefined);
      return Object.fromEntries(defined.map(([name, field]) => [name, encode(field)]));
    }
    throw new TypeError(`invalid next cursor ${show(cursor)}: it changes when stored as JSON; use strings, numbers, bigints, binary values, arrays and plain objects`);
  };
  if (cursor === undefined || cursor === null) return null;
  if (cursor === 0 || cursor === 0n || cursor === false) { // as likely a position as the end
    throw new TypeError(`invalid next cursor ${cursor}: return undefined after the last page`);
  }
  const stored = encode(cursor);
  return ['""', "[]", "{}"].includes(JSON.stringify(stored)) ? null : stored;
}

/**
 * Returns a number or bigint that DocumentClient writes as the given digits, or NaN if there is none.
 * @param {string} digits
 */
function exactNumber(digits) {
  const number = Number(digits);
  if (/^-?\d+$/.test(digits)) return Number.isSafeInteger(number) ? number : BigInt(digits);
  return String(number) === digits ? number : NaN;
}

/**
 * Returns the cursor that a function receives, which is undefined at the start.
 * @param {unknown} stored
 * @returns {any}
 */
function decodeCursor(stored) {
  return JSON.parse(JSON.stringify(stored ?? null), (_name, value) => {
    if (value?.["solotick:N"] !== undefined) return BigInt(value["solotick:N"]);
    return value?.["solotick:B"] === undefined ? value : Buffer.from(value["solotick:B"], "base64");
  }) ?? undefined;
}

exports.decodeCursor = decodeCursor;
exports.encodeCursor = encodeCursor;
