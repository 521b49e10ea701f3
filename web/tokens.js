// API tokens, with which programs act as a role. The node shows a token's secret once, and the console keeps it nowhere.
import { dialog } from "./dialog.js";
import { button, h, link, prose, say } from "./elements.js";
import { confirmRemoval, copyable, form, section, selectField, textField } from "./form.js";
import { reachOf, readListener } from "./listener.js";
import { ask, live, mayManage, urlOf } from "./node.js";
import { quoted, when } from "./words.js";

/** @typedef {{ name: string, login: boolean, superuser: boolean }} Role */

const path = "/api/v1/tokens";

/** @param {string} placeholder */
const nameField = (placeholder) =>
  textField("Name", {
    required: true,
    pattern: "[\\w.\\-]{1,64}",
    title: "Up to 64 letters, digits, dots, dashes and underscores",
    placeholder,
  });

/**
 * Creates the keyspace, and a role without a password that may write there. Every step can be repeated.
 * @param {string} keyspace
 */
async function roleForDevices(keyspace) {
  const role = `${keyspace}_devices`;
  await ask(`/query?${new URLSearchParams({ q: `CREATE DATABASE "${keyspace}"` })}`, {});
  await ask("/api/v1/query", { text: `CREATE ROLE IF NOT EXISTS ${quoted(role)} WITH LOGIN = true` });
  for (const permission of ["MODIFY", "CREATE", "ALTER"])
    await ask("/api/v1/query", { text: `GRANT ${permission} ON KEYSPACE ${quoted(keyspace)} TO ${quoted(role)}` });
  return role;
}

/** @param {string} proposed keyspace */
function addDeviceToken(proposed) {
  const name = nameField("pump-7"),
    keyspace = textField(
      "Keyspace",
      { required: true, value: proposed, pattern: "\\w{1,48}", title: "Up to 48 letters, digits and underscores" },
      "The role KEYSPACE_devices is allowed to write there, and to add tables and columns. Both are created if they are missing.",
    );
  form(
    "Add a device token",
    [h("p", {}, "It can add readings, but cannot read or delete any."), name, keyspace],
    "Add token",
    async () => {
      const listener = await readListener(),
        { token } = await ask(`${path}/device`, { name: name.value(), role: await roleForDevices(keyspace.value()) });
      const host = ["0.0.0.0", "::"].includes(listener.address) ? location.hostname : listener.address;
      const uses = {
        MQTT: `${listener.port === 0 ? "Turn the listener on under Flows." : `Connect to ${host}, port ${listener.port}.`} The token is the password, with any user name.`,
        "Line protocol": `Send it as \`Authorization: Token ...\` to \`${urlOf("/write")}?db=${keyspace.value()}\`.`,
      };
      dialog("Copy the token now", [
        h("p", {}, "It is shown only once."),
        copyable(token, "Copy the token"),
        h(
          "dl",
          { class: "facts" },
          Object.entries(uses).map(([term, text]) => h("div", {}, h("dt", {}, term), h("dd", {}, prose(text)))),
        ),
        h(
          "p",
          { class: "quiet" },
          prose(reachOf(listener)),
          " ",
          link("manual/security/give-a-device-a-token", { target: "_blank" }, "Read more"),
        ),
      ]);
    },
  );
}

// While authentication is off, devices need no token.
export const deviceTokenButton = (keyspace = "plant", kind = "") =>
  /** @type {{ administrator?: boolean }} */ (live.me).administrator === true &&
  button("Add a device token…", () => addDeviceToken(keyspace), kind);

/** @param {Role[]} roles */
function addToken(roles) {
  const eligible = roles.filter(({ login }) => login).sort((a, b) => Number(a.superuser) - Number(b.superuser));
  const name = nameField("backup-script"),
    role = selectField(
      "Role",
      eligible.map((one) => [one.name, one.superuser ? `${one.name} (administrator)` : one.name]),
      undefined,
      "The token can do all that this role can.",
    );
  form("Add a token", [name, role], "Add token", async () => {
    const { token } = await ask(path, { name: name.value(), role: role.control.value });
    dialog("Copy the token now", [
      h(
        "p",
        {},
        prose("It is shown only once. Send it as `Authorization: Token ...`, or as the password of an MQTT client."),
      ),
      copyable(token, "Copy the token"),
    ]);
  });
}

/** @param {{ name: string, role: string | null, created: number, device: boolean }} token */
function tokenRow({ name, role, created, device }) {
  const revoke = () =>
    confirmRemoval(
      name,
      "Programs that use this token lose their access.",
      () => ask(path, { name }, "DELETE"),
      "Revoke",
    );
  const about = `${role === null ? "Its role was dropped" : `${device ? "Only adds readings," : "Acts"} as ${role}`}. Created ${when(created)}.`;
  return h(
    "li",
    {},
    h("div", {}, h("h3", {}, say(name)), h("p", { class: "quiet" }, say(about))),
    h("div", { class: "actions" }, button("Revoke…", revoke, "plain")),
  );
}

/** @param {Role[]} roles */
export async function tokensPart(roles) {
  if (!mayManage()) return null;
  const { passwords, tokens } = await ask(path);
  const about = passwords
    ? "A token lets a program act as a role without its password. A device token can only add readings."
    : "While authentication is off, programs need no token.";
  return section(
    "API tokens",
    about,
    passwords && [deviceTokenButton(), button("Add a token…", () => addToken(roles))],
    h("ul", { class: "rows" }, tokens.map(tokenRow)),
  );
}
