// Who may do what. Roles are changed by the same statements that any driver can send.
import { button, h, heading, newPassword, notice, say } from "./elements.js";
import { firmware } from "./firmware.js";
import { ask, live, mayManage } from "./node.js";
import { certificates } from "./certificates.js";
import { dialog } from "./dialog.js";
import { resourceClause } from "./cql.js";
import { tokensPart } from "./tokens.js";
import { many, quoted } from "./words.js";

const run = (text) => ask("/api/v1/query", { text });
const literal = (text) => `'${text.replace(/'/g, "''")}'`;
const refresh = () => document.dispatchEvent(new Event("refresh"));

// "data/shop/orders" as a person says it; the same of a permission there.
function resourceWords(resource) {
  const [kind, keyspace, table] = resource.split("/");
  if (kind === "data") return table ? `${keyspace}.${table}` : keyspace ? `keyspace ${keyspace}` : "all keyspaces";
  return keyspace ? `${kind} ${resource.slice(kind.length + 1)}` : `all ${kind}`;
}
const permissionWords = (names) => names.toLowerCase().replace("select", "read").replace("modify", "write");
function may(role, permissions) {
  const limit = role.only ? `only reading, and only series with ${role.only}: ` : "";
  if (role.superuser) return limit + "everything";
  const own = permissions.filter((p) => p.role === role.name).map((p) => `${permissionWords(p.permissions.join(", "))} in ${resourceWords(p.resource)}`);
  const told = [...own, ...role.memberOf.map((other) => `the permissions of ${other}`)];
  return limit + (told.length > 0 ? told.join("; ") : "none");
}
const elements = (set) => (set || "{}").slice(1, -1).split(", ").filter(Boolean).map((e) => e.replace(/^'|'$/g, "").replace(/''/g, "'"));

// Null where the reader may not see who there is.
async function read() {
  const [roles, permissions, listed] = await Promise.all([
    run("SELECT role, can_login, is_superuser, member_of FROM system_auth.roles"),
    run("SELECT role, resource, permissions FROM system_auth.role_permissions"),
    // Only this shows limits. It needs a login, and another permission than the tables above.
    run("LIST ROLES").catch((error) => (error.status === 403 ? { rows: [] } : Promise.reject(error))),
  ]).catch((error) => {
    if (error.status === 403 && !mayManage()) return [];
    throw error;
  });
  if (!roles) return null;
  const limits = new Map(listed.rows.map(([name, , , options]) => [name, /^\{'only': '(.*)'\}$/.exec(options)?.[1].replace(/''/g, "'")]));
  return {
    roles: roles.rows
      .map(([name, login, superuser, memberOf]) => ({ name, login: login === "true", superuser: superuser === "true", memberOf: elements(memberOf), only: limits.get(name) }))
      .sort((a, b) => (a.name < b.name ? -1 : 1)),
    permissions: permissions.rows.map(([role, resource, all]) => ({ role, resource, permissions: elements(all) })),
  };
}

// What a role can be given with one choice: [[clause of GRANT, words], ...].
async function givable() {
  const { rows } = await run("SELECT keyspace_name FROM system_schema.keyspaces");
  const keyspaces = rows.map(([name]) => name).filter((name) => !name.startsWith("system"));
  return [
    ...keyspaces.flatMap((k) => [
      [`SELECT ON KEYSPACE ${quoted(k)}`, `read ${k}`],
      [`SELECT,MODIFY ON KEYSPACE ${quoted(k)}`, `read and write ${k}`],
    ]),
    ["SELECT ON ALL KEYSPACES", "read everything"],
    [administrator, "everything, as an administrator"],
  ];
}
const administrator = "superuser";
const pick = (id, options) => h("select", { id }, options.map(([value, label]) => h("option", { value }, label)));
async function give(choice, role) {
  if (choice === administrator) return run(`ALTER ROLE ${role} WITH SUPERUSER = true`);
  const [permissions, on] = choice.split(" ON ");
  if (on) for (const permission of permissions.split(",")) await run(`GRANT ${permission} ON ${on} TO ${role}`);
}

async function addRole() {
  const name = h("input", { id: "role", required: true, autocomplete: "off", autocapitalize: "off", spellcheck: "false" }),
    password = newPassword("Password");
  const what = pick("may", [["", "none"], ...(await givable())]),
    only = h("input", { id: "only", placeholder: "customer=miller", autocomplete: "off", autocapitalize: "off", spellcheck: "false" });
  dialog(
    "Add a role",
    [
      h("label", { for: "role" }, "Name"),
      name,
      password.fields,
      h("label", { for: "may" }, "Permissions"),
      what,
      h("label", { for: "only" }, "Limit to tag values (optional)"),
      only,
    ],
    [
      [
        "Add role",
        async () => {
          const role = quoted(name.value.trim());
          const limit = only.value.trim() && ` AND OPTIONS = {'only': ${literal(only.value.trim().replace(/,\s+/g, ","))}}`;
          const { warnings = [] } = await run(`CREATE ROLE ${role} WITH PASSWORD = ${literal(password.input.value)} AND LOGIN = true${limit}`);
          await give(what.value, role);
          notice(`${name.value} can now log in.${warnings.map((warning) => ` Warning: ${warning}.`).join("")}`);
          refresh();
        },
        "main",
      ],
    ],
  );
}

