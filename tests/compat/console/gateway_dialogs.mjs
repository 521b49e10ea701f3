// The dialogs of a running gateway at RINGLET_CONSOLE, for the role admin with RINGLET_PASSWORD. RINGLET_UPDATE is an update that it accepts.
import { browser, complaints, must, open, runAll, same, test } from "./browser.mjs";

const { RINGLET_CONSOLE: gateway, RINGLET_PASSWORD: password, RINGLET_UPDATE: update, RINGLET_RECOVERY_KEY: recoveryKey } = process.env;
const press = (page, name) => page.getByRole("button", { name, exact: true }).click();

async function logIn(page) {
  await page.getByLabel("Name", { exact: true }).fill("admin");
  await page.getByLabel("Password", { exact: true }).fill(password);
  await page.keyboard.press("Enter");
}

async function accessView(viewport) {
  const context = await browser.newContext({ ignoreHTTPSErrors: true, viewport });
  const page = await open(`${gateway}/#/access`, { context, before: (opened) => opened.setDefaultTimeout(90000) });
  await logIn(page);
  return page;
}

// Requests fail while the gateway reboots or changes its network. Every other complaint still fails the test.
function expectOutage() {
  const others = complaints.filter((text) => !text.startsWith("Failed to load resource"));
  complaints.splice(0, complaints.length, ...others);
}

test("On a phone, the network dialog explains a mistake, sets up Wi-Fi, and never shows its password again", async () => {
  const page = await accessView({ width: 375, height: 667 });
  await press(page, "Change network settings…");
  await page.getByLabel("Uplink interface").fill("wifi");
  await press(page, "Apply");
  await page.getByRole("alert").getByText("needs a wifi_name").waitFor();
  await page.getByLabel("Wi-Fi network").fill("Hall 7");
  await page.getByLabel("Wi-Fi password").fill("a radio secret");
  await press(page, "Apply");
  await press(page, "Confirm the new network settings");
  await press(page, "Change network settings…");
  same([await page.getByLabel("Wi-Fi network").inputValue(), await page.getByLabel("Wi-Fi password").inputValue()], ["Hall 7", ""]);
  await page.getByLabel("Wi-Fi country").fill("DE");
  await press(page, "Apply");
  await press(page, "Confirm the new network settings");
  await page.getByRole("button", { name: "Change network settings…" }).waitFor();
  await page.getByText("the uplink wifi is missing").waitFor();
  expectOutage();
});

test("The whole recovery key is visible on a phone", async () => {
  const page = await accessView({ width: 375, height: 667 });
  await press(page, "Show the recovery key…");
  const { x, width } = await page.getByText(recoveryKey).boundingBox();
  must(x + width <= 375, "the key is cut off");
});

test("A file that is no update is rejected, an update is installed, and the other slot boots again", async () => {
  const page = await accessView();
  const install = async (file) => {
    await press(page, "Install an update…");
    await page.getByLabel("Update file").setInputFiles(file);
    await press(page, "Install");
  };
  await install({ name: "notes.txt", mimeType: "text/plain", buffer: Buffer.from("notes") });
  await page.getByText("not a Ringlet firmware update").waitFor();
  await install(update);
  await logIn(page);
  await page.getByText("runs in slot b").waitFor();
  await press(page, "Boot the other slot…");
  await press(page, "Reboot");
  await logIn(page);
  await page.getByText("runs in slot a").waitFor();
  expectOutage();
});

await runAll();
