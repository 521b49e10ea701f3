// Dialogs: the platform's own, so that focus, Escape and the backdrop are right. A dialog that changes something says in its button
// what it does, and stays open with the node's words when that fails.
import { h, icon, notice, prose } from "./elements.js";

// buttons: [[label, run, class], ...]. run() may return false to stay open, or a promise: the dialog waits for it. The button with a class
// is what the Enter key presses, once the fields are filled in as they have to be.
export function dialog(title, content, buttons = []) {
  const close = h(
    "button",
    { class: "plain", type: "button", "aria-label": "Close", onclick: () => made.close() },
    icon("close"),
  );
  const wrong = h("p", { class: "failed", role: "alert", hidden: true });
  async function press(pressed, run) {
    pressed.disabled = true;
    wrong.hidden = true;
    try {
      if ((await run()) !== false) made.close();
    } catch (error) {
      wrong.hidden = false;
      wrong.replaceChildren(...prose(error.message));
    }
    pressed.disabled = false;
  }
  const enter = buttons.findIndex(([, , kind]) => kind);
  const presses = buttons.map(([label, run, kind], i) => {
    const made = h("button", { type: i === enter ? "submit" : "button", class: kind || "" }, label);
    if (i !== enter) made.addEventListener("click", () => press(made, run));
    return made;
  });
  const made = h(
    "dialog",
    {
      "aria-labelledby": "dialog-title",
      onclose: () => made.remove(),
      onclick: (event) => {
        if (event.target === made) made.close();
      },
    },
    h(
      enter < 0 ? "div" : "form",
      {
        class: "inside",
        onsubmit: (event) => {
          event.preventDefault();
          press(presses[enter], buttons[enter][1]);
        },
      },
      h("header", {}, h("h2", { id: "dialog-title" }, title), close),
      content,
      wrong,
      presses.length > 0 && h("footer", {}, presses),
    ),
  );
  document.body.append(made);
  made.showModal();
  made.querySelector(":is(input, select):not([hidden])")?.focus();
  return made;
}

// Browsers have a clipboard for pages under TLS and on this machine; for others the old way, through a field.
export async function copy(text) {
  if (navigator.clipboard) {
    await navigator.clipboard.writeText(text);
  } else {
    const field = h("textarea", { class: "hidden" });
    field.value = text;
    (document.querySelector("dialog[open]") || document.body).append(field);
    field.select();
    const copied = document.execCommand("copy");
    field.remove();
    if (!copied) throw new Error("The browser blocked access to the clipboard.");
  }
  notice("Copied.");
}
