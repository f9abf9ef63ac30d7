// The run that is opened: how it ended, its error, its log lines as they come, and its
// event. The address says which one it is, so that it is there again after a reload.
import { element, write } from "./dom.js";
import { act, button } from "./actions.js";
import { clock, endText, moment, duration } from "./format.js";

/** @import { Job } from "./job.js" */
/** @import { LogLine, Run, RunDetails } from "./view.js" */

/** link is the address of a run; without its name, of whichever is the job's newest.
 * @param {string} job
 * @param {string} [run] */
export const link = (job, run) => `#run/${encodeURIComponent(job)}${run ? `/${encodeURIComponent(run)}` : ""}`;

const pollDelay = 400; // ms between two requests for a run in progress
const pollsAfterEnd = 3; // a process may log after the end of its run

export class RunPanel {
  /** @param {HTMLElement} root
   * @param {(name: string) => Job | undefined} jobOf */
  constructor(root, jobOf) {
    this.root = root;
    this.jobOf = jobOf;
    this.name = ""; // of the job
    this.wanted = ""; // name of the run; "": the newest
    /** @type {Run | undefined} */
    this.run = undefined; // that is to be shown
    this.shown = 0; // id of the one that is
    this.asking = false;
    this.read = 0; // number of the last line that is shown
    this.left = pollsAfterEnd;
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    this.timer = undefined;
    /** @type {Element | null} */
    this.from = null; // what had the focus

    this.title = element("h2", { id: "run-title", tabIndex: -1 });
    const close = element("button", { className: "close", ariaLabel: "Close the run", title: "Close (Esc)" }, "×");
    close.addEventListener("click", () => this.close());
    this.others = element("ol", { className: "others", ariaLabel: "Runs of this job, the newest first" });
    this.end = element("p", { className: "end", role: "status" });
    this.facts = element("p", { className: "facts" });
    this.again = button(element("button", { data: { do: "again" } }, "Run again"), () => this.repeat());
    this.meaning = element("span", { className: "meaning", id: "run-again" });
    this.again.setAttribute("aria-describedby", this.meaning.id);
    this.message = element("p", { className: "message" });
    this.stack = element("pre", { tabIndex: 0, ariaLabel: "Stack" });
    this.fault = element("section", { className: "fault", ariaLabel: "Error" }, this.message, this.stack);
    this.lines = element("ol", { className: "said", tabIndex: 0, ariaLabel: "Log lines" });
    this.gap = element("li", { className: "gap" });
    this.nothing = element("p", { className: "nothing" });
    this.event = element("pre", { tabIndex: 0, ariaLabel: "Event" });
    this.file = element("code");
    this.where = element("p", { className: "where" }, "in a file, for grep and tail: ", this.file);
    root.append(element("header", {}, this.title, close), this.others, this.end, this.facts,
      element("p", { className: "buttons" }, this.again, this.meaning), this.fault, this.lines, this.nothing,
      element("details", {}, element("summary", {}, "Event"), this.event), this.where);
    root.addEventListener("keydown", ({ key }) => { if (key === "Escape") this.close(); });
    addEventListener("hashchange", () => this.route());
  }

  close() {
    history.pushState(null, "", location.pathname);
    this.route();
  }

  /** route opens what the address says. */
  route() {
    const [place, job = "", run = ""] = location.hash.slice(1).split("/").map(decode);
    const open = place === "run" && Boolean(job);
    const opens = open && this.root.hidden;
    if (opens) this.from = document.activeElement;
    this.name = open ? job : "";
    this.wanted = open ? run : "";
    this.update();
    if (opens && !this.root.hidden) this.title.focus({ preventScroll: true });
    if (!open && this.from instanceof HTMLElement) {
      this.from.focus({ preventScroll: true });
      this.from = null;
    }
  }

  /** clear has the run loaded again: the playground was restarted. */
  clear() { this.shown = 0; }

  /** update shows the runs that there are now, and turns to another one if it is wanted. */
  update() {
    const job = this.jobOf(this.name);
    this.root.hidden = !job;
    document.body.classList.toggle("opened", Boolean(job));
    this.run = undefined;
    if (!job) {
      this.shown = 0;
      return;
    }
    const runs = [...job.runs.values()].reverse();
    this.run = runs.find(({ name }) => name === this.wanted) ?? runs[0];
    write(this.title, job.name);
    this.list(runs, this.run);
    if (!this.run) this.empty("No run has begun yet.");
    else if (this.run.id !== this.shown && !this.asking) this.load(this.run.id);
  }

  /** empty makes room for another run.
   * @param {string} [why] there is none */
  empty(why = "") {
    this.shown = this.read = 0;
    this.left = pollsAfterEnd;
    this.lines.replaceChildren();
    for (const part of [this.fault, this.where]) part.hidden = true;
    for (const part of [this.end, this.facts, this.meaning, this.event]) write(part, "");
    write(this.nothing, why);
    this.again.ariaDisabled = "true";
  }

