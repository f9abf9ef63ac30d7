// The frame of the panel that opens beside the list. On a narrow screen, the panel covers the page.
import { element, write } from "./dom.js";
import { deselect } from "./fragment.js";

/** Panel has the parts that the panels of local and deployed jobs share. */
export class Panel {
  /** @param {HTMLElement} root
   * @param {string} subject what the panel shows, such as "run" */
  constructor(root, subject) {
    this.root = root;
    this.title = element("h2", { id: "run-title", tabIndex: -1 });
    this.closeButton = element("button", { className: "close", ariaLabel: `Close the ${subject}`, title: "Close (Esc)", onclick: () => this.close() }, "×");
    this.stale = element("p", { className: "stale", hidden: true });
    root.append(this.stale);
    addEventListener("hashchange", () => this.route());
    addEventListener("keydown", (event) => {
      if (event.key !== "Escape" || root.hidden) return;
      event.preventDefault(); // keeps the text of a search field
      this.close();
    });
  }

  /** route shows what the URL fragment selects. A subclass implements it. */
  route() {}

  close() {
    deselect();
    this.route();
  }

  /** warn repeats a banner of the page, because the panel can cover it.
   * @param {string} text empty hides the warning */
  warn(text) {
    this.stale.hidden = !text;
    write(this.stale, text);
  }
}
