// This node's MQTT listener: who can reach it, and the forms that turn it on and off.
import { button, h } from "./elements.js";
import { form, textField } from "./form.js";
import { ask, mayManage } from "./node.js";

/** @typedef {{ port: number, address: string, requires_tls: boolean, device_subnet: string, fixed: string, trouble: string }} Listener */

const path = "/api/v1/mqtt/listener";

/** @returns {Promise<Listener>} */
export const readListener = () => ask(path);

/** @param {Listener} listener */
export function reachOf({ address, requires_tls, device_subnet }) {
  if (/^(127\.|::1$|localhost$)/.test(address))
    return "Only this machine can connect until the node is started with `--listen`.";
  if (!requires_tls) return "Devices can connect without TLS.";
  return device_subnet
    ? `Devices need TLS, except those in ${device_subnet} with a device token.`
    : "Devices need TLS, unless the setting `device-subnet` names their network.";
}

function turnOn() {
  const port = textField(
    "Port",
    { type: "number", min: 1, max: 65535, value: 1883, required: true },
    "It applies to this node, and stays open after a restart.",
  );
  form("Turn on the MQTT listener", [port], "Turn on", () => ask(path, { port: Number(port.value()) }));
}

const turnOff = () =>
  form(
    "Turn off the MQTT listener?",
    [h("p", {}, "Devices are disconnected from this node. The rules stay.")],
    "Turn off",
    () => ask(path, { port: 0 }),
    "danger",
  );

/** @param {Listener} listener */
export const listenerSwitch = ({ port, fixed }) =>
  mayManage() && !fixed && (port === 0 ? button("Turn on…", turnOn, "main") : button("Turn off…", turnOff, "plain"));
