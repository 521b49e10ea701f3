// The fields of a destination for alerts, in a dialog of their own or in that of the first rule. Only those of the chosen format are sent.
import { h, say } from "./elements.js";
import {
  areaField,
  checkField,
  durationField,
  folded,
  form,
  selectField,
  sideBySide,
  textField,
  wordsOf,
} from "./form.js";
import { ask } from "./node.js";

/** @import { Destination } from "./responses.js" */

export const destinationsPath = "/api/v1/alerts/destinations";
/** @type {Record<string, string>} */
export const formats = {
  json: "JSON",
  email: "E-mail",
  slack: "Slack",
  discord: "Discord",
  teams: "Teams",
  "google-chat": "Google Chat",
  telegram: "Telegram",
  text: "Plain text",
  alertmanager: "Alertmanager",
  template: "JSON template",
};

const secretField = (/** @type {string} */ label) =>
  textField(label, { type: "password", autocomplete: "new-password" });

/**
 * @param {Partial<Destination>} known
 * @param {ReturnType<typeof textField>} url
 */
export function formatFields(known, url) {
  const format = selectField("Format", Object.entries(formats), known.format),
    server = textField(
      "Mail server",
      { required: true, pattern: "smtps?://.+", placeholder: "smtp://mail.example.com:587" },
      "smtp:// uses STARTTLS, and smtps:// uses TLS.",
    ),
    from = textField("From", { type: "email", required: true, value: known.mail_from }),
    to = textField(
      "To",
      { type: "email", multiple: true, required: true, value: known.mail_to?.join() },
      "Separate several addresses with commas.",
    ),
    user = textField("User", { value: known.mail_user }),
    password = secretField("Password"),
    withoutTls = checkField("Send without TLS, to a relay that needs no login", known.mail_tls === "off"),
    chat = textField(
      "Chat ID",
      { required: true, value: known.chat_id },
      "The URL is the bot's, and ends with /sendMessage.",
    ),
    template = areaField("Template", { required: true, placeholder: '{"message": "{{text}}"}' }),
    details = h("div", { class: "fields" });
  /** @type {Record<string, [HTMLElement[], () => object]>} the fields of a format, and their members of the request */
  const extras = {
    email: [
      [server.element, to.element, from.element, sideBySide(user, password), withoutTls.element],
      () => ({
        url: server.value(),
        mail_from: from.value(),
        mail_to: wordsOf(to),
        mail_user: user.value() || undefined,
        password: password.value() || undefined,
        mail_tls: withoutTls.control.checked ? "off" : undefined,
      }),
    ],
    telegram: [[url.element, chat.element], () => ({ chat_id: chat.value() })],
    template: [[url.element, template.element], () => ({ template: template.value() })],
    alertmanager: [[url.element], () => ({ hold_seconds: known.hold_seconds })],
  };
  const show = () => details.replaceChildren(...(extras[format.value()]?.[0] ?? [url.element]));
  format.control.addEventListener("change", show);
  show();
  return {
    element: h("div", { class: "fields" }, format.element, details),
    format,
    values: () => ({ format: format.value(), url: url.value(), ...extras[format.value()]?.[1]() }),
  };
}

/** @param {Partial<Destination>} known with a name, the destination to replace */
export function destinationForm(known) {
  const isHeartbeat = known.format === "heartbeat",
    what = isHeartbeat ? "heartbeat" : "destination";
  const name = textField("Name", { required: true, value: known.name ?? (isHeartbeat && what) }),
    url = textField("URL", { type: "url", required: true }, "It is a secret, so only its host is shown afterwards."),
    target = formatFields(known, url),
    every = durationField("Request every", known.every_seconds ?? 60),
    authorization = secretField("Authorization header"),
    acceptsAny = checkField("Count every 2xx response as delivery, even a web page", known.accept_any_2xx),
    ca = textField("CA certificate", { type: "file" }, "Not needed if a public CA signed the receiver's certificate.");
  const isMail = () => target.format.value() === "email",
    show = () => (authorization.element.hidden = acceptsAny.element.hidden = isMail());
  target.format.control.addEventListener("change", show);
  show();
  const parts = [
    known.name ? h("p", {}, "Enter all settings again. Waiting messages are kept.") : name,
    ...(isHeartbeat ? [url, every] : [target]),
    folded("More options", authorization, ca, acceptsAny),
  ];
  form(
    known.name ? ["Replace ", say(known.name)] : `Add a ${what}`,
    parts,
    known.name ? "Save" : `Add ${what}`,
    async () =>
      ask(destinationsPath, {
        name: name.value(),
        replace: Boolean(known.name),
        ...(isHeartbeat ? { url: url.value(), format: what, every_seconds: every.seconds() } : target.values()),
        authorization: (!isMail() && authorization.value()) || undefined,
        accept_any_2xx: !isMail() && acceptsAny.control.checked,
        ca: await ca.control.files?.[0]?.text(),
      }),
  );
}
