// A job's timeline, with one lane per process. Elements are positioned once, in seconds, on a
// track that scrolls. Old elements are removed.
import { element, write } from "./dom.js";
import { act, button } from "./actions.js";
import { clock, shortToken } from "./format.js";
import { link } from "./fragment.js";

/** @import { Environment, JobState, Run } from "./view.js" */

const maxAge = 75_000; // run retention in ms; exceeds the widest timeline
const maxRuns = 150; // applies even within maxAge
/** @param {number} ms */
const seconds = (ms) => ms / 1000;

/** @typedef {{run: Run, parts: HTMLElement[], changed: boolean}} Entry a run and its elements */

/** @type {Record<string, string>} Span labels. The default label is the kind. */
const spanText = { cut: "no DynamoDB", debugged: "in the debugger" };

export class Timeline {
  /** @param {string} job */
  constructor(job) {
    /** @type {JobState | undefined} */
    this.state = undefined; // until the first update
    /** @type {Environment[]} */
    this.environments = [];
    /** @type {Map<number, Entry>} */
    this.runs = new Map(); // by id
    /** @type {(string | null)[]} */
    this.lanes = []; // the environment ID in each lane
    /** @type {Map<string, number>} */
    this.laneOf = new Map(); // by environment ID, including exited processes
    /** @type {Map<string, ProcessHeader>} */
    this.processes = new Map(); // by environment ID
    /** @type {number | null} */
    this.origin = null;
    this.heads = element("div", { className: "heads" });
    this.track = element("div", { className: "track", ariaHidden: "true" });
    this.track.addEventListener("click", ({ target }) => { // keyboard users use the job's links instead
      const name = target instanceof Element && target.closest(/** @type {"div"} */ ("[data-run]"))?.dataset.run;
      if (name) location.hash = link(job, name);
    });
    this.scale = 12;
    this.runway = element("i", { className: "runway", ariaHidden: "true" });
    const ago = [10, 20, 30].map((s) => element("span", { className: "ago", ariaHidden: "true", vars: { ago: s } }, `${s} s`));
    this.due = element("i", { className: "due", ariaHidden: "true" }, "next tick");
    this.field = element("div", { className: "field" }, ...ago,
      element("div", { className: "past" }, this.track), element("i", { className: "now", ariaHidden: "true" }), this.due, this.runway);
    this.root = element("div", { className: "lanes" }, this.heads, this.field);
    new ResizeObserver(([{ contentRect: { width } }]) => {
      this.scale = Math.min(Math.max(width / 50, 9), 24); // px per second
      this.root.style.setProperty("--scale", `${this.scale}px`);
    }).observe(this.field);
  }

  clear() {
    this.runs.clear();
    this.lanes = [];
    this.laneOf.clear();
    this.processes.clear();
    this.origin = null;
    this.track.replaceChildren();
    this.heads.replaceChildren();
  }

  /** update stores changed runs and drops old runs.
   * @param {JobState} state
   * @param {Environment[]} environments
   * @param {Run[]} runs
   * @param {number} now */
  update(state, environments, runs, now) {
    this.state = state;
    this.environments = environments;
    this.origin ??= now;
    for (const run of runs) this.runs.set(run.id, { run, parts: this.runs.get(run.id)?.parts ?? [], changed: true });
    for (const [id, { run, parts }] of this.runs) { // the oldest first
      if (!run.ended || (run.ended > now - maxAge && this.runs.size <= maxRuns)) continue;
      for (const part of parts) part.remove();
      this.runs.delete(id);
    }
  }

  /** render redraws the changed runs. */
  render() {
    this.assign(this.environments);
    for (const entry of this.runs.values()) {
      if (!entry.changed) continue;
      for (const part of entry.parts) part.remove();
      entry.changed = false;
      entry.parts = this.parts(entry.run);
      this.track.append(...entry.parts);
    }
    this.fitLabels();
  }

