// From a first start to a user who works in one bucket, with nothing but the console's forms.

import assert from "node:assert/strict";
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { ANNA, becomes, call, expect, go, heading, look, secretField, signIn, walk } from "./browser.mjs";
import { act, button, closeTray, completed, get, link, names, put } from "./listing.mjs";

const PASSWORD = "four blue lamps tonight";

/** Uploads a folder `report` with two files, through the folder picker. */
async function uploadFolder(page) {
  const parent = await mkdtemp(join(tmpdir(), "coffer-first-user-"));
  try {
    await mkdir(join(parent, "report/data"), { recursive: true });
    await writeFile(join(parent, "report/summary.txt"), "summary");
    await writeFile(join(parent, "report/data/figures.csv"), "1,2");
    await page.getByLabel("Upload folder").setInputFiles(join(parent, "report"));
    await heading(page, "Uploads finished");
  } finally {
    await rm(parent, { recursive: true });
  }
}

walk("a new user of one bucket uploads a folder, shares a file, deletes the folder and gets it back", async (open) => {
  const admin = await open(process.env.LINK);
  await button(admin, "Sign in").click();
  await admin.getByRole("textbox", { name: "Username", exact: true }).fill(ANNA.name);
  await secretField(admin, "Password").fill(ANNA.password);
  await admin.getByRole("textbox", { name: "Bucket name" }).fill("team");
  await admin.getByRole("checkbox", { name: "Enable versioning" }).check();
  await button(admin, "Create").click();
  await link(admin, "Continue to the console").click();
  const form = admin.getByRole("dialog");
  await link(admin, "Users").click();
  await button(admin, "Create user").click();
  await form.getByRole("textbox", { name: "Username" }).fill("editor");
  await secretField(form, "Password").fill(PASSWORD);
  await form.getByRole("combobox", { name: "Bucket" }).fill("team");
  await form.getByRole("checkbox", { name: "Write", exact: true }).check();
  await button(form, "Create").click();
  await admin.getByRole("row", { name: /editor/ }).waitFor();

  const page = await open("/");
  await signIn(page, { name: "editor", password: PASSWORD });
  await heading(page, "team");
  await uploadFolder(page);
  await closeTray(page, "Uploads");
  await link(page, "report/").click();
  const dialog = await act(page, "Share", "summary.txt");
  await button(dialog, "Create link").click();
  const shared = await dialog.locator("pre").textContent();
  await button(dialog, "Close").click();
  const recipient = await open(shared);
  const [file] = await Promise.all([
    recipient.waitForEvent("download"), recipient.getByRole("link", { name: /Download/ }).click(),
  ]);
  assert.equal(await readFile(await file.path(), "utf8"), "summary");

  await link(page, "Parent folder").click();
  // A selection does not follow the user to another folder.
  await page.getByText("1 selected").waitFor({ state: "detached" });
  await act(page, "Delete", "report/");
  await dialog.getByText("2 objects").waitFor();
  await dialog.locator(".destructive:focus").waitFor();
  await dialog.getByText("You cannot delete versions permanently.").waitFor();
  await button(dialog, "Delete").click();
  await page.getByText("No objects", { exact: true }).waitFor();
  await button(page, "Undo").waitFor();
  await look(page, "undo");
  await button(page, "Undo").click();
  await completed(page, /^Restore.*2 of 2 done/);
  await becomes(() => names(page), ["report/"]);
  assert.equal(await get(page, "team", "report/data/figures.csv"), "1,2");

  // What the user may not do is disabled: deleting versions, and writing to another bucket.
  await go(page, "/buckets/team?key=report/summary.txt&section=versions");
  const versions = page.getByRole("region", { name: "Versions" });
  await versions.getByRole("button", { name: "Delete", exact: true, disabled: true }).first().waitFor();
  await link(admin, "Buckets").first().click();
  await button(admin, "Create bucket").click();
  await form.getByRole("textbox", { name: "Name" }).fill("logs");
  await form.getByRole("checkbox", { name: "Enable versioning" }).check();
  await form.getByRole("button", { name: /^Create/ }).click();
  await heading(admin, "logs");
  assert.equal((await call(admin, "GET", "/api/v1/buckets/logs")).versioning, "enabled");
  await put(admin, "logs", "2026-12-01.txt", "started");
  const Statement = [{
    Effect: "Allow", Principal: { AWS: `arn:aws:iam::${(await call(admin, "GET", "/api/v1/me")).accountNumber}:user/editor` },
    Action: ["s3:ListBucket", "s3:GetObject"], Resource: ["arn:aws:s3:::logs", "arn:aws:s3:::logs/*"],
  }];
  await call(admin, "PUT", "/s3/logs?policy", JSON.stringify({ Version: "2012-10-17", Statement }));
  await go(page, "/buckets/logs");
  await page.getByLabel("Select 2026-12-01.txt").check();
  for (const name of ["New folder", "Rename", "Move", "Delete"]) {
    await page.getByRole("button", { name, exact: true, disabled: true }).waitFor();
  }
  assert.ok(await button(page, "Download").isEnabled());

  expect(admin, /status of 404 .*\/buckets\/missing/);
  await go(admin, "/buckets/missing");
  await heading(admin, "Not found");
  await becomes(() => button(admin, "New folder").count(), 0);
});
