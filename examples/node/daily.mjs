// Sends one report for each day that has ended, even after missed ticks. See docs/recipes.md for the limits.
//
// SOLOTICK_SPEC={"finishWithin": "6h"}
// FIRST_DAY=the first day to report, as YYYY-MM-DD
// MAIL_URL=an API that ignores a repeated idempotency key
import { Calendar, current } from "solotick";

const days = new Calendar({ unit: "day", timeZone: "Europe/Berlin", first: process.env.FIRST_DAY });

export async function handler() {
  const finished = await days.each(await current(), (day) => sendReport(day, `report/${day.key}`));
  if (!finished) return; // the next run continues the loop
}

/**
 * Replace this with your report. Select its rows with day.start <= time < day.end, never by the clock.
 * @param {import("solotick").Period} day @param {string} idempotencyKey
 */
async function sendReport(day, idempotencyKey) {
  const headers = { "Content-Type": "application/json", "Idempotency-Key": idempotencyKey };
  const response = await fetch(process.env.MAIL_URL ?? "", { method: "POST", headers, body: JSON.stringify({ day: day.key }) });
  const text = await response.text();
  if (!response.ok) throw new Error(`status ${response.status}: ${text}`); // fetch does not throw for a status
}