  /** fitLabels limits each outcome label to the gap before the next run in its lane. */
  fitLabels() {
    /** @type {Map<number | undefined, number>} */
    const nextStart = new Map(); // by lane
    for (const { run, parts } of [...this.runs.values()].reverse()) {
      const lane = this.laneOf.get(run.environment);
      const next = nextStart.get(lane);
      const label = parts.find(({ className }) => className === "outcome");
      if (next) label?.style.setProperty("--room", String(seconds(next - run.ended)));
      nextStart.set(lane, run.began);
    }
  }

  /** assign gives each visible process a stable lane. An exited process's lane is reused
   * unless that process still holds the lock.
   * @param {Environment[]} environments */
  assign(environments) {
    const busy = new Set([...this.runs.values()].map(({ run }) => run.environment));
    const visible = new Map(environments.filter(({ id, gone }) => !gone || busy.has(id)).map((e) => [e.id, e]));
    for (const id of this.laneOf.keys()) if (!visible.has(id)) this.laneOf.delete(id);
    const free = this.lanes.map((id) => {
      if (!id || !visible.has(id)) return true;
      const exited = Boolean(visible.get(id)?.gone);
      return exited && id !== this.state?.holder?.environment;
    });
    for (const id of visible.keys()) {
      if (this.laneOf.has(id)) continue;
      const lane = free.includes(true) ? free.indexOf(true) : this.lanes.length;
      free[lane] = false;
      this.lanes[lane] = id;
      this.laneOf.set(id, lane);
    }
    this.lanes.length = Math.max(0, ...[...this.laneOf.values()].map((lane) => lane + 1));
    this.root.style.setProperty("--lanes", String(Math.max(this.lanes.length, 1)));
    for (const [id, head] of this.processes) {
      if (this.lanes.includes(id) && visible.has(id)) continue;
      head.root.remove();
      this.processes.delete(id);
    }
    for (const environment of visible.values()) if (this.lanes.includes(environment.id)) this.head(environment);
  }

  /** @param {Environment} environment */
  head(environment) {
    const { id } = environment;
    const head = this.processes.get(id) ?? new ProcessHeader(id);
    this.processes.set(id, head);
    head.update(environment);
    head.root.style.setProperty("--lane", String(this.laneOf.get(id)));
    if (!head.root.isConnected) this.heads.append(head.root);
  }

  /** @param {number} ms */
  at(ms) { return seconds(ms - (this.origin ?? ms)); }

  /** piece creates an element that spans a time range.
   * @param {string} className
   * @param {Run} run
   * @param {number} from
   * @param {number} to 0 while ongoing
   * @param {...(Node | string)} children */
  piece(className, run, from, to, ...children) {
    const long = to ? seconds(to - from) : 100_000;
    return element("div", { className, data: { run: run.name ?? "" }, vars: { lane: this.laneOf.get(run.environment) ?? 0, at: this.at(from), long } }, ...children);
  }

  /** @param {Run} run */
  parts(run) {
    const parts = [];
    const end = run.ended;
    const begin = run.invoked || end;
    if (!run.invoked || run.invoked - run.began > 100) parts.push(this.piece("bar starting", run, run.began, begin));
    const acquiredImmediately = run.acquired - run.invoked < 200 && run.acquired;
    if (run.invoked && !this.state?.token) { // the function does not use a lock
      parts.push(this.piece("bar working", run, run.invoked, end));
    } else if (run.invoked && !acquiredImmediately) {
      parts.push(this.piece("bar waiting", run, run.invoked, run.acquired || end));
    }
    if (run.acquired) {
      const bar = this.piece("bar working", run, run.acquired, end, element("span", {}, run.partition === undefined ? shortToken(run.token) : `p${run.partition}`));
      bar.title = `Tick ${clock(run.tick, run.began)}, token ${run.token}: open the run`;
      parts.push(bar);
    }
    for (const { kind, from, to } of run.spans) parts.push(this.piece(`bar ${kind}`, run, from, to || end, element("span", {}, spanText[kind] ?? kind)));
    for (const { kind, at, text } of run.marks) parts.push(this.mark(run, kind, at, text));
    if (run.tookOver) parts.push(this.handover(run));
    const refused = run.marks.some(({ kind }) => kind === "refused"); // the rejection mark replaces the "lost" label
    if (end && !(refused && run.outcome === "lost")) {
      const label = this.piece("outcome", run, end, end, element("span", {}, run.look.sign), element("span", {}, run.look.text));
      label.dataset.outcome = run.outcome;
      label.dataset.end = run.look.kind;
      label.title = run.why || run.look.text;
      parts.push(label);
    }
    return parts;
  }

