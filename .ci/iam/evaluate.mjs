// Evaluates IAM requests offline with iam-simulate, for `make test-iam`. It reads an Input as JSON, and prints one
// line for each request: "Allowed", a denial or an error.
//
// iam-simulate has the AGPL. It runs only in this separate process: never add it to package.json, or ship it.
import { createRequire } from "node:module";
import { json } from "node:stream/consumers";

/**
 * @typedef {object} Request A request in the format of internal/repo/access.
 * @property {string} Role
 * @property {string} Action
 * @property {string} Resource
 * @property {Record<string, string[]>} [Context]
 */

/**
 * @typedef {object} Input
 * @property {Record<string, object[]>} Policies The policy documents of each role.
 * @property {Request[]} Requests
 */

const accountId = "000000000000";

const tools = process.env.DEPLOY_TOOLS;
if (!tools) {
  throw new Error("DEPLOY_TOOLS is not set: run make test-iam");
}

/** @type {typeof import("@cloud-copilot/iam-simulate")} */
const { runSimulation } = createRequire(`${tools}/iam/`)("@cloud-copilot/iam-simulate");

/**
 * @param {Request} request
 * @param {object[]} policies
 * @returns {Promise<string>}
 */
async function decide(request, policies) {
  const simulation = {
    request: {
      principal: `arn:aws:iam::${accountId}:role/${request.Role}`,
      action: request.Action,
      resource: { resource: request.Resource, accountId },
      contextVariables: request.Context ?? {},
    },
    identityPolicies: policies.map((policy, i) => ({ name: `${i}`, policy })),
    serviceControlPolicies: [],
    resourceControlPolicies: [],
  };
  const result = await runSimulation(simulation, {});

  switch (result.resultType) {
    case "single":
      return result.overallResult;
    case "wildcard":
      return "error: the action needs a specific resource: correct internal/repo/access/translate.go";
    case "error":
      return `error: ${JSON.stringify(result.errors)}`;
  }
}

const input = /** @type {Input} */ (await json(process.stdin));
for (const request of input.Requests) {
  const policies = input.Policies[request.Role];
  console.log(policies ? await decide(request, policies) : "error: the role has no policy");
}
