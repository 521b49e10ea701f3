// The console's six tabs, and the views under each. Every view keeps its own address, also while the menu does not offer it.
import { ask, isLimited, mayCreate, mayListSites, mayManage } from "./node.js";

/** @type {{ label: string, icon: string, views: string[] }[]} a tab opens its first view */
const tabs = [
  { label: "Overview", icon: "overview", views: ["overview"] },
  { label: "Data", icon: "tables", views: ["latest", "tables", "query"] },
  { label: "Alerts", icon: "alerts", views: ["alerts"] },
  { label: "Flows", icon: "flows", views: ["flows"] },
  { label: "Backups", icon: "backups", views: ["backups"] },
  { label: "System", icon: "health", views: ["health", "ring", "sites", "access", "log"] },
];

/** Whether the role can open a view. @param {string} view */
export const mayOpen = (view) =>
  isLimited()
    ? ["overview", "latest", "tables", "chart", "query", "alerts", "manual"].includes(view)
    : view === "sites"
      ? mayListSites()
      : view !== "log" || mayManage();

/** Roles that cannot create tables reach the node's own affairs through the search. @param {string} view */
const isOffered = (view) => mayOpen(view) && (mayCreate() || !["ring", "flows", "backups"].includes(view));

export const offeredTabs = () => tabs.filter(({ views }) => isOffered(views[0]));

/** @param {string} view */
export const tabOf = (view) => tabs.find(({ views }) => views.includes(view === "chart" ? "tables" : view));

/** @type {Record<string, () => Promise<boolean>>} the views that a lone box has no use for, and whether this node has one */
const uses = {
  ring: async () => (await ask("/api/v1/ring")).nodes.length > 1,
  async sites() {
    const { total, needs_review } = await ask("/api/v1/sites?count=1");
    return total > 0 || needs_review || (await ask("/api/v1/hub")).state !== "none";
  },
};

/** The views that the menu offers under the tab of this one, including itself. @param {string} current */
export async function viewsBeside(current) {
  const found = [];
  for (const view of tabOf(current)?.views ?? [])
    if (view === current || (isOffered(view) && (!uses[view] || (await uses[view]().catch(() => true)))))
      found.push(view);
  return found;
}
