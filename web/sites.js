// The sites of a hub, worst first, their updates, and this node's own hub.
//
// What a site reports is shown as plain text, never as advice with commands.
import { dialog } from "./dialog.js";
import { button, download, h, heading, link, prose, say } from "./elements.js";
import {
  checkField,
  confirmRemoval,
  copyable,
  durationField,
  folded,
  form,
  refresh,
  row,
  section,
  selectField,
  textField,
  wordsOf,
  update,
  watch,
} from "./form.js";
import { ask, mayManage, pieceBytes } from "./node.js";
import { ago, bytes, many, number, sentence, short, when } from "./words.js";

/** @import { Progress, Rollout, Site, Sites } from "./responses.js" */

const path = "/api/v1/sites",
  rolloutsPath = "/api/v1/rollouts",
  hubPath = "/api/v1/hub",
  pageSize = 25;
const rolloutName = (/** @type {Pick<Rollout, "version" | "board">} */ { version, board }) =>
  board === "setup" ? `Setup revision ${version}` : `${version} for ${board}`;
const timeOf = (/** @type {number | null} */ ms) =>
  !ms ? "none" : ms > Date.now() + 60000 ? "in the future" : Date.now() - ms < 60000 ? "just now" : ago(ms);

/** @type {[string, (site: Site) => string][]} a narrow screen shows only the first */
const figures = [
  ["Last contact", (site) => timeOf(site.last_contact_ms)],
  ["Newest reading", (site) => timeOf(site.newest_reading_ms)],
  ["Rows waiting", (site) => short(site.backlog_rows)],
  ["Rows lost", (site) => short(site.lost_rows)],
  ["Free disk", (site) => (site.disk_total_bytes === 0 ? "unknown" : bytes(site.disk_free_bytes))],
  ["Version", (site) => site.version],
  ["This month", (site) => bytes(site.month_bytes)],
];
const figuresOf = (/** @type {Site} */ site) =>
  figures.map(([, of], i) => say(i === 0 || site.last_contact_ms ? of(site) : ""));

/** @param {Site} site */
const remarksOf = ({ state, findings, lacks_ca, setup_error, setup_differences, invitation_expires_ms: expires }) => [
  ...(state === "cloned" ? ["Two machines use this site's login."] : []),
  ...findings.map(({ title }) => title),
  ...(setup_error ? [`It has not applied a setup: ${setup_error}`] : []),
  ...(setup_differences ? [`It differs from its setup: ${setup_differences}.`] : []),
  ...(lacks_ca ? ["It lacks the hub's new CA."] : []),
  ...(expires && expires > Date.now() ? [`Its invitation is valid until ${when(expires)}.`] : []),
];

/** @param {Partial<Site>} site with a name, the site that a new machine takes over */
function invite(site) {
  const name = textField("Name of the site", { required: true, value: site.name, placeholder: "north" }),
    keyspaces = textField("Keyspaces that it sends", {
      required: true,
      value: site.keyspaces?.join(", "),
      placeholder: "plant",
    }),
    addresses = textField(
      "Addresses of this hub",
      { placeholder: "hub.example.com:9042" },
      "As the site reaches them. Leave it empty for the nodes' own addresses.",
    ),
    hours = selectField(
      "Valid for",
      [
        [1, "1 hour"],
        [24, "1 day"],
        [168, "7 days"],
        [720, "30 days"],
      ],
      168,
    );
  const first = site.name
    ? h("p", {}, "The machine that uses the new token takes over this site's name and rows.")
    : name;
  form(
    site.name ? ["Invite ", say(site.name), " again"] : "Invite a site",
    [first, keyspaces, addresses, hours],
    "Create invitation",
    async () => {
      const given = addresses.value() ? wordsOf(addresses) : undefined;
      const made = await ask(path, {
        action: "invite",
        name: name.value(),
        keyspaces: wordsOf(keyspaces),
        addresses: given,
        hours: Number(hours.value()),
        replace: Boolean(site.name),
      });
      dialog(
        ["Token for ", say(made.name)],
        [
          h(
            "p",
            {},
            prose(
              "It works once and is shown only now. At the site, paste it under Sites, which is behind “Add a box” under System, or run `ringlet hub join TOKEN`.",
            ),
          ),
          h("p", {}, say(`The site will connect to ${made.addresses.join(", ")}.`)),
          copyable(made.token, "Copy the token"),
        ],
      );
    },
  );
}

