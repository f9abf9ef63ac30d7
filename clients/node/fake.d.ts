export { FakeRun };
import { override, Run } from "./run.js";
import type { Functions, Info, Start } from "./run.js";
import type { Write } from "./writes.js";
/**
 * A run for unit tests.
 *
 *     const run = new FakeRun({ tick: noon, since: eleven });
 *     await run.during(handler);
 *     assert.equal(run.writes.length, 3);
 *
 * It records requests instead of sending them, rejects invalid requests, and warns of common
 * mistakes. It does not evaluate expressions. To test crashes, use `solotick invoke`.
 * Its start is never unknown: without since, the interval has no lower bound.
 *
 * After an error or RetryAfter, resume the loop in another call of `during`. The wrapper resumes only
 * in the next run, so a handler must not retry its loop.
 */
declare class FakeRun extends Run {
    #private;
    /** A loop returns false after this many pages or items, as at a deadline. RetryAfter does so too. */
    yieldAfter: number;
    /** Simulates a retry after the loop: the loop returns true without calling any function, and the cursor is "null" unless you pass one. */
    loopFinished: boolean;
    /** The job's maxCursor. Without it, a checkpoint or key that needs more than the wrapper's default of 512 causes a warning. */
    maxCursor: number;
    /** @type {Write[]} */
    writes: Write[];
    /** @type {string[]} The saved cursors. Pass one to another FakeRun to resume from it. */
    checkpoints: string[];
    /** Whether the handler called commit, or its loop finished. */
    committed: boolean;
    /** @type {Record<string, number>} */
    counts: Record<string, number>;
    /** @type {Map<string, string>} The reason for each skipped key. */
    skipped: Map<string, string>;
    /** @type {number | undefined} */
    retryAfter: number | undefined;
    /** @param {Info & {yieldAfter?: number, loopFinished?: boolean, maxCursor?: number}} [options] */
    constructor({ yieldAfter, loopFinished, maxCursor, ...info }?: Info & {
        yieldAfter?: number;
        loopFinished?: boolean;
        maxCursor?: number;
    });
    /**
     * Calls a handler, in which current() returns this run. Another call is the tick's next run. Calls
     * must not overlap.
     * @template R
     * @param {() => R} handler
     * @returns {Promise<Awaited<R>>}
     */
    during<R>(handler: () => R): Promise<Awaited<R>>;
    /**
     * @protected
     * @param {string} route
     * @param {any} body
     * @returns {Promise<any>}
     */
    protected send(route: string, body: any): Promise<any>;
    /**
     * @protected
     * @param {Start} start
     * @param {Functions} functions
     * @returns {Promise<boolean>}
     */
    protected loop(start: Start, functions: Functions): Promise<boolean>;
}
