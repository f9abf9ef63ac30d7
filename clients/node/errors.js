// The errors that the client and a handler throw.
"use strict";

const { show } = require("./writes.js");

/** A rejected request. The code is DynamoDB's, or one such as LeaseLost, NoRun, NoStart or WrapperTooOld. */
class RunError extends Error {
  /** @param {string} code @param {string} message @param {{cause?: unknown}} [options] */
  constructor(code, message, options) {
    super(`${code}: ${message}`, options);
    this.name = "RunError";
    this.code = code;
  }
}

/**
 * Throw new Skip(reason) in a loop's handle function if the item can never succeed. Do not skip an
 * error that can affect every item, such as an expired credential.
 */
class Skip extends Error {
  name = "Skip";
}

/** Throw it in a loop's page, list or handle function to be called again after a delay. */
class RetryAfter extends Error {
  /** @param {number} seconds a delay over 30 seconds requires finishWithin in the job's settings */
  constructor(seconds) {
    if (!Number.isFinite(seconds)) throw new TypeError(`invalid delay ${show(seconds)}: must be a number of seconds`);
    super(`retry after ${seconds} seconds`);
    this.name = "RetryAfter";
    this.seconds = seconds;
  }
}

// After jest.resetModules(), a test and its handler have separate copies of this module. Global symbols
// let the copies recognize each other's errors, and share a FakeRun.
for (const [name, type] of Object.entries({ RunError, Skip, RetryAfter })) {
  const brand = Symbol.for(`solotick.${name}`);
  Object.defineProperty(type.prototype, brand, { value: true });
  Object.defineProperty(type, Symbol.hasInstance, {
    /** @param {any} error */
    value(error) {
      if (this === type) return error?.[brand] === true;
      return Function.prototype[Symbol.hasInstance].call(this, error); // a user's subclass inherits this method
    },
  });
}

exports.RetryAfter = RetryAfter;
exports.RunError = RunError;
exports.Skip = Skip;
