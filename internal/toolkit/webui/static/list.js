// The list of jobs, worst first, and its totals. Nothing moves under the pointer: while the pointer
// is in the list, the order stays, and so does the height of each row above the pointer.
import { element, write } from "./dom.js";
import { endText } from "./format.js";
import { healthText, isOutOfDate } from "./row.js";

/** @import { Row } from "./row.js" */

/** How long the list stays still after the pointer has left, in ms. A finger leaves with each tap. */
const settle = { mouse: 500, other: 4000 };

const byName = new Intl.Collator("en", { numeric: true });

/** @template {Row & {draw(now: number): void}} Job */
export class JobList {
  /** @param {HTMLElement} root
   * @param {HTMLElement} totals
   * @param {(name: string) => Job} newJob
   * @param {() => number} now */
  constructor(root, totals, newJob, now) {
    this.root = root;
    this.totals = totals;
    this.newJob = newJob;
    // A job is drawn as soon as it scrolls into view, so the page can skip the other jobs.
    this.visibility = new IntersectionObserver((entries) => {
      for (const { target, isIntersecting } of entries) {
        const job = this.jobs.get(target.ariaLabel ?? "");
        if (!job) continue;
        job.seen = isIntersecting;
        job.root.classList.toggle("seen", job.seen);
        if (job.seen) job.draw(now());
      }
    });
    /** @type {Map<string, Job>} */
    this.jobs = new Map(); // by name
    this.first = ""; // the job of the guided tour
    this.held = false;
    this.skipped = 0; // see showTotals
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    this.timer = undefined;
    for (const kind of /** @type {const} */ (["pointerover", "pointermove"])) root.addEventListener(kind, ({ target }) => this.hold(target));
    root.addEventListener("pointerleave", ({ pointerType }) => {
      clearTimeout(this.timer);
      this.timer = setTimeout(() => this.release(), pointerType === "mouse" ? settle.mouse : settle.other);
    });
    let width = 0;
    new ResizeObserver(([{ contentRect }]) => {
      if (contentRect.width !== width) requestAnimationFrame(() => this.freeHeights());
      width = contentRect.width;
    }).observe(root);

    // No update arrives when the page becomes out of date, but every row must say so.
    let wasOutOfDate = false;
    new MutationObserver(() => {
      if (isOutOfDate() === wasOutOfDate) return;
      wasOutOfDate = isOutOfDate();
      for (const job of this.jobs.values()) {
        job.renderHealth();
        job.draw(now());
      }
      this.showTotals(this.skipped);
    }).observe(document.body, { attributeFilter: ["class"] });
  }

  rows() { return /** @type {HTMLElement[]} */ ([...this.root.children]); }

  /** hold keeps the row under the pointer in place. That row may still grow.
   * @param {EventTarget | null} target */
  hold(target) {
    clearTimeout(this.timer);
    this.held = true;
    const rows = this.rows();
    const under = rows.findIndex((row) => target instanceof Element && row.contains(target));
    const heights = rows.slice(0, under + 1).map((row) => (row.hidden ? "" : `${row.getBoundingClientRect().height}px`));
    rows.forEach(({ style }, i) => {
      style.height = i < under ? heights[i] : "";
      style.minHeight = i === under ? heights[i] : "";
    });
  }

  freeHeights() {
    for (const { style } of this.rows()) style.height = style.minHeight = "";
  }

  release() {
    this.held = false;
    this.freeHeights();
    this.sort();
  }

  /** sync adds and removes rows to match names.
   * @param {string[]} names */
  sync(names) {
    for (const name of names) {
      if (this.jobs.has(name)) continue;
      const job = this.newJob(name);
      this.jobs.set(name, job);
      this.root.append(job.root);
      this.visibility.observe(job.root);
    }
    if (this.jobs.size === names.length) return;
    const kept = new Set(names);
    for (const [name, job] of this.jobs) {
      if (kept.has(name)) continue;
      this.jobs.delete(name);
      this.visibility.unobserve(job.root);
      job.root.remove();
    }
  }

  /** pin puts a job first, even under the pointer. An empty name restores the order.
   * @param {string} name */
  pin(name) {
    if (name === this.first) return;
    this.first = name;
    this.release();
  }

  /** filter hides the jobs whose name lacks the text, ignoring case. It returns the number of visible jobs.
   * @param {string} text */
  filter(text) {
    const wanted = text.trim().toLowerCase();
    const jobs = [...this.jobs.values()];
    for (const { root, name } of jobs) root.hidden = !name.toLowerCase().includes(wanted);
    return jobs.filter(({ root }) => !root.hidden).length;
  }

  /** sign returns the prefix of the tab's title, which shows the worst health. */
  sign() {
    const worst = this.worstFirst()[0]?.health();
    if (worst?.kind === "failed") return "✕ ";
    return worst?.kind === "warning" ? "! " : "";
  }

  worstFirst() {
    return [...this.jobs.values()].sort((a, b) => a.health().rank - b.health().rank || byName.compare(a.name, b.name));
  }

  sort() {
    /** @param {Job} job */
    const pinned = (job) => Number(job.name === this.first);
    /** @param {Job} job */
    const locked = (job) => Number(job.state?.held ?? false);
    const order = this.worstFirst().sort((a, b) => pinned(b) - pinned(a) || locked(b) - locked(a)).map(({ root }) => root);
    if (this.held || order.every((row, i) => row === this.root.children[i])) return;
    const kept = Math.max(order.findIndex((row) => row.contains(document.activeElement)), 0); // a row that moves loses the focus
    order[kept].before(...order.slice(0, kept));
    order[kept].after(...order.slice(kept + 1));
  }

  /** showTotals counts the jobs by health. The totals change even while the order stays.
   * @param {number} skipped the number of jobs that need setup */
  showTotals(skipped) {
    this.skipped = skipped;
    const groups = [...Map.groupBy(this.worstFirst(), (job) => job.health().text).values()].map((jobs) => {
      const health = jobs[0].health();
      return [health.kind, endText({ ...health, text: `${jobs.length} ${healthText(health, jobs.length)}` }), jobs.map(({ name }) => name).join(", ")];
    });
    if (skipped) groups.push(["other", `○ ${skipped} not set up`, ""]);
    while (this.totals.childElementCount > groups.length) this.totals.lastElementChild?.remove();
    groups.forEach(([kind, text, title], i) => {
      const item = /** @type {HTMLElement} */ (this.totals.children[i] ?? this.totals.appendChild(element("li", { className: "health" })));
      write(item, text);
      item.dataset.end = kind;
      item.title = title;
    });
  }
}
