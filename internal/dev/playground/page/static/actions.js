// What the buttons do: they ask the server, and say what is wrong if it refuses.
import { write } from "./dom.js";

/** @type {ReturnType<typeof setTimeout> | undefined} */
let timer;

/** act asks the server to do something, and reports whether it did.
 * @param {{do: string, job?: string, environment?: string, run?: number, from?: string, to?: string}} action */
export async function act(action) {
  let trouble = "";
  try {
    const answer = await fetch("do", { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(action) });
    if (!answer.ok) trouble = await answer.text();
  } catch {
    trouble = "The playground does not answer.";
  }
  const place = /** @type {HTMLElement} */ (document.getElementById("trouble"));
  place.hidden = !trouble;
  write(place, trouble);
  clearTimeout(timer);
  if (trouble) timer = setTimeout(() => { place.hidden = true; }, 8000);
  return !trouble;
}

/** button has a click wait for its answer before the next one counts. One that is of
 * no use now is aria-disabled: it keeps the focus of those who use the keyboard.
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
