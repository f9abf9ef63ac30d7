// A command of the CLI, with a button that copies it.
import { element, write } from "./dom.js";
import { quoted } from "./format.js";

const placeholder = /^(.* --reason )\.\.\.( .*)?$/;

/** commandLine shows a command. If the command needs a reason, the user must enter it before copying.
 * @param {string} command */
export function commandLine(command) {
  const code = element("code", {}, command);
  const copy = element("button", { ariaLive: "polite" }, "Copy");
  const form = element("form", { className: "command" }, code, copy);
  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    try {
      await navigator.clipboard.writeText(code.textContent ?? "");
      write(copy, "Copied");
    } catch { // the browser denied access to the clipboard
      document.getSelection()?.selectAllChildren(code);
      write(copy, "Selected");
    }
  });

  const [, before, after = ""] = placeholder.exec(command) ?? [];
  if (!before) return form;

  const reason = /** @type {HTMLInputElement} */ (element("input", {
    required: true, pattern: ".*[\\p{L}\\p{Nd}].*", title: "The reason needs a letter or a digit.", placeholder: "required", autocomplete: "off",
  }));
  reason.addEventListener("input", () => {
    write(code, reason.validity.valid ? before + quoted(reason.value.trim()) + after : command);
    write(copy, "Copy");
  });
  copy.before(element("label", {}, "Reason", reason));
  return form;
}
