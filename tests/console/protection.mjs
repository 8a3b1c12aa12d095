// Object lock and encryption: creating a protected bucket, locked versions, and encryption keys.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";

import { ANNA, becomes, call, expect, go, heading, look, openAs, walk } from "./browser.mjs";
import { button, card, choose, count, link, put, refresh, textbox } from "./listing.mjs";

/** Presses a button of the open dialog, and waits until it has closed. */
async function finish(page, name) {
  await button(page.getByRole("dialog"), name).click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
}

/** Tries to delete the newest version, in the panel's Versions tab. Returns the dialog. */
async function tryToDelete(page) {
  await button(card(page, "Versions"), "Delete").click();
  await button(page.getByRole("dialog"), "Delete permanently").click();
  return page.getByRole("dialog");
}

walk("a locked version says why it cannot be deleted", async (open) => {
  const page = await openAs(open, ANNA, "/buckets");
  const dialog = page.getByRole("dialog");
  await button(page, "Create bucket").click();
  await textbox(dialog, "Bucket name").fill("vault");
  await dialog.getByRole("checkbox", { name: "Enable object lock" }).check();
  await dialog.getByRole("checkbox", { name: "Enable versioning", checked: true, disabled: true }).waitFor();
  await dialog.getByText("because object lock protects individual versions").waitFor();
  await dialog.getByText("Object lock cannot be disabled later.").waitFor();
  await choose(dialog, "Default encryption", "Server-managed key (SSE-S3)");
  await look(page, "create");
  await button(dialog, "Create").click();
  await heading(page, "vault");
  const badges = ["Private", "Versioning: Enabled", "Object lock", "Encrypted"];
  await becomes(() => page.locator(".head .state").allTextContents(), badges);

  await link(page.getByRole("main"), "Settings").click();
  const lock = card(page, "Object lock");
  await button(lock, "Configure object lock").click();
  await choose(lock, "Default retention", "Governance");
  await textbox(lock, "Retention period").fill("30");
  await button(lock, "Save").click();
  await lock.getByText("New versions are retained for 30 days in governance mode.").waitFor();
  for (const name of ["Suspend versioning", "Empty bucket"]) {
    assert.equal(await button(page, name).isDisabled(), true, name);
  }

  await put(page, "vault", "deed.txt", "signed");
  await go(page, "/buckets/vault?key=deed.txt");
  const panel = page.getByRole("complementary", { name: "deed.txt" });
  await panel.getByText("Server-managed key (SSE-S3)").waitFor();
  await button(panel, "Edit retention").click();
  await textbox(dialog, "Retain until").fill("2099-02-30");
  await button(dialog, "Save").click();
  await dialog.getByText("Enter a future date").waitFor();
  await textbox(dialog, "Retain until").fill("2099-01-15 12:00");
  await finish(page, "Save");
  await panel.getByText("Retained in governance mode until 2099-01-15 12:00:00.").waitFor();
  await button(panel, "Place legal hold").click();
  await finish(page, "Place legal hold");
  await button(panel, "Lift legal hold").and(page.locator(":focus")).waitFor();
  await look(page, "locked");
  await button(panel, "Delete").click();
  await dialog.getByText(/legal hold, placed by anna on .*until it is lifted.*until 2099-01-15/).waitFor();
  await finish(page, "Cancel");

  await link(panel, "Versions").click();
  await (await tryToDelete(page)).getByRole("alert").getByText(/legal hold.*anna/).waitFor();
  assert.equal(await dialog.getByRole("checkbox").count(), 0);
  await finish(page, "Cancel");
  await link(panel, "Details").click();
  await button(panel, "Lift legal hold").click();
  await finish(page, "Lift legal hold");

  // The bypass is offered only to those who have it.
  const Statement = [
    { Effect: "Allow", Action: "s3:*", Resource: "*" },
    { Effect: "Deny", Action: "s3:BypassGovernanceRetention", Resource: "*" },
  ];
  const text = JSON.stringify({ Version: "2012-10-17", Statement });
  await call(page, "POST", "/api/v1/policies", { name: "no-bypass", text });
  const clerk = { name: "clerk", password: "four blue lamps tonight" };
  await call(page, "POST", "/api/v1/users", { ...clerk, policies: ["no-bypass"] });
  const other = await openAs(open, clerk, "/buckets/vault?key=deed.txt&section=versions");
  await (await tryToDelete(other)).getByRole("alert").getByText(/governance.*2099-01-1/).waitFor();
  assert.equal(await other.getByRole("dialog").getByRole("checkbox").count(), 0);
  await other.goto("about:blank");

  await link(panel, "Versions").click();
  await (await tryToDelete(page)).getByRole("checkbox", { name: "Bypass governance retention" }).check();
  assert.equal((await count(page, "vault", "", true)).versions, 1);
  expect(page, /status of 404 .*\/object\?key=deed.txt/);
  await finish(page, "Delete permanently");
  assert.equal((await count(page, "vault", "", true)).versions, 0);

  // Compliance mode is confirmed even when it is only copied.
  const defaultRetention = { mode: "compliance", years: 7 };
  await call(page, "POST", "/api/v1/buckets", { name: "records", objectLock: true, defaultRetention });
  await go(page, "/buckets");
  await button(page, "Create bucket").click();
  await textbox(dialog, "Bucket name").fill("twin");
  await dialog.getByRole("checkbox", { name: "Enable object lock" }).check();
  await dialog.getByLabel("Copy settings from").fill("records");
  await button(dialog, "Create").click();
  await dialog.getByText("retained for 7 years in compliance mode").waitFor();
  await textbox(dialog, "Type compliance to confirm").fill("yes");
  await button(dialog, "Create").click();
  await dialog.getByText("Enter exactly: compliance").waitFor();
  await textbox(dialog, "Type compliance to confirm").fill("compliance");
  await button(dialog, "Create").click();
  await heading(page, "twin");
  const twin = await call(page, "GET", "/api/v1/buckets/twin/settings");
  assert.deepEqual(twin.objectLock, { defaultRetention });
});

