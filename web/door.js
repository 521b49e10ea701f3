// The two doors: a new node's first administrator, and the login. Behind neither is a number told.
import { h, link, newPassword, prose } from "./elements.js";
import { ask, live } from "./node.js";
import { ring } from "./ring.js";

const field = (id, label, attributes, hint) => [
  h("label", { for: id }, label),
  h("input", { id, name: id, required: true, ...attributes, "aria-describedby": hint && `${id}-hint` }),
  hint && h("p", { class: "quiet", id: `${id}-hint` }, prose(hint)),
];

export function door(entered) {
  const claim = live.me.state === "claim";
  const dial = ring([{ owns: 1, state: "up" }], { resting: true, told: "Ringlet" });
  const wrong = h("p", { class: "failed", role: "alert", hidden: true }),
    press = h("button", { class: "main" }, claim ? "Claim this node" : "Log in");
  const value = (id) => form.elements[id].value;
  const form = h(
    "form",
    {
      onsubmit: async (event) => {
        event.preventDefault();
        press.disabled = true;
        wrong.hidden = true;
        try {
          const who = { name: value("name"), password: value("password") };
          live.me = await (claim ? ask("/api/v1/claim", { code: value("code").trim(), ...who }) : ask("/api/v1/session", who));
          entered();
        } catch (error) {
          wrong.hidden = false;
          wrong.replaceChildren(...prose(error.message));
          press.disabled = false;
        }
      },
    },
    claim && [
      field(
        "code",
        "Code",
        { autocomplete: "one-time-code", spellcheck: "false", class: "code" },
        "The node prints the code when it starts. A gateway shows it on its monitor and claim stick, a server in `journalctl -u ringlet`",
      ),
      field("name", "Your name", { autocomplete: "username", autocapitalize: "off" }),
      newPassword("New password").fields,
    ],
    !claim && [
      field("name", "Name", { autocomplete: "username", autocapitalize: "off" }),
      field("password", "Password", { type: "password", autocomplete: "current-password" }),
    ],
    wrong,
    press,
  );
  return {
    element: h(
      "div",
      { class: "door" },
      dial.element,
      h(
        "div",
        {},
        h("h1", {}, claim ? "This node is new." : "Log in"),
        h(
          "p",
          { class: "lead" },
          claim
            ? "Enter its claim code to become the first administrator. The node accepts no data until then."
            : "Use the name and password that an administrator gave you.",
        ),
        form,
        h("p", { class: "below" }, link("manual", {}, "Read the manual")),
      ),
    ),
    ready: () => {
      dial.draw();
      form.elements[claim ? "code" : "name"].focus();
    },
  };
}
