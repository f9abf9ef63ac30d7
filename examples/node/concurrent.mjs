// Sends reminders concurrently, and leaves no work running after an error. USERS lists the recipients, separated by commas.
import { current } from "solotick";
import { sendReminder } from "./mail.mjs";

const users = (process.env.USERS ?? "").split(",");

export async function handler() {
  const { tick } = await current();
  const due = (tick ?? new Date()).toISOString(); // a manual run can have no tick
  await finishAll(users.map((user) => sendReminder(user, `${due}/${user}`)));
}

/** @param {Promise<unknown>[]} promises */
async function finishAll(promises) {
  const results = await Promise.allSettled(promises);
  const failed = results.find((result) => result.status === "rejected");
  if (failed) throw failed.reason;
}