walk("a key is created, used, rotated and retired", async (open) => {
  const page = await openAs(open, ANNA, "/encryption");
  const [dialog, row] = [page.getByRole("dialog"), page.getByRole("row", { name: /^payroll/ })];
  await button(page, "Create key").click();
  await textbox(dialog, "Name").fill("payroll");
  await finish(page, "Create");
  await row.getByText("Enabled").waitFor();

  // While the keys cannot be read, nothing says that there are none, and the form does not save.
  const problem = { type: "", code: "", title: "", status: 500, detail: "the store key is missing", requestId: "" };
  expect(page, /status of 500 .*\/kms\/keys$/);
  await page.route("**/kms/keys", (route) => route.fulfill({ status: 500, json: problem }));
  await refresh(page);
  await page.getByText("Failed to load The store key is missing.").waitFor();
  assert.equal(await row.or(page.getByText("No keys yet")).count(), 0);
  await go(page, "/buckets/logs?tab=settings");
  const encryption = card(page, "Default encryption");
  const chooseNamedKey = async () => {
    await button(encryption, "Edit encryption").click();
    await choose(encryption, "Default encryption", "Named key (SSE-KMS)");
  };
  await chooseNamedKey();
  await encryption.getByRole("alert").getByText(/could not be read.*store key is missing/).waitFor();
  assert.equal(await button(encryption, "Save").isDisabled(), true);
  await button(encryption, "Cancel").click();
  await page.unrouteAll();
  await chooseNamedKey();
  await choose(encryption, "Key", "payroll");
  await button(encryption, "Save").click();
  await encryption.getByText("Key payroll (SSE-KMS)").waitFor();
  await put(page, "logs", "salaries.txt", "secret");

  const customerKey = Buffer.alloc(32, 7);
  await put(page, "logs", "private.txt", "sealed", {
    "x-amz-server-side-encryption-customer-algorithm": "AES256",
    "x-amz-server-side-encryption-customer-key": customerKey.toString("base64"),
    "x-amz-server-side-encryption-customer-key-md5": createHash("md5").update(customerKey).digest("base64"),
  });
  await go(page, "/buckets/logs?key=private.txt");
  await card(page, "Preview").getByText("a key that only its client has").waitFor();
  assert.equal(await button(page, "Download").isDisabled(), true);

  await link(page, "Encryption keys").click();
  await button(row, "Rotate: payroll").click();
  await finish(page, "Rotate");
  await row.getByText("just now").waitFor();
  await button(row, "Disable: payroll").click();
  await card(dialog, "Used by").getByText("Default encryption of: logs.").waitFor();
  await finish(page, "Disable");
  await call(page, "DELETE", "/api/v1/buckets/logs/encryption");
  await button(row, "Enable: payroll").click();
  await row.getByText("Enabled").waitFor();
  await button(row, "Schedule deletion: payroll").click();
  await card(dialog, "Used by").getByText("1 version, 6 B").waitFor();
  await textbox(dialog, "Type payroll to confirm").fill("payroll");
  await finish(page, "Schedule deletion");
  await row.getByText("Pending deletion").waitFor();
  assert.equal(await button(row, "Delete: payroll").count(), 0);
  await look(page, "keys");
  await button(row, "Cancel deletion: payroll").click();
  await row.getByText("Disabled").waitFor();
});

walk("a key service that has failed blocks its keys, and is not shown as missing", async (open) => {
  const page = await openAs(open, ANNA, "/encryption");
  await page.getByText("Key service: not configured.").waitFor();
  const problem = "Vault is sealed";
  const external = { serviceKey: "coffer-hr", version: 2, usable: false, problem };
  const { keys } = await call(page, "GET", "/api/v1/kms/keys");
  const key = { ...keys.find((it) => it.name === "payroll"), name: "hr", state: "enabled", external };
  const json = { keys: [key], service: { state: "failed", problems: [problem] } };
  await page.route("**/kms/keys", (route) => route.fulfill({ json }));
  await refresh(page);
  await page.getByText("Key service: failed.").waitFor();
  await page.getByRole("row", { name: /^hr.*coffer-hr/ }).getByText("Unavailable").waitFor();
  await look(page, "key-service");

  const dialog = page.getByRole("dialog");
  await button(page, "Create key").click();
  await dialog.getByRole("textbox", { name: /^Key in the key service/ }).fill("coffer-new");
  await dialog.getByRole("alert").getByText(problem).waitFor();
  assert.equal(await button(dialog, "Create").isDisabled(), true);

  await go(page, "/buckets/logs?tab=settings");
  const encryption = card(page, "Default encryption");
  await button(encryption, "Edit encryption").click();
  await choose(encryption, "Default encryption", "Named key (SSE-KMS)");
  await choose(encryption, "Key", "hr");
  await encryption.getByRole("alert").getByText(problem).waitFor();
  assert.equal(await button(encryption, "Save").isDisabled(), true);
});
