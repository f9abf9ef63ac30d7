// A job's row in the list, with its health, recent ticks, last run and next tick.
import { element, write } from "./dom.js";
import { ago, clock, endText, span } from "./format.js";
import { link } from "./fragment.js";
import { Ticks } from "./ticks.js";

/** @import { Health, RowState } from "./view.js" */

/** @type {Health} */
const unknown = { kind: "other", sign: "○", text: "unknown", rank: 0, why: "" };

export const isOutOfDate = () => document.body.classList.contains("lost");

/** when formats a past time as an age. An age stops advancing while the page is out of date, so it then shows the clock.
 * @param {number} time
 * @param {number} now */
export const when = (time, now) => (isOutOfDate() ? `at ${clock(time, Date.now())}` : ago(now - time));

/** healthText names the health of some jobs. It uses the past tense while the page is out of date.
 * @param {Health} health
 * @param {number} jobs */
export function healthText({ text }, jobs) {
  if (!isOutOfDate()) return text;
  return `${jobs === 1 ? "was" : "were"} ${text}`;
}

/** Row has the parts that local and deployed jobs share. A subclass decides when to render them. */
export class Row {
  /** @param {string} name
   * @param {() => void} activate handles a click on the row */
  constructor(name, activate) {
    this.name = name;
    /** @type {RowState | undefined} */
    this.state = undefined; // until the first update
    this.seen = false; // in the viewport
    this.language = element("small", { className: "language" });
    this.schedule = element("small", { className: "schedule" });
    this.toggle = element("button", { className: "toggle", ariaExpanded: "false" }, element("span", {}, name, this.language, " ", this.schedule));
    this.title = element("h2", {}, this.toggle);
    this.badge = element("span", { className: "health" });
    this.ticks = new Ticks();
    this.last = element("a", { className: "last", href: link(name) });
    this.next = element("span", { className: "next" });
    this.why = element("p", { className: "why" });
    const row = element("div", { className: "row" }, this.title, this.badge, this.ticks.strip, this.last, this.next, this.why);
    row.addEventListener("click", ({ target }) => {
      const control = target instanceof Element && target.closest("a, button, .why");
      if (!control || control === this.toggle) activate();
    });
    this.root = element("section", { className: "job", role: "group", ariaLabel: name }, row);
  }

  health() { return this.state?.health ?? unknown; }

  /** renderSummary shows the job's schedule, language and health.
   * @param {RowState} state */
  renderSummary(state) {
    write(this.schedule, state.schedule ? [state.schedule, state.timeZone].filter(Boolean).join(" in ") : "");
    write(this.language, state.language ?? "");
    this.renderHealth();
    this.last.dataset.end = state.last?.look.kind ?? "";
  }

  renderHealth() {
    const health = this.health();
    write(this.badge, endText({ ...health, text: healthText(health, 1) }));
    this.badge.dataset.end = this.root.dataset.health = health.kind;
  }

  /** drawTimes advances the times of the last run and the next tick.
   * @param {number} now
   * @param {number} running when the run in progress began, or 0
   * @param {string} [took] follows the last run's age
   * @param {string} [verb] what the run in progress is doing */
  drawTimes(now, running, took = "", verb = "running") {
    if (!this.state) return;
    const { last } = this.state;
    const next = running ? `${verb} for ${span(now - running)}` : nextText(this.state, now);
    write(this.next, isOutOfDate() ? "out of date" : next);
    this.next.classList.toggle("running", Boolean(running) && !isOutOfDate());
    if (last) write(this.last, `${endText(last.look)} ${when(last.at, now)}${took}`);
  }
}

/** nextText says briefly when an idle job runs next.
 * @param {RowState} state
 * @param {number} now */
function nextText({ paused, chain, next, after, trouble }, now) {
  if (paused) return `paused by ${paused.by}`;
  if (chain && chain.nextAttempt > now) return `resumes in ${span(chain.nextAttempt - now)}`;
  if (trouble) return "on demand";
  if (after) return `after ${after}`;
  if (next && next < now - 1000) return "due now"; // the server has not read the job since
  return next ? `next in ${span(next - now)}` : "";
}
