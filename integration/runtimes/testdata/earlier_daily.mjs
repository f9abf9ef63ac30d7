// The daily recipe as it was before Calendar. Users have copies of it, so do not change it.
//
// SOLOTICK_SPEC={"finishWithin": "6h"}
// FIRST_DAY=the first day to report, as YYYY-MM-DD
// MAIL_URL=an API that ignores a repeated idempotency key
import { current } from "solotick";

const calendar = new Intl.DateTimeFormat("en-US", { timeZone: "Europe/Berlin" });

// A day is represented by its midnight in UTC, in milliseconds. In UTC, every day has 24 hours.
const DAY = 24 * 60 * 60 * 1000;

export async function handler() {
  const first = firstDay();
  const run = await current();
  if (!run.tick) throw new Error("this job needs a tick: use --tick now, or a trigger that sends the scheduled time");

  const days = endedDays(first, run.since, run.tick);
  const finished = await run.items({
    list: (after) => [days.filter((day) => !after || day > after), false],
    key: String,
    handle: (day) => sendReport(day, `report/${day}`), // the loop's own key changes with the tick
  });
  if (!finished) return; // the next run continues the loop
}

function firstDay() {
  const text = process.env.FIRST_DAY ?? "";
  const day = Date.parse(text); // also accepts other formats, and February 30
  if (Number.isNaN(day) || formatDay(day) !== text) {
    throw new Error(`invalid FIRST_DAY "${text}": must be the first day to report, as YYYY-MM-DD`);
  }
  return day;
}

/**
 * Returns the days that ended between since and tick, but none before first.
 * @param {number} first @param {Date | null | undefined} since @param {Date} tick
 */
function endedDays(first, since, tick) {
  const start = since ? Math.max(first, localDay(since)) : first;
  const today = localDay(tick);

  const days = [];
  for (let day = start; day < today; day += DAY) days.push(formatDay(day));
  return days;
}

/** @param {Date} time */
function localDay(time) {
  const parts = Object.fromEntries(calendar.formatToParts(time).map((part) => [part.type, part.value]));
  return Date.UTC(Number(parts.year), Number(parts.month) - 1, Number(parts.day));
}

/** @param {number} day */
function formatDay(day) {
  return new Date(day).toISOString().slice(0, 10);
}

/**
 * Replace this with your report. Select its data by day, never by the clock.
 * @param {string} day @param {string} idempotencyKey
 */
async function sendReport(day, idempotencyKey) {
  const headers = { "Content-Type": "application/json", "Idempotency-Key": idempotencyKey };
  const response = await fetch(process.env.MAIL_URL ?? "", { method: "POST", headers, body: JSON.stringify({ day }) });
  const text = await response.text();
  if (!response.ok) throw new Error(`status ${response.status}: ${text}`); // fetch does not throw for a status
}