/** @param {string} name */
async function showDiagnosis(name) {
  const { waiting, received_ms, report } = await ask(`${path}/diagnosis?name=${name}`);
  dialog(
    say(`Diagnosis of ${name}`),
    [
      h("p", {}, received_ms ? `The site sent its last one ${timeOf(received_ms)}.` : "The site has sent none."),
      waiting && h("p", {}, "A request is open. The site answers it with its next report."),
      received_ms && button("Download", () => download(`${name}-diagnosis.txt`, report), "below"),
    ],
    [["Request a new one", () => ask(path, { action: "diagnose", name }).then(() => showDiagnosis(name))]],
  );
}

/** @param {Site} site */
function showSite(site) {
  const { name } = site,
    [verb, effect] = site.state === "revoked" ? ["Remove", "leaves this list"] : ["Revoke", "loses its access at once"],
    fact = (/** @type {string} */ term, /** @type {Node} */ value) =>
      value.textContent && h("div", {}, h("dt", {}, term), h("dd", {}, value));
  const facts = h(
    "dl",
    { class: "facts site" },
    fact("Keyspaces", say(site.keyspaces.join(", "))),
    figuresOf(site).map((value, i) => fact(figures[i][0], value)),
    fact("Setup revision", say(`${site.setup_revision || ""}${site.setup_on_trial ? ", on trial" : ""}`)),
    fact("Signing key", say(`${site.setup_key ?? ""}${site.has_offline_key ? ", with an offline key" : ""}`)),
    site.findings.map(({ cause }) => fact("Cause", say(cause ?? ""))),
  );
  dialog(
    say(`${name}: ${site.state}`),
    [
      remarksOf(site).map((text) => h("p", { class: "warned" }, say(text))),
      facts,
      mayManage() && site.allows_diagnosis && button("Diagnosis…", () => showDiagnosis(name), "below"),
    ],
    !mayManage()
      ? []
      : [
          ["Invite again…", () => invite(site)],
          [
            `${verb}…`,
            () =>
              confirmRemoval(
                name,
                `The site ${effect}. Its rows stay.`,
                () => ask(path, { action: verb.toLowerCase(), name }),
                verb,
              ),
          ],
        ],
  );
}

function siteList() {
  /** @type {Site[]} */
  let all = [],
    first = 0;
  const body = h("tbody", {}),
    count = h("p", { class: "quiet", role: "status" }),
    search = h("input", {
      type: "search",
      id: "search",
      placeholder: "Name, state, version or finding",
      "aria-label": "Find a site",
      oninput: () => show(0),
    }),
    previous = button("Previous", () => show(first - pageSize)),
    next = button("Next", () => show(first + pageSize)),
    kind = (/** @type {number} */ i) => (i === 0 ? "figure" : "figure extra");
  /** @param {Site} site */
  function rowOf(site) {
    const name = button(say(site.name), () => showSite(all.find((one) => one.name === site.name) ?? site), "link"),
      state = h("span", { class: /bad|warn/.test(site.level) ? "flag" : "quiet" }, say(site.state));
    const title = h("th", { scope: "row" }, name, " ", state, h("small", {}, say(remarksOf(site).join(" "))));
    return h(
      "tr",
      { class: site.level === "bad" && "error" },
      title,
      figuresOf(site).map((value, i) => h("td", { class: kind(i) }, value)),
    );
  }
  function show(from = first) {
    const found = all.filter((site) =>
      [site.name, site.state, site.version, ...remarksOf(site)]
        .join("\n")
        .toLowerCase()
        .includes(search.value.trim().toLowerCase()),
    );
    first = from < found.length ? from : 0;
    const page = found.slice(first, first + pageSize);
    update(body, page.map(rowOf));
    update(
      count,
      (found.length > pageSize ? `${number(first + 1)} to ${number(first + page.length)} of ` : "") +
        many(found.length, "site"),
    );
    previous.hidden = first === 0;
    next.hidden = first + pageSize >= found.length;
    element.hidden = all.length === 0;
  }
  const head = h(
      "tr",
      {},
      h("th", { scope: "col" }, "Site"),
      figures.map(([label], i) => h("th", { scope: "col", class: kind(i) }, label)),
    ),
    table = h("table", { class: "list sites", "aria-label": "Sites, worst first" }, h("thead", {}, head), body),
    element = h(
      "div",
      { hidden: true },
      h("div", { class: "tools" }, search, count),
      table,
      h("div", { class: "actions below" }, previous, next),
    );
  return { element, set: (/** @type {Site[]} */ sites) => ((all = sites), show()), keyspaces: () => all[0]?.keyspaces };
}

const progressOf = (/** @type {Progress} */ { state, percent, detail, on_trial }) =>
  `${on_trial ? "on trial" : state}${state === "downloading" ? `, ${percent} %` : ""}${detail ? ` (${detail})` : ""}`;