// Makes the first administrator: there is no way back to a node without passwords.
function switchOn() {
  const name = h("input", { id: "role", required: true, autocomplete: "username", autocapitalize: "off", spellcheck: "false" }),
    password = newPassword("Password");
  dialog(
    "Enable authentication",
    [
      h("p", {}, "All users and programs will have to log in, and you become the first administrator. This cannot be undone."),
      h("label", { for: "role" }, "Your name"),
      name,
      password.fields,
    ],
    [
      [
        "Enable",
        async () => {
          await ask("/api/v1/claim", { name: name.value.trim(), password: password.input.value });
          location.reload();
        },
        "main",
      ],
    ],
  );
}

export function changePassword(role) {
  const password = newPassword("Password");
  dialog(
    h("span", {}, "New password for ", say(role.name)),
    [
      h("input", { name: "username", autocomplete: "username", value: role.name, hidden: true }),
      password.fields,
      h("p", { class: "quiet" }, "Users who logged in with the old password have to log in again."),
    ],
    [["Change password", () => run(`ALTER ROLE ${quoted(role.name)} WITH PASSWORD = ${literal(password.input.value)}`).then(() => notice("Password changed.")), "main"]],
  );
}
const dropRole = (role) =>
  dialog(
    h("span", {}, "Drop ", say(role.name), "?"),
    h("p", {}, "The role's connections are closed and its permissions are revoked. Its data is not deleted."),
    [["Drop role", () => run(`DROP ROLE ${quoted(role.name)}`).then(refresh), "danger"]],
  );

// A mark for each thing that the role may do by itself: it goes with the mark. And one choice of what it may do from now on.
async function changeRights(role, permissions) {
  const name = quoted(role.name),
    more = pick("more", [["", "nothing"], ...(await givable())]);
  const given = [
    ...(role.superuser ? [[`ALTER ROLE ${name} WITH SUPERUSER = false`, "everything, as an administrator"]] : []),
    ...role.memberOf.map((other) => [`REVOKE ${quoted(other)} FROM ${name}`, `the permissions of ${other}`]),
    ...permissions
      .filter((p) => p.role === role.name)
      .flatMap((p) =>
        p.permissions.map((one) => [`REVOKE ${one} ON ${resourceClause(p.resource)} FROM ${name}`, `${permissionWords(one)} in ${resourceWords(p.resource)}`]),
      ),
  ].map(([takeAway, words]) => ({ takeAway, words, mark: h("input", { type: "checkbox", checked: true }) }));
  dialog(
    h("span", {}, "Permissions of ", say(role.name)),
    [
      given.length > 0 && h("fieldset", { class: "marks" }, h("legend", {}, "Granted"), given.map(({ words, mark }) => h("label", { class: "check" }, mark, say(words)))),
      h("label", { for: "more" }, "Also grant"),
      more,
    ],
    [
      [
        "Save",
        async () => {
          await give(more.value, name);
          more.value = ""; // should the next one fail, this is done
          for (const one of given.filter(({ mark }) => !mark.checked && !mark.disabled)) {
            await run(one.takeAway);
            one.mark.disabled = true;
          }
          notice(`The permissions of ${role.name} were changed.`);
          refresh();
        },
        "main",
      ],
    ],
  );
}

const showRole = (role, permissions) =>
  dialog(
    say(role.name),
    h("p", {}, "Permissions: ", say(may(role, permissions)), "."),
    [
      role.name !== live.me.role && ["Change permissions…", () => void setTimeout(changeRights, 0, role, permissions)],
      role.login && ["New password…", () => void setTimeout(changePassword, 0, role)],
      role.name !== live.me.role && ["Drop role…", () => void setTimeout(dropRole, 0, role)],
    ].filter(Boolean),
  );

function head(known) {
  if (live.me.state === "open")
    return heading("Authentication is off.", "Every user and program on the node's machine has full access.", button("Enable authentication…", switchOn, "main"));
  if (known) return heading("Access", `${many(known.roles.length, "role")} with these permissions.`, button("Add a role", addRole, "main"));
  const me = { name: live.me.role };
  return heading(["You are ", say(me.name), "."], "An administrator manages your permissions.", button("New password…", () => changePassword(me)));
}

export async function accessView() {
  const [known, papers, system] = await Promise.all([read(), certificates(), firmware()]);
  const tokens = await tokensPart(known?.roles || []);
  const line = (r) =>
    h(
      "tr",
      {},
      h("th", { scope: "row" }, button(say(r.name), () => showRole(r, known.permissions), "link"), !r.login && h("small", {}, "cannot log in")),
      h("td", {}, say(may(r, known.permissions))),
    );
  return {
    element: h(
      "div",
      {},
      head(known),
      known?.roles.length > 0 &&
        h(
          "table",
          { class: "list" },
          h("thead", {}, h("tr", {}, h("th", { scope: "col" }, "Role"), h("th", { scope: "col" }, "Permissions"))),
          h("tbody", {}, known.roles.map(line)),
        ),
      tokens,
      papers,
      system,
    ),
    refresh: true,
  };
}
