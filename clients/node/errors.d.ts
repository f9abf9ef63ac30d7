export { RetryAfter };
export { RunError };
export { Skip };
/** A rejected request. The code is DynamoDB's, or one such as LeaseLost, NoRun, NoStart or WrapperTooOld. */
declare class RunError extends Error {
    code: string;
    /** @param {string} code @param {string} message @param {{cause?: unknown}} [options] */
    constructor(code: string, message: string, options?: {
        cause?: unknown;
    });
}
/**
 * Throw new Skip(reason) in a loop's handle function if the item can never succeed. Do not skip an
 * error that can affect every item, such as an expired credential.
 */
declare class Skip extends Error {
    name: string;
}
/** Throw it in a loop's page, list or handle function to be called again after a delay. */
declare class RetryAfter extends Error {
    seconds: number;
    /** @param {number} seconds a delay over 30 seconds requires finishWithin in the job's settings */
    constructor(seconds: number);
}
