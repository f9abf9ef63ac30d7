// Converts and validates the actions of a transaction.
"use strict";

const { util } = require("./builtins.js");

/**
 * An action of TransactWriteItems, as for DynamoDBClient: { Put: { TableName: "t", Item: { id: { S: "a" } } } }.
 * @typedef {{Put?: object | undefined, Update?: object | undefined, Delete?: object | undefined, ConditionCheck?: object | undefined}} Write
 */

const maxDepth = 32;
const items = ["Item", "Key", "ExpressionAttributeValues"];
const optional = ["ConditionExpression", "ExpressionAttributeNames", "ExpressionAttributeValues", "ReturnValuesOnConditionCheckFailure"];
const required = new Map([
  ["Put", ["TableName", "Item"]],
  ["Update", ["TableName", "Key", "UpdateExpression"]],
  ["Delete", ["TableName", "Key"]],
  ["ConditionCheck", ["TableName", "Key", "ConditionExpression"]],
]);

/**
 * Converts actions with plain values, as for DynamoDBDocumentClient, to DynamoDB JSON.
 *
 *     await run.commit(marshal([{ Put: { TableName: "t", Item: { id: "a", total: 9.5 } } }]));
 *
 * Every value is treated as plain, so { S: "a" } becomes a map. Undefined fields are omitted.
 * @param {readonly Write[]} writes
 * @returns {Write[]}
 */
function marshal(writes) {
  if (!Array.isArray(writes)) throw new TypeError(`invalid writes ${show(writes)}: must be an array of TransactWriteItems actions`);
  /** @param {unknown} value @param {string} name */
  const marshalParameter = (value, name) => (items.includes(name) ? mapFields(value, marshalValue) : value);
  return writes.map((write) => mapFields(write, (action) => mapFields(action, marshalParameter)));
}

/**
 * @param {any} object a plain object or a Map
 * @param {(value: any, name: string) => unknown} convert
 */
function mapFields(object, convert) {
  const entries = util.types.isMap(object) ? [...object] : Object.entries(object);
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined).map(([name, value]) => [name, convert(value, String(name))]));
}

/** @param {any} value @returns {Record<string, unknown>} */
function marshalValue(value) {
  if (value === null) return { NULL: true };
  if (typeof value === "boolean") return { BOOL: value };
  if (typeof value === "string") return { S: value };
  const isSafeNumber = typeof value === "number" && Math.abs(value) <= Number.MAX_SAFE_INTEGER;
  if (isSafeNumber || typeof value === "bigint" || isNumberValue(value)) return { N: String(value) };
  if (ArrayBuffer.isView(value)) return { B: value };
  if (Array.isArray(value)) return { L: Array.from(value, marshalValue) };
  if (isPlainObject(value) || util.types.isMap(value)) return { M: mapFields(value, marshalValue) };
  if (util.types.isSet(value)) {
    const members = Array.from(value, marshalValue);
    const kind = ["S", "N", "B"].find((kind) => members.length > 0 && members.every((member) => kind in member));
    if (kind) return { [kind + "S"]: members.map((member) => member[kind]) };
    throw new TypeError(`invalid set ${show(value)}: must not be empty, and must hold only strings, only numbers or only binary values`);
  }
  throw new TypeError(`invalid value ${show(value)}: must be null, a boolean, a string, a safe number, a bigint, binary, or a plain object, array, Map or Set of them`);
}

/**
 * Yields the reasons why the wrapper would reject writes that were decoded from JSON.
 * @param {unknown} writes
 * @returns {Generator<string>}
 */
