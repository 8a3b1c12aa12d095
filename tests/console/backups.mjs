// Backups: the first one, a verification, and a bucket that comes back.

import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";

import { ANNA, call, expect, heading, look, signIn, walk } from "./browser.mjs";

walk("from no backup to a bucket that is back", async (open) => {
  const folder = await mkdtemp(`${tmpdir()}/backups-`);
  const page = await open("/");
  await signIn(page, ANNA);
  await page.getByRole("link", { name: "Create backup" }).click();
  await heading(page, "Backups");
  const dialog = page.getByRole("dialog");
  const send = async (fields, name) => {
    for (const [label, text] of Object.entries(fields)) {
      await dialog.getByLabel(label, { exact: true }).fill(text);
    }
    await dialog.getByRole("button", { name }).click();
  };

  await page.getByRole("button", { name: "Create backup" }).click();
  expect(page, /status of 400/);
  await send({ Target: "somewhere" }, "Create backup");
  await dialog.getByText("neither an absolute path").waitFor();
  await look(page, "form");
  const phrase = "twelve letters or more";
  await send({ Target: folder, Passphrase: phrase, "Repeat the passphrase": phrase }, "Create backup");
  const result = async (text) => {
    await page.locator("details").filter({ hasText: text }).click();
    await page.getByText(text).waitFor();
  };
  await page.getByRole("row", { name: "Succeeded" }).waitFor();
  await page.getByRole("button", { name: "Verify" }).click();
  await page.getByText("All backups are intact").waitFor({ state: "attached" });

  await page.getByRole("cell", { name: "Included", exact: true }).waitFor();
  await page.getByRole("button", { name: "Restore from backup 1" }).click();
  await dialog.getByLabel("Bucket", { exact: true }).selectOption({ label: "photos" });
  await send({ "Restore as": "again" }, "Restore");
  await result(/Objects restored: [1-9]/);
  const listed = (bucket) => call(page, "GET", `/api/v1/buckets/${bucket}/objects`);
  assert.deepEqual(await listed("again"), await listed("photos"));

  await look(page, "page");

  await page.getByRole("link", { name: "Overview" }).click();
  await page.getByRole("region", { name: "Summary" }).waitFor();
  // The target is on the store's own disk.
  await page.getByText("its backups are on the same disk").waitFor();
  assert.notEqual(await page.locator("dt:text('Last backup') + dd").innerText(), "Never");
  await rm(folder, { recursive: true });
  await page.goBack();
  await page.getByText("The target is missing or empty.").waitFor();
});