  /** @param {Run} run
   * @param {string} kind
   * @param {number} at
   * @param {string} text */
  mark(run, kind, at, text) {
    const mark = this.piece(`mark ${kind}`, run, at, at);
    mark.title = text;
    if (kind === "refused") mark.append(element("strong", {}, "✕ REJECTED"), element("span", {}, `token ${shortToken(run.token)}`));
    return mark;
  }

  /** handover draws a takeover arrow from the previous holder's lane.
   * @param {Run} run */
  handover(run) {
    const former = [...this.runs.values()].find(({ run: other }) => other.token === run.tookOver && other.partition === run.partition)?.run;
    const from = former ? this.laneOf.get(former.environment) ?? -1 : -1;
    const to = this.laneOf.get(run.environment) ?? 0;
    const arrow = this.piece("handover", run, run.acquired, run.acquired, element("span", {}, "takeover"));
    if (from >= 0 && from !== to) {
      arrow.style.setProperty("--lane", String(Math.min(from, to)));
      arrow.style.setProperty("--lanes-between", String(Math.abs(from - to)));
      arrow.classList.add(from < to ? "down" : "up");
    }
    return arrow;
  }

  /** @param {number} now */
  draw(now) {
    if (this.origin === null || !this.state) return;
    this.track.style.transform = `translateX(${-seconds(now - this.origin) * this.scale}px)`;
    const { holder, next, paused } = this.state;
    this.due.hidden = next < now || Boolean(paused);
    this.due.style.transform = `translateX(${seconds(next - now) * this.scale}px)`;
    const lane = holder ? this.laneOf.get(holder.environment) ?? -1 : -1;
    this.runway.hidden = !holder || lane < 0 || holder.until <= now;
    if (!holder || this.runway.hidden) return;
    this.runway.style.setProperty("--lane", String(lane));
    this.runway.style.width = `${seconds(holder.until - now) * this.scale}px`;
  }
}

/** ProcessHeader shows a process's name and fault injection buttons. */
class ProcessHeader {
  /** @param {string} id of the environment */
  constructor(id) {
    /** @type {Environment | undefined} */
    this.state = undefined; // until the first update
    /** @type {(text: string, what: () => string) => HTMLElement} */
    const actionButton = (text, what) => button(element("button", { data: { do: text.toLowerCase() } }, text), (node) => act(node, { do: what(), environment: id }));
    this.name = element("span", { className: "name" });
    this.freeze = actionButton("Freeze", () => (this.state?.frozen ? "thaw" : "freeze"));
    this.cut = actionButton("Disconnect", () => (this.state?.cut ? "reconnect" : "cut"));
    this.kill = actionButton("Kill", () => "kill");
    this.root = element("div", { className: "head", role: "group" }, this.name, this.freeze, this.kill, this.cut);
  }

  /** @param {Environment} state */
  update(state) {
    this.state = state;
    const { number, pid, busy, frozen, cut, gone } = state;
    const withPID = pid ? `, pid ${pid}` : ""; // unknown until the process has started
    write(this.name, `process ${number}${busy || gone ? "" : ", idle"}${withPID}`);
    this.name.title = gone || !pid ? "" : `dlv attach ${pid}`;
    this.root.ariaLabel = `process ${number}${withPID}`;
    write(this.freeze, frozen ? "Thaw" : "Freeze");
    write(this.cut, cut ? "Reconnect" : "Disconnect");
    for (const node of [this.freeze, this.kill, this.cut]) {
      const reconnects = node === this.cut && cut;
      node.ariaDisabled = String(!busy && !reconnects);
    }
    this.freeze.className = frozen ? "primary" : "";
    this.cut.className = cut ? "on" : "";
    this.root.classList.toggle("gone", Boolean(gone));
    this.root.classList.toggle("idle", !busy);
  }
}