function* problems(writes) {
  if (!Array.isArray(writes)) return yield `invalid writes ${show(writes)}: must be an array of TransactWriteItems actions`;
  for (const write of writes) {
    const actions = fields(write, [...required.keys()]);
    const [kind = "", action] = [...actions][0] ?? [];
    const needed = required.get(kind);
    if (actions.size !== 1 || !needed) return yield `invalid write ${show(write)}: must have exactly one of ${[...required.keys()].join(", ")}`;
    const parameters = fields(action, [...needed, ...optional]);
    yield* needed.filter((name) => !parameters.has(name)).map((name) => `${kind} requires ${name}`);
    for (const [name, value] of parameters) {
      if (!needed.includes(name) && !optional.includes(name)) yield `the parameter ${name} is not valid for ${kind}`;
      else if (items.includes(name)) yield* itemProblems(`${kind}.${name}`, value, 1);
      else if (name === "ExpressionAttributeNames" ? !isPlainObject(value) : typeof value !== "string") yield `invalid type of ${kind}.${name}: ${show(value)}`;
    }
  }
}

/**
 * Returns an object's fields as the wrapper reads them: it ignores null fields and the case of names.
 * @param {any} value
 * @param {string[]} names
 * @returns {Map<string, unknown>}
 */
function fields(value, names) {
  const set = Object.entries(isPlainObject(value) ? value : {}).filter(([, field]) => field !== null);
  return new Map(set.map(([name, field]) => [names.find((known) => known.toLowerCase() === name.toLowerCase()) ?? name, field]));
}

/** @param {string} path @param {any} item @param {number} depth @returns {Generator<string>} */
function* itemProblems(path, item, depth) {
  if (!isPlainObject(item) || "" in item) return yield `invalid ${path} ${show(item)}: must be an object with non-empty attribute names`;
  for (const [name, value] of Object.entries(item)) yield* valueProblems(`${path}.${name}`, value, depth);
}

/** @param {string} path @param {unknown} value @param {number} depth @returns {Generator<string>} */
function* valueProblems(path, value, depth) {
  const set = [...fields(value, ["S", "N", "B", "BOOL", "NULL", "M", "L", "SS", "NS", "BS"])];
  const [kind = "", content] = (set.length === 1 && set[0]) || [];
  if (depth > maxDepth) {
    yield `${path.slice(0, 200)} is nested more than ${maxDepth} levels deep`;
  } else if (kind === "M") {
    yield* itemProblems(path, content, depth + 1);
  } else if (kind === "L" && Array.isArray(content)) {
    for (const [i, element] of content.entries()) yield* valueProblems(`${path}[${i}]`, element, depth + 1);
  } else if (!isValid(kind, content)) {
    yield `invalid value ${show(value)} for ${path}: must be DynamoDB JSON, such as { N: "7" }; convert plain values with solotick's marshal`;
  }
}

/** @param {string} kind @param {unknown} content @returns {boolean} */
function isValid(kind, content) {
  if (["SS", "NS", "BS"].includes(kind)) return Array.isArray(content) && content.every((member) => isValid(kind.charAt(0), member));
  if (["BOOL", "NULL"].includes(kind)) return typeof content === "boolean";
  if (typeof content !== "string") return false;
  const isBase64 = kind === "B" && content.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(content);
  return kind === "S" || kind === "N" || isBase64;
}

/**
 * Also accepts an object from a test runner's sandbox, which has another Object.prototype.
 * @param {unknown} value
 */
function isPlainObject(value) {
  return typeof value === "object" && value !== null && Object.getPrototypeOf(Object.getPrototypeOf(value) ?? value) === null;
}

/**
 * Reports whether a value is the NumberValue that DocumentClient returns with wrapNumbers.
 * @param {any} value
 */
function isNumberValue(value) {
  return typeof value?.toAttributeValue === "function" && typeof value.value === "string";
}

/** @param {ArrayBufferView} view */
function toBase64(view) {
  return Buffer.from(view.buffer, view.byteOffset, view.byteLength).toString("base64");
}

/** Formats a value for an error message. @param {unknown} value */
function show(value) {
  return util.inspect(value, { breakLength: Infinity }).slice(0, 200);
}

exports.isNumberValue = isNumberValue;
exports.isPlainObject = isPlainObject;
exports.marshal = marshal;
exports.problems = problems;
exports.show = show;
exports.toBase64 = toBase64;
