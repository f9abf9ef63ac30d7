// What the server's stream says, for editors that check types. Nothing loads this file.
// Times are Unix milliseconds, 0 for none. Servers of another version may leave out what
// is optional here.

/**
 * @typedef {object} View the state of the playground, with the runs and lines that have changed
 * @property {string} [name] of the repository
 * @property {number} now
 * @property {number} speed of the schedules, 1 as in production
 * @property {JobState[]} jobs
 * @property {Environment[]} environments
 * @property {Run[]} runs
 * @property {Line[]} lines
 * @property {Partial<Record<"runs" | "writes" | "refused" | "events", number>>} counts
 * @property {string[]} [notes]
 * @property {string} [broken] why the last change could not be built
 * @property {string} [tourJob] the job that the guided tour is about
 * @property {Tour} [tour] the last one
 */

/**
 * @typedef {object} JobState a job with its lock
 * @property {string} name
 * @property {string} about
 * @property {string} [language] of a function that is no Go program
 * @property {string} schedule
 * @property {string} [timeZone] of the schedule
 * @property {string} [trouble] why its schedule is not played
 * @property {string} [log] the file with what its runs log
 * @property {number} next when its schedule fires next; 0: it has none
 * @property {number} lease
 * @property {number} token
 * @property {number} done
 * @property {string} cursor
 * @property {{environment: string, label: string, since: number, renewed: number, until: number}} [holder]
 * @property {{by: string, why: string, at: number}} [paused]
 * @property {Ended} [last] the newest run that has ended
 * @property {Ended} [missed] the newest that did not complete its tick, if none has since
 */

/** @typedef {{run: number, tick: number, at: number, outcome: string, look: Look, why: string}} Ended */

/** @typedef {{kind: "" | "done" | "failed" | "other", sign: string, text: string}} Look how a run ended */

/**
 * @typedef {object} Environment a process of a function
 * @property {string} id
 * @property {string} job
 * @property {string} number
 * @property {number} pid
 * @property {boolean} busy
 * @property {boolean} frozen
 * @property {boolean} [held] by a debugger: the job's time stands still
 * @property {boolean} cut
 * @property {number} gone when it ended
 */

/**
 * @typedef {object} Run one delivery of a tick: it waits from invoked to acquired, and works from there to ended
 * @property {number} id
 * @property {string} [name] in the log file
 * @property {string} job
 * @property {string} environment
 * @property {number} [attempt] above 1 it is Lambda's retry
 * @property {number} tick
 * @property {boolean} [played] its tick is of a date that is played
 * @property {number} began with a new process, before invoked
 * @property {number} invoked
 * @property {number} acquired
 * @property {number} ended
 * @property {number} token
 * @property {number} tookOver the token of the holder before, which had not released the lock
 * @property {string} outcome
 * @property {Look} look
 * @property {string} why
 * @property {{kind: string, from: number, to: number}[]} spans
 * @property {{kind: string, at: number, text: string}[]} marks
 */

/**
 * @typedef {object} RunDetails the event and the log of a run
 * @property {Run} run
 * @property {string} event
 * @property {boolean} cut the event is longer
 * @property {boolean} forgot event and lines are no longer kept
 * @property {{type: string, message: string, stack: string}} [fault]
 * @property {LogLine[]} lines those after the one that was asked for
 * @property {number} from the first line that was left out
 * @property {number} to the next one that is there; the same as from: none was
 */

/** @typedef {{number: number, at: number, level: string, text: string, cut: boolean}} LogLine */

/** @typedef {{at: number, job: string, environment: string, kind: string, text: string}} Line */

/** @typedef {{job: string, steps: string[], step: number, trouble?: string}} Tour */

export {};