/** @param {number | null} [seconds] the present length, without which sites have the default */
function trialField(seconds) {
  /** @type {Map<number | string, string>} */
  const lengths = new Map([
    [0, "No trial"],
    [60, "1 minute"],
    [300, "5 minutes"],
    [900, "15 minutes"],
    [3600, "1 hour"],
    [86400, "1 day"],
  ]);
  if (typeof seconds !== "number") lengths.set("", "The time between its reports");
  else if (!lengths.has(seconds)) lengths.set(seconds, many(seconds, "second"));
  const field = selectField("Each site's trial lasts", [...lengths], seconds ?? "");
  return { field, seconds: () => (field.value() === "" ? undefined : Number(field.value())) };
}

/** @param {Rollout} [rollout] the one to change */
function offerForm(rollout) {
  const percent = { type: "number", min: 0, max: 100, required: true };
  const file = textField("Signed update file", { type: "file", required: true }, "Firmware, or a signed setup."),
    share = textField("Percentage of all sites", { ...percent, value: rollout?.share ?? 10 }),
    listed = textField("Also these sites", { value: rollout?.listed.join(", "), placeholder: "north, south" }),
    failed = textField("Stop if more than this percentage fails", { ...percent, value: rollout?.max_failed ?? 10 }),
    silent = durationField("A silent site has failed after", rollout?.silent_s ?? 3600),
    trial = trialField(rollout?.trial_s),
    sent = h("progress", { "aria-label": "Upload progress", max: 1, value: 0, hidden: true });
  const made = form(
    rollout ? say(rolloutName(rollout)) : "Offer an update",
    [!rollout && file, share, listed, trial.field, folded("More options", failed, silent), sent],
    "Offer",
    async () => {
      const chosen = file.control.files?.[0];
      let id = rollout?.id;
      if (chosen?.size === 0) throw new Error("The file is empty.");
      for (let at = 0; chosen && made.open && at < chosen.size; at += pieceBytes) {
        sent.hidden = false;
        ({ id } = await ask(
          `${rolloutsPath}/file?at=${at}${id ? `&id=${id}` : ""}`,
          chosen.slice(at, at + pieceBytes),
        ));
        sent.value = (at + pieceBytes) / chosen.size;
      }
      // Closing the form cancels the offer.
      if (made.open)
        await ask(rolloutsPath, {
          action: "offer",
          id: /** @type {string} */ (id),
          share: Number(share.value()),
          sites: wordsOf(listed),
          max_failed: Number(failed.value()),
          silent_s: silent.seconds(),
          trial_s: trial.seconds(),
        });
    },
  );
}

/** @type {(rollout: Rollout, latest: () => Rollout) => HTMLElement} */
function rolloutRow({ id, version, board, share, listed, stopped, counts, on_trial = 0 }, latest) {
  const name = rolloutName({ version, board }),
    whom = [
      ...(share > 0 ? [`${share} % of the sites`] : []),
      ...(listed.length > 5 ? [`${listed.length} listed sites`] : listed),
    ].join(", "),
    states = Object.entries({ "on trial": on_trial, ...counts, installing: counts.installing - on_trial })
      .flatMap(([state, count]) => (count > 0 ? `${number(count)} ${state}` : []))
      .join(", ");
  const showSites = () =>
    dialog(
      say(name),
      h(
        "dl",
        { class: "facts site" },
        latest().sites.map((one) => h("div", {}, h("dt", {}, say(one.site)), h("dd", {}, say(progressOf(one))))),
      ),
    );
  return row(
    id,
    `${name}: ${stopped ? "stopped" : "on offer"}`,
    `Offered to ${whom || "no site"}. ${states || "No site has responded yet"}.`,
    stopped && sentence(stopped),
    [
      states && button("Sites…", showSites, "plain"),
      button("Edit…", () => offerForm(latest()), "plain"),
      button(
        stopped ? "Resume" : "Stop",
        () => ask(rolloutsPath, { action: stopped ? "resume" : "stop", id }).then(refresh),
        "plain",
      ),
      button(
        "Remove…",
        () =>
          confirmRemoval(name, "Sites that have installed it keep it.", () =>
            ask(rolloutsPath, { action: "remove", id }),
          ),
        "plain",
      ),
    ],
  );
}

function rolloutsPart() {
  /** @type {Rollout[]} */
  let all = [];
  const list = h("ul", { class: "rows" });
  const watcher = watch(
    () => ask(rolloutsPath),
    ({ rollouts }) => {
      all = rollouts;
      update(
        list,
        all.map((rollout, i) => rolloutRow(rollout, () => all[i])),
      );
    },
    5,
  );
  return {
    ...watcher,
    element: section(
      "Updates",
      "Sites that allow updates fetch them from this hub. A rollout widens as sites pass a trial, and stops when one fails it.",
      button("Offer an update…", () => offerForm()),
      watcher.failure,
      list,
    ),
  };
}

