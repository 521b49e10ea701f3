// The certificates that clients see and trust, until when they hold, and the way to new ones.
import { button, download, h, notice, prose, say } from "./elements.js";
import { ask, mayManage } from "./node.js";
import { many } from "./words.js";

const longDate = (ms) => (ms >= Date.UTC(9999, 0) ? "no expiry" : new Date(ms).toLocaleDateString("en-GB", { day: "numeric", month: "short", year: "numeric" }));

function row(paper, use) {
  const days = Math.floor((paper.valid_until_ms - Date.now()) / 86400e3);
  return h(
    "tr",
    {},
    h("th", { scope: "row" }, say(paper.subject), h("small", {}, use)),
    h("td", { class: "wide" }, say((paper.hosts || []).join(", "))),
    h(
      "td",
      { class: "figure" },
      days < 0 ? h("em", { class: "flag" }, "expired") : days < 30 ? h("em", { class: "flag" }, `in ${many(days, "day")}`) : longDate(paper.valid_until_ms),
    ),
  );
}

export async function certificates() {
  const { node, authority, brought, file, trouble } = await ask("/api/v1/certificates");
  const renew = async () => {
    await ask("/api/v1/certificates", { action: "renew" });
    notice("Certificate renewed. New connections use it.");
    document.dispatchEvent(new Event("refresh"));
  };
  return h(
    "section",
    { "aria-label": "Certificates" },
    h("h2", {}, "Certificates"),
    h("p", { class: "quiet" }, brought ? say(`The node uses your certificate in ${file}, and reloads it when the file changes.`) : "The node issues and renews its own certificate. Clients have to trust its certificate authority (CA)."),
    trouble && h("p", { class: "warned" }, prose(trouble)),
    h(
      "table",
      { class: "list" },
      h(
        "thead",
        {},
        h("tr", {}, h("th", { scope: "col" }, "Subject"), h("th", { scope: "col", class: "wide" }, "Hosts"), h("th", { scope: "col", class: "figure" }, "Expires")),
      ),
      h("tbody", {}, row(node, "presented to clients"), authority && row(authority, "certificate authority")),
    ),
    authority && h("p", { class: "quiet below fingerprint" }, "SHA-256 of the CA: ", h("code", {}, say(authority.sha256))),
    h(
      "div",
      { class: "tools below" },
      authority?.pem && button("Download ca.pem", () => download("ca.pem", authority.pem)),
      !brought && mayManage() && button("Renew the certificate", renew, "plain"),
    ),
  );
}
