// Sends button actions to the server and displays any error.
import { write } from "./dom.js";

/** @type {ReturnType<typeof setTimeout> | undefined} */
let timer;

/** act sends an action and reports whether it succeeded.
 * @param {{do: string, job?: string, environment?: string, run?: number, from?: string, to?: string}} action */
export async function act(action) {
  let trouble = "";
  try {
    const answer = await fetch("do", { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(action) });
    if (!answer.ok) trouble = await answer.text();
  } catch {
    trouble = "The playground is not responding.";
  }
  const place = /** @type {HTMLElement} */ (document.getElementById("trouble"));
  place.hidden = !trouble;
  write(place, trouble);
  clearTimeout(timer);
  if (trouble) timer = setTimeout(() => { place.hidden = true; }, 8000);
  return !trouble;
}

/** button attaches a click handler and ignores clicks while it is pending. Disable the
 * button with aria-disabled, which preserves keyboard focus.
 * @param {HTMLElement} made
 * @param {() => Promise<unknown>} click */
export function button(made, click) {
  made.addEventListener("click", async () => {
    if (made.ariaBusy === "true" || made.ariaDisabled === "true") return;
    made.ariaBusy = "true";
    await click();
    made.ariaBusy = "false";
  });
  return made;
}