function join() {
  const token = textField("Token", { required: true }, "From the hub's invitation."),
    every = durationField("Send every", 600, "Rows that are sent together need fewer bytes. 0 sends at once."),
    updates = checkField("Let the hub update this gateway with signed firmware");
  let hasJoined = false; // the token works once
  form("Join a hub", [token, every, updates], "Join", async () => {
    if (!hasJoined) await ask(hubPath, { action: "join", token: token.value(), every_seconds: every.seconds() });
    hasJoined = true;
    if (updates.control.checked !== (await ask(`${hubPath}/updates`)).allowed)
      await ask(`${hubPath}/updates`, { allowed: updates.control.checked });
  });
}

function hubPart() {
  const list = h("ul", { class: "rows" }),
    joining = button("Join a hub…", join),
    leave = () =>
      confirmRemoval(
        "the hub",
        "Waiting rows are not sent. To join again, you need a new token.",
        () => ask(hubPath, { action: "leave" }),
        "Leave",
      );
  const watcher = watch(
    () => Promise.all([ask(hubPath), ask(`${hubPath}/updates`)]),
    ([hub, updates]) => {
      joining.hidden = hub.state === "joined";
      update(
        list,
        hub.state !== "none" && [
          row(
            "hub",
            `${hub.site}: ${hub.state}`,
            `Sends ${hub.keyspaces.join(", ")} to ${hub.addresses.join(", ")}. Last report: ${timeOf(hub.last_report_ms)}.`,
            hub.trouble,
            [
              link("flows", { class: "button plain" }, "Uplink"),
              button("Report now", () => ask(hubPath, { action: "report" }).then(refresh), "plain"),
              button("Leave…", leave, "plain"),
            ],
          ),
          row(
            "updates",
            `Updates from the hub: ${updates.allowed ? "allowed" : "not allowed"}`,
            updates.version
              ? `Version ${updates.version}: ${progressOf(updates)}`
              : "A gateway installs only signed updates.",
            "",
            button(
              updates.allowed ? "Forbid updates" : "Allow updates",
              () => ask(`${hubPath}/updates`, { allowed: !updates.allowed }).then(refresh),
              "plain",
            ),
          ),
        ],
      );
    },
    5,
  );
  return {
    ...watcher,
    element: section(
      "This node's hub",
      "As a site, this node sends its rows and its health to a hub.",
      joining,
      watcher.failure,
      list,
    ),
  };
}

export async function sitesView() {
  const title = h("span", {}),
    lead = h("span", {}),
    review = h("div", {}),
    list = siteList(),
    rollouts = rolloutsPart(),
    hub = hubPart();
  /** @param {Sites} status */
  function draw({ sites, states, needs_review, restored_to_ms }) {
    const troubled = sites.filter(({ level }) => /bad|warn/.test(level)).length,
      counts = Object.entries(states).flatMap(([state, count]) => (count > 0 ? `${number(count)} ${state}` : []));
    update(title, troubled > 0 ? `${many(troubled, "site needs", "sites need")} attention.` : "Sites");
    update(
      lead,
      sites.length > 0 ? `${counts.join(", ")}.` : "Invite gateways to make this node their hub, or join a hub.",
    );
    const warning = `This hub was restored from a backup${restored_to_ms ? ` of ${when(restored_to_ms)}` : ""}. Sites that were revoked after it have access again. Revoke them once more.`;
    update(
      review,
      needs_review &&
        h(
          "div",
          { class: "warned" },
          h("p", {}, warning),
          mayManage() && button("Finish the review", () => ask(path, { action: "reviewed" }).then(refresh), "below"),
        ),
    );
    list.set(sites);
    rollouts.element.classList.toggle("unused", sites.length === 0);
  }
  const sites = watch(() => ask(path), draw, 10),
    parts = mayManage() ? [sites, rollouts, hub] : [sites];
  draw(await ask(path));
  await Promise.all(parts.slice(1).map((part) => part.refresh()));
  const top = heading(
    title,
    lead,
    mayManage() && button("Invite a site…", () => invite({ keyspaces: list.keyspaces() }), "main"),
    link("manual/hub", { class: "button" }, "Read more"),
  );
  return {
    element: h("div", {}, top, sites.failure, review, list.element, mayManage() && [rollouts.element, hub.element]),
    tick: () => parts.forEach((part) => part.tick()),
    refresh: () => parts.forEach((part) => part.refresh()),
  };
}
