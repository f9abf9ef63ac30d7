// The drop-down form for simulating a date range, and the range's progress.
import { element, write } from "./dom.js";
import { act } from "./actions.js";
import { dateTime } from "./format.js";

/** @import { JobState } from "./view.js" */

/** @param {number} years from now */
function day(years) {
  const date = new Date();
  date.setFullYear(date.getFullYear() + years);
  return date.toLocaleDateString("sv-SE"); // 2026-12-31
}

/** dates creates the button and its form.
 * @param {string} job */
export function dates(job) {
  /** @param {number} years */
  const field = (years) => /** @type {HTMLInputElement} */ (element("input", { type: "date", required: true, value: day(years) }));
  const from = field(0);
  const to = field(1);
  const stop = element("button", { type: "button", data: { do: "stop" } }, "Stop");
  stop.addEventListener("click", () => act(stop, { do: "stop", job }));
  const simulate = element("button", { className: "primary", data: { do: "dates" } }, "Simulate");
  const form = element("form", {},
    element("label", {}, "from ", from), element("label", {}, "to ", to),
    simulate, stop);
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    act(simulate, { do: "dates", job, from: from.value, to: to.value });
  });
  return element("details", { className: "dates" },
    element("summary", { title: "Runs each tick in a date range, in order." }, "Dates"), form);
}

/** showRange says how far a job's latest date range has come.
 * @param {HTMLElement} into
 * @param {JobState} state */
export function showRange(into, { simulation, timeZone }) {
  if (!simulation) {
    write(into, "");
    return;
  }

  const { completed, total, stopped } = simulation;
  const tick = dateTime(simulation.tick, timeZone);
  const ticks = total === 1 ? "tick" : "ticks";
  if (stopped) {
    into.dataset.state = "stopped";
    write(into, `! The simulation ended early, after ${completed} of ${total} ${ticks}. Tick ${tick}: ${stopped}.`);
  } else if (completed < total) {
    into.dataset.state = "running";
    write(into, `● Simulating ${completed + 1} of ${total}: tick ${tick}`);
  } else {
    into.dataset.state = "done";
    write(into, `✓ Simulated ${total} of ${total} ${ticks}, up to ${tick}`);
  }
}
