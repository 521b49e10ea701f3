// API tokens, with which programs act as a role. The node shows a token's secret once, and the console keeps it nowhere.
import { dialog } from "./dialog.js";
import { button, h, prose, say } from "./elements.js";
import { confirmRemoval, copyable, form, section, selectField, textField } from "./form.js";
import { ask, mayManage } from "./node.js";
import { when } from "./words.js";

/** @typedef {{ name: string, login: boolean, superuser: boolean }} Role */

const path = "/api/v1/tokens";

/** @param {Role[]} roles */
function addToken(roles) {
  const eligible = roles.filter(({ login }) => login).sort((a, b) => Number(a.superuser) - Number(b.superuser));
  const name = textField("Name", { required: true, pattern: "[\\w.\\-]{1,64}", title: "Up to 64 letters, digits, dots, dashes and underscores", placeholder: "telegraf" }),
    role = selectField("Role", eligible.map((one) => [one.name, one.superuser ? `${one.name} (administrator)` : one.name]), undefined, "The token can do all that this role can.");
  form("Add a token", [name, role], "Add token", async () => {
    const { token } = await ask(path, { name: name.value(), role: role.control.value });
    dialog("Copy the token now", [
      h("p", {}, prose("It is shown only once. Send it as `Authorization: Token ...`, or as the password of an MQTT client.")),
      copyable(token, "Copy the token"),
    ]);
  });
}

/** @param {{ name: string, role: string | null, created: number }} token */
function tokenRow({ name, role, created }) {
  const revoke = () => confirmRemoval(name, "Programs that use this token lose their access.", () => ask(path, { name }, "DELETE"), "Revoke");
  const about = `${role === null ? "Its role was dropped" : `Acts as ${role}`}. Created ${when(created)}.`;
  return h("li", {}, h("div", {}, h("h3", {}, say(name)), h("p", { class: "quiet" }, say(about))), h("div", { class: "actions" }, button("Revoke…", revoke, "plain")));
}

/** @param {Role[]} roles */
export async function tokensPart(roles) {
  if (!mayManage()) return null;
  const { passwords, tokens } = await ask(path);
  const about = passwords ? "A token lets a program, such as Telegraf or a sensor, act as a role without its password." : "While authentication is off, programs need no token.";
  return section("API tokens", about, passwords && button("Add a token…", () => addToken(roles)), h("ul", { class: "rows" }, tokens.map(tokenRow)));
}
