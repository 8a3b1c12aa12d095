// A named key in a real Vault, from its creation through two outages.
// `tests/clients/iam/key_service.py` starts Vault and the server.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";

import { ANNA, expect, go, look, openAs, please, walk } from "./browser.mjs";
import { act, button, card, choose, closeTray, link, textbox } from "./listing.mjs";

const [FILE, CONTENT] = ["salaries.txt", "Anna earns enough."];

const keyRow = (page) => page.getByRole("row", { name: /^payroll/ });

async function createKey(page) {
  const dialog = page.getByRole("dialog");
  await button(page, "Create key").click();
  await textbox(dialog, "Name").fill("payroll");
  await dialog.getByRole("textbox", { name: /^Key in the key service/ }).fill(process.env.SERVICE_KEY);
  await button(dialog, "Create").click();
  await keyRow(page).getByText(`Needs the key ${process.env.SERVICE_KEY} of the key service`).waitFor();
}

async function makeDefault(page) {
  await go(page, "/buckets/data?tab=settings");
  const encryption = card(page, "Default encryption");
  await button(encryption, "Edit encryption").click();
  await choose(encryption, "Default encryption", "Named key (SSE-KMS)");
  await choose(encryption, "Key", "payroll");
  await button(encryption, "Save").click();
  await encryption.getByText("Key payroll (SSE-KMS)").waitFor();
}

async function uploadAndDownload(page) {
  await go(page, "/buckets/data");
  const file = { name: FILE, mimeType: "text/plain", buffer: Buffer.from(CONTENT) };
  await page.getByLabel("Upload", { exact: true }).setInputFiles(file);
  await page.getByRole("heading", { name: "Uploads finished" }).waitFor();
  await closeTray(page, "Uploads");
  await link(page, FILE).waitFor();
  const [saved] = await Promise.all([page.waitForEvent("download"), act(page, "Download", FILE)]);
  assert.equal(await readFile(await saved.path(), "utf8"), CONTENT);
}

/** Starts on the page of the keys, which has to notice by itself. */
async function assertWorks(page) {
  await page.getByText("Key service: available.").waitFor();
  await keyRow(page).getByText("Enabled").waitFor();
  await go(page, `/buckets/data?key=${FILE}`);
  await card(page, "Preview").getByText(CONTENT).waitFor();
  await page.getByText("Key payroll (SSE-KMS)").waitFor();
  await go(page, "/encryption");
}

/** The same for an outage with this cause. */
async function assertFails(page, name, cause) {
  await page.getByText("Key service: failed.").waitFor();
  await page.getByText(cause).first().waitFor();
  await keyRow(page).getByText("Unavailable").waitFor();
  await look(page, name);
  await go(page, "/alerts");
  await page.getByText("A key or the key service needs attention.").first().waitFor();
  await page.getByText(cause).first().waitFor();
  await go(page, `/buckets/data?key=${FILE}`);
  await card(page, "Preview").getByText("needs the key service, which is unavailable").waitFor();
  assert.equal(await page.getByText(CONTENT).count(), 0);
  await go(page, "/encryption");
}

walk("a key in Vault encrypts a bucket, and a sealed or stopped Vault is reported", async (open) => {
  const page = await openAs(open, ANNA, "/encryption");
  await page.getByText("Key service: available.").waitFor();
  await createKey(page);
  await makeDefault(page);
  await uploadAndDownload(page);
  await go(page, "/encryption");
  await assertWorks(page);

  expect(page, /status of 503 .*\/s3\/data\//);
  await please("seal Vault");
  await assertFails(page, "sealed", /Vault is sealed/);
  await please("unseal Vault");
  await assertWorks(page);

  await please("stop Vault");
  await assertFails(page, "stopped", /Connection refused/);
  await please("unseal Vault");
  await assertWorks(page);
});
