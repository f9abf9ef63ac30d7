// Node.js's built-in modules. A bundle in ES module format has no require function for them, so
// this file prefers process.getBuiltinModule, which Node.js 20.16 added.
"use strict";

/** @type {typeof import("node:crypto")} */
exports.crypto = process.getBuiltinModule?.("node:crypto") ?? require("node:crypto");
/** @type {typeof import("node:fs")} */
exports.fs = process.getBuiltinModule?.("node:fs") ?? require("node:fs");
/** @type {typeof import("node:http")} */
exports.http = process.getBuiltinModule?.("node:http") ?? require("node:http");
/** @type {typeof import("node:path")} */
exports.path = process.getBuiltinModule?.("node:path") ?? require("node:path");
/** @type {typeof import("node:stream/consumers")} */
exports.consumers = process.getBuiltinModule?.("node:stream/consumers") ?? require("node:stream/consumers");
/** @type {typeof import("node:url")} */
exports.url = process.getBuiltinModule?.("node:url") ?? require("node:url");
/** @type {typeof import("node:util")} */
exports.util = process.getBuiltinModule?.("node:util") ?? require("node:util");
