// What an administrator does with the node as a whole: save its diagnosis or its setup, and connect it to other boxes.
import { dialog } from "./dialog.js";
import { button, download, h, link, notice } from "./elements.js";
import { section } from "./form.js";
import { ask } from "./node.js";
import { way } from "./welcome.js";

export async function saveDiagnosis() {
  download("ringlet-diagnosis.txt", (await ask("/api/v1/diagnosis")).report);
  notice("Saved the diagnosis.");
}

export async function saveSetup() {
  download("ringlet-setup.toml", (await ask("/api/v1/setup")).file);
  notice("Saved the setup, without its secrets. `ringlet setup apply` applies it to another box.");
}

export const addBox = () =>
  dialog(
    "Add a box",
    h(
      "ul",
      { class: "ways" },
      way(link("ring", {}, "Add a node to this ring"), "Boxes in one place keep copies of each other's data."),
      way(link("sites", {}, "Connect sites and a hub"), "Boxes in other places send their readings to a central one."),
    ),
  );

export const nodeActionsPart = () =>
  section(
    "This box",
    "A diagnosis describes the node, for a request for help. A setup file has its rules, alerts and tiles.",
    h(
      "div",
      { class: "actions" },
      button("Add a box…", addBox),
      button("Save a diagnosis", saveDiagnosis),
      button("Save the setup file", saveSetup),
    ),
  );
