// Sends notices through the wrapper's pipe, which the wrapper reads before each request and before the run's result.
"use strict";

const { fs } = require("./builtins.js");

/** @typedef {{fd: number, path: string, inode: string} | undefined} Pipe */

/**
 * Reports whether the notice is in the pipe.
 * @param {Pipe} pipe
 * @param {object} notice
 */
function notify(pipe, notice) {
  if (!pipe) return false;

  for (const target of [pipe.fd, pipe.path]) { // a child process lacks the descriptor
    try {
      const found = typeof target === "number" ? fs.fstatSync(target, { bigint: true }) : fs.statSync(target, { bigint: true });
      if (!found.isFIFO() || String(found.ino) !== pipe.inode) continue;

      fs.writeFileSync(target, `${JSON.stringify(notice)}\n`);
      return true;
    } catch {
      // Try the next target.
    }
  }
  return false;
}

/**
 * Sends a notice after which nothing can complete the tick. If that fails, it kills this process.
 * @param {Pipe} pipe
 * @param {object} notice
 */
function endRun(pipe, notice) {
  if (!notify(pipe, notice)) endProcess(`cannot send ${JSON.stringify(notice)} to the wrapper, so this process ends`);
}

/**
 * Fails the run, and kills this process.
 * @param {Pipe} pipe
 * @param {string} reason
 */
function exit(pipe, reason) {
  notify(pipe, { Event: "Exit", Reason: reason });
  endProcess(reason);
}

/** @param {string} reason */
function endProcess(reason) {
  try {
    fs.writeSync(2, `solotick: ${reason}\n`);
  } finally {
    process.kill(process.pid, "SIGKILL"); // process.exit would end only a worker thread
  }
}

exports.endRun = endRun;
exports.exit = exit;
exports.notify = notify;
