export { isNumberValue };
export { isPlainObject };
export { marshal };
export { problems };
export { show };
export { toBase64 };
export type Write = {
    Put?: object | undefined;
    Update?: object | undefined;
    Delete?: object | undefined;
    ConditionCheck?: object | undefined;
};
/**
 * Converts actions with plain values, as for DynamoDBDocumentClient, to DynamoDB JSON.
 *
 *     await run.commit(marshal([{ Put: { TableName: "t", Item: { id: "a", total: 9.5 } } }]));
 *
 * Every value is treated as plain, so { S: "a" } becomes a map. Undefined fields are omitted.
 * @param {readonly Write[]} writes
 * @returns {Write[]}
 */
declare function marshal(writes: readonly Write[]): Write[];
/**
 * Yields the reasons why the wrapper would reject writes that were decoded from JSON.
 * @param {unknown} writes
 * @returns {Generator<string>}
 */
declare function problems(writes: unknown): Generator<string>;
/**
 * Also accepts an object from a test runner's sandbox, which has another Object.prototype.
 * @param {unknown} value
 */
declare function isPlainObject(value: unknown): boolean;
/**
 * Reports whether a value is the NumberValue that DocumentClient returns with wrapNumbers.
 * @param {any} value
 */
declare function isNumberValue(value: any): boolean;
/** @param {ArrayBufferView} view */
declare function toBase64(view: ArrayBufferView): string;
/** Formats a value for an error message. @param {unknown} value */
declare function show(value: unknown): string;