  /** list has a link to each run.
   * @param {Run[]} runs
   * @param {Run} [shown] */
  list(runs, shown) {
    const texts = [["newest", link(this.name), "follows the newest run"], ...runs.map((run) => [
      `${run.ended ? run.look.sign : "●"} ${clock(run.began)}`, link(this.name, run.name), run.ended ? run.look.text : "at work",
    ])];
    texts.forEach(([text, href, title], i) => {
      const item = this.others.children[i] ?? this.others.appendChild(element("li", {}, element("a")));
      const to = /** @type {HTMLAnchorElement} */ (item.firstElementChild);
      write(to, text);
      if (to.hash !== href) to.href = href;
      to.title = title;
      const current = i ? runs[i - 1] === shown : !this.wanted;
      if (current) to.setAttribute("aria-current", "true");
      else to.removeAttribute("aria-current");
    });
    while (this.others.childElementCount > texts.length) this.others.lastElementChild?.remove();
  }

  /** load asks what a run has logged since, until it has ended. The run before is there until
   * the answer is, also where one follows the other faster than that.
   * @param {number} id */
  async load(id) {
    clearTimeout(this.timer);
    this.asking = true;
    /** @type {RunDetails | undefined} */
    let details;
    let gone = false;
    let lost = false; // until the page is connected again, which clears what is shown
    try {
      const answer = await fetch(`run?id=${id}&after=${id === this.shown ? this.read : 0}`);
      gone = answer.status === 404;
      if (answer.ok) details = await answer.json();
    } catch {
      lost = true;
    }
    this.asking = false;
    if (!this.run) return; // it was closed meanwhile
    if (details?.run.job === this.name) {
      if (id !== this.shown) this.empty();
      this.shown = id;
      this.show(details);
      if (details.run.ended) this.left--;
    }
    if (gone) {
      this.empty("This run is no longer known here.");
      this.shown = id;
    }
    const { id: next } = this.run;
    if (next !== id) this.load(next);
    else if (this.left > 0 && !gone && !lost) this.timer = setTimeout(() => this.run && this.load(this.run.id), pollDelay);
  }

  /** @param {RunDetails} details */
  show({ run, event, cut, forgot, fault, lines, from, to }) {
    const job = this.jobOf(this.name);
    const state = job?.state;
    const begin = run.invoked || run.began;
    this.end.dataset.end = run.look.kind;
    write(this.end, run.ended ? `${endText(run.look)} after ${duration(run.ended - begin)}` : run.acquired ? "● at work" : "● begins");
    const process = job?.environments.find(({ id }) => id === run.environment);
    write(this.facts, [
      run.tick && `tick of ${moment(run.tick, state?.timeZone)}`, `run ${run.name}`,
      (run.attempt ?? 1) > 1 && `attempt ${run.attempt}`, process && `process ${process.number}`, run.why && run.why !== fault?.message && run.why,
    ].filter(Boolean).join(" · "));
    this.again.ariaDisabled = String(!run.invoked || forgot);
    write(this.meaning, !run.invoked ? "" : run.played ? "This date is played again." : run.tick && (state?.done ?? 0) >= run.tick
      ? "This tick is done. It is forced: the work happens again." : "The same event is delivered again.");
    this.fault.hidden = !fault;
    write(this.message, fault ? [fault.type, fault.message].filter(Boolean).join(": ") : "");
    write(this.stack, fault?.stack ?? "");
    this.stack.hidden = !fault?.stack;
    write(this.event, pretty(event) + (cut ? "\n… it is longer" : ""));
    this.add(lines, from, to, begin);
    write(this.nothing, forgot ? "What it was given and has logged is no longer kept here." : !this.read && run.ended ? "It logged nothing." : "");
    this.where.hidden = !state?.log;
    write(this.file, `grep ${run.name} ${quoted(state?.log ?? "")}`);
  }

  /** add shows lines below those that are there, and says how many are left out between.
   * @param {LogLine[]} lines
   * @param {number} from
   * @param {number} to
   * @param {number} begin */
  add(lines, from, to, begin) {
    const { lines: list, gap } = this;
    const atEnd = list.scrollHeight - list.scrollTop - list.clientHeight < 40;
    list.append(...lines.map((line) => item(line, begin)));
    this.read = lines.at(-1)?.number ?? this.read;
    if (to > from) {
      gap.remove();
      list.insertBefore(gap, list.children[from - 1] ?? null);
      while (Number(/** @type {HTMLElement | null} */ (gap.nextElementSibling)?.dataset.number) < to) gap.nextElementSibling?.remove();
      write(gap, `${to - from} lines are left out here`);
    }
    if (atEnd && lines.length) list.scrollTop = list.scrollHeight;
  }

  async repeat() {
    if (this.run && await act({ do: "again", run: this.run.id })) location.hash = link(this.name); // where it will be seen
  }
}

/** @param {LogLine} line
 * @param {number} begin */
function item({ number, at, level, text, cut }, begin) {
  return element("li", { data: { number: String(number), level } },
    element("time", { title: clock(at) }, `+${(Math.max(at - begin, 0) / 1000).toFixed(2)}`),
    element("span", {}, level && level !== "INFO" ? element("b", {}, `${level} `) : "", text, cut ? " … it is longer" : ""));
}

/** pretty is JSON with a line for each field, and any other text as it is.
 * @param {string} text */
function pretty(text) {
  try {
    return JSON.stringify(JSON.parse(text), null, 2);
  } catch {
    return text;
  }
}

/** quoted is a path as a shell takes it.
 * @param {string} path */
const quoted = (path) => (/^[\w./@%+:,-]*$/.test(path) ? path : `'${path.replaceAll("'", `'\\''`)}'`);

/** decode is a part of an address that anybody may have typed.
 * @param {string} part */
function decode(part) {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}
