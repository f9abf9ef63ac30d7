// An ordinary Lambda handler that does not use solotick.
import { spawn } from "node:child_process";
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

/** The time in nanoseconds, as text. */
const now = () => `${Date.now()}000000`;

/**
 * @param {{do: string, tick: string}} event
 * @param {{getRemainingTimeInMillis(): number}} context
 */
export const handler = async (event, context) => {
  console.log("handler started:", event.do);
  if (event.do === "fail") throw new TypeError("no such customer");
  if (event.do === "sleep") await sleep(3_600_000);
  if (event.do === "mark") {
    spawn(process.env.MARKER ?? "", ["marks", "grandchild"], { detached: true, stdio: "inherit" });
    for (;;) {
      appendFileSync(join(process.env.MARKS ?? "", "child"), `${now()}\n`);
      await sleep(2);
    }
  }
  return { event, at: Number(now()), pid: process.pid, left: context.getRemainingTimeInMillis() };
};
