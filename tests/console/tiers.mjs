// A tier from its creation to its deletion. The remote store is a second Coffer.

import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";

import { ANNA, CONSOLE, becomes, call, expect, go, heading, look, openAs, until, walk } from "./browser.mjs";

const { REMOTE, REMOTE_CONSOLE, REMOTE_AWS_ACCESS_KEY_ID, REMOTE_AWS_SECRET_ACCESS_KEY } = process.env;

walk("a tier is tested, filled, confirmed, drained and deleted", async (open) => {
  const page = await openAs(open, ANNA, "/tiers");
  const dialog = page.getByRole("dialog");
  const press = (name, within = page) => within.getByRole("button", { name, exact: true }).click();
  const submit = async (name) => {
    await press(name, dialog);
    await dialog.waitFor({ state: "detached" });
  };
  // Opening a page loads it at once, while its next poll may be five seconds away.
  const reopen = async (path) => {
    await go(page, "/targets");
    await heading(page, "Targets");
    await go(page, path);
  };
  const versions = async () => {
    await reopen("/tiers");
    return page.getByRole("group", { name: "Versions", exact: true }).locator(".value").textContent();
  };
  const put = async (key) => {
    const headers = { "x-coffer-console": "1", "x-amz-storage-class": "GLACIER_IR" };
    const data = Buffer.alloc(200_000, key);
    const response = await page.request.put(`${CONSOLE}/s3/logs/${key}`, { headers, data });
    assert.equal(response.status(), 200);
  };
  for (const [name, secret] of [["cold", REMOTE_AWS_SECRET_ACCESS_KEY], ["typo", "not-the-secret"]]) {
    const settings = { url: REMOTE, accessKey: REMOTE_AWS_ACCESS_KEY_ID, secret };
    await call(page, "POST", "/api/v1/targets", { name, kind: "s3", settings });
  }
  // A versioned bucket causes a warning.
  const remote = await open();
  await call(remote, "POST", `${REMOTE_CONSOLE}/api/v1/session`, ANNA);
  await call(remote, "PUT", `${REMOTE_CONSOLE}/api/v1/buckets/backups/versioning`, { enabled: true });
  await put("before");

  await press("Create tier");
  await dialog.getByLabel("Storage class", { exact: true }).selectOption({ label: "GLACIER_IR" });
  await dialog.getByRole("combobox", { name: "Target" }).selectOption({ label: "typo" });
  await dialog.getByRole("textbox", { name: "Bucket" }).fill("backups");
  expect(page, /status of [45]\d\d .*\/api\/v1\/tiers$/);
  await press("Test and create", dialog);
  await dialog.getByRole("alert").getByText("SignatureDoesNotMatch").waitFor();
  assert.deepEqual((await call(page, "GET", "/api/v1/tiers")).tiers, []);
  await look(page, "refused");
  await dialog.getByRole("combobox", { name: "Target" }).selectOption({ label: "cold" });
  await press("Test and create", dialog);
  await page.getByRole("dialog", { name: "Tier created" }).getByText(/version/).first().waitFor();
  await submit("Close");

  await page.getByText(/^cold\/backups\/coffer-[0-9a-f]+\/$/).waitFor();
  await press("Edit tier GLACIER_IR");
  await call(page, "PUT", "/api/v1/tiers/GLACIER_IR", { minioTier: "WARM" });
  await dialog.getByRole("textbox", { name: "Days to keep deleted data" }).fill("2");
  await submit("Save");
  const [{ keepDeletedDays, minioTier }] = (await call(page, "GET", "/api/v1/tiers")).tiers;
  assert.deepEqual([keepDeletedDays, minioTier], [2, "WARM"]);

  await put("after");
  await becomes(versions, "1");
  await go(page, "/buckets/logs?key=after");
  await page.getByRole("region", { name: "Tier", exact: true }).getByText("In the tier GLACIER_IR").waitFor();
  await press("Restore from tier");
  expect(page, /status of 400 .*\/object\/restore$/);
  await dialog.getByLabel("Days from now").fill("0");
  await press("Restore", dialog);
  await dialog.getByText("must be from 1 to 30000").waitFor();
  await press("Cancel", dialog);
  await go(page, "/tiers");
  await page.getByText("GLACIER_IR is not confirmed.").waitFor();
  await look(page, "page");
  await press("Preview");
  await dialog.getByRole("row", { name: /^logs 1 / }).waitFor();
  // More would move than the dialog shows.
  const preview = "/api/v1/tiers/GLACIER_IR/preview";
  const json = await call(page, "GET", preview);
  json.buckets[0].versions = 7;
  await page.route(`**${preview}`, (route) => route.fulfill({ json }));
  await press("Confirm", dialog);
  await dialog.getByRole("row", { name: /^logs 7 / }).waitFor();
  assert.equal((await call(page, "GET", "/api/v1/tiers")).tiers[0].confirmed, null);
  await page.unroute(`**${preview}`);
  await submit("Confirm");
  await becomes(versions, "2");
  assert.equal(await page.getByText("is not confirmed").count(), 0);

  const folder = await mkdtemp(`${tmpdir()}/backups-`);
  await go(page, "/backups");
  for (const [includes, line] of [[false, /Without .* in tiers/], [true, /Includes .* from tiers/]]) {
    await press("Create backup");
    await dialog.getByLabel("Target", { exact: true }).fill(folder);
    await dialog.getByRole("checkbox", { name: "Include the data in tiers" }).setChecked(includes);
    await submit("Create backup");
    const jobs = async () => (await call(page, "GET", "/api/v1/backups/state")).jobs;
    await until("the backup", async () => (await jobs()).every(({ state }) => state !== "running"));
    await reopen("/backups");
    await page.getByRole("cell", { name: line }).waitFor();
  }
  await go(page, "/tiers");
  await rm(folder, { recursive: true });
  await press("Release backups");
  await dialog.getByLabel("Release those made before").fill("2099-01-01T00:00");
  await submit("Release backups");
  await page.getByRole("button", { name: "Release backups" }).waitFor({ state: "detached" });
  assert.equal((await call(page, "GET", "/api/v1/tiers")).dependentBackups, 0);

  await press("Delete tier GLACIER_IR");
  expect(page, /status of 409 .*\/tiers\/GLACIER_IR/);
  await press("Delete", dialog);
  await dialog.getByText("use “Drain”").waitFor();
  await submit("Cancel");

  await press("Drain tier GLACIER_IR");
  await submit("Drain");
  await becomes(versions, "0");
  await page.getByRole("button", { name: "Cancel drain of tier GLACIER_IR" }).waitFor();
  await press("Delete tier GLACIER_IR");
  await dialog.getByRole("checkbox", { name: /^Force/ }).check();
  await submit("Delete");
  await page.getByText("No tiers yet.").waitFor();
});
