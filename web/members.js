// The forms that change the ring: invite a node, and replace or remove one. Rows are given up only after the node has named them and the
// user has agreed.
import { dialog } from "./dialog.js";
import { h, link, notice, prose, say } from "./elements.js";
import { checkField, copyable, form, selectField, sideBySide, textField } from "./form.js";
import { ask } from "./node.js";

/** @typedef {{ name: string, address: string, state: string, memory_limit?: number }} Member only the responding node has `memory_limit` */

/**
 * @param {Member} own
 * @param {{ token: string, port: number }} invitation
 */
function showInvitation({ address }, { token, port }) {
  const join = `${address.includes(":") ? `[${address}]` : address}:${port}`;
  dialog("Start the new node", [
    /^(127\.|::1$)/.test(address) &&
      h(
        "p",
        { class: "warned" },
        prose(
          "This node listens on loopback, so only nodes on the same machine can join. For other machines, start it with `--listen ADDRESS`.",
        ),
      ),
    h("p", {}, "The token is shown only once. Start the new node with an empty data directory and its own address:"),
    copyable(`ringlet serve --data DIR --listen ADDRESS --join ${join} --token ${token}`, "Copy the command"),
    h(
      "p",
      {},
      prose("For a gateway, put these lines into `ringlet.toml` on its boot partition before its first boot:"),
    ),
    copyable(`join = "${join}"\ntoken = "${token}"`, "Copy the settings"),
  ]);
}

/** @param {Member} own */
export async function invite(own) {
  /** @type {{ single_copy_keyspaces: string[], can_add_copies: boolean }} */
  const { single_copy_keyspaces: single, can_add_copies } = await ask("/api/v1/invitations"),
    names = single.join(", ");
  const uses = textField("Number of new nodes", { type: "number", min: 1, max: 256, value: 1, required: true }),
    hours = selectField(
      "Valid for",
      [
        [1, "1 hour"],
        [24, "1 day"],
        [168, "7 days"],
      ],
      24,
    ),
    copies = checkField(say(`Keep a copy of ${names} on each node, up to three`));
  copies.control.checked = single.length > 0 && can_add_copies;
  const advice = !can_add_copies && link("manual/cluster", {}, "The manual explains how to add replicas.");
  const risk = h(
    "p",
    { class: "warned" },
    say(`Each row of ${names} has one replica, and is lost with the node that stores it. `),
    advice,
  );
  form(
    "Invite a node",
    [sideBySide(uses, hours), single.length > 0 && risk, copies.control.checked && copies],
    "Create invitation",
    async () => {
      const invitation = await ask("/api/v1/invitations", {
        uses: Number(uses.value()),
        hours: Number(hours.value()),
        add_copies: copies.control.checked,
      });
      showInvitation(own, invitation);
    },
  );
}

/**
 * @param {string} verb
 * @param {Member} member
 * @param {string} consequence
 * @param {(accept_data_loss: boolean) => Promise<unknown>} action
 */
function changeMember(verb, member, consequence, action) {
  const accept = checkField("Give up these rows for good");
  accept.element.hidden = true;
  const run = () =>
    action(accept.control.checked).catch((error) => {
      if (error.message.includes("--accept-data-loss")) accept.element.hidden = false;
      throw error;
    });
  form([`${verb} `, say(member.name), "?"], [h("p", {}, consequence), accept], verb, run, "danger");
}

/** @param {Member} member a dead node, or the one that serves this page */
export function removeMember(member) {
  const isOwn = member.memory_limit !== undefined;
  const consequence = isOwn
    ? "This node hands its rows to the others and leaves the ring. Afterwards, use the console of another node."
    : "Remove a node only if it is permanently down. The others restore its replicas, and it cannot return with its old data.";
  changeMember("Remove", member, consequence, async (accept_data_loss) => {
    await ask("/api/v1/ring", { leaves: isOwn ? "" : member.address, accept_data_loss });
    notice("The removal has started.");
  });
}

/**
 * @param {Member} member a dead node
 * @param {Member} own
 */
export const replaceMember = (member, own) =>
  changeMember(
    "Replace",
    member,
    "This creates an invitation for an empty node, which takes this node's place and receives its rows from the other replicas.",
    async (accept_data_loss) =>
      showInvitation(own, await ask("/api/v1/invitations", { replaces: member.address, accept_data_loss })),
  );
