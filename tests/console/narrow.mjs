// Users who may use one bucket or one folder: the console shows only that, and what it offers works.

import assert from "node:assert/strict";
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import {
  ANNA, CONSOLE, becomes, call, expect, go, heading, look, openAs, secretField, signIn, walk,
} from "./browser.mjs";
import { act, button, closeTray, completed, confirmDelete, get, link, names } from "./listing.mjs";

const PASSWORD = "four blue lamps tonight";

const HOME = `\${aws:username}/*`;
const OWN_FOLDER = {
  Version: "2012-10-17",
  Statement: [
    {
      Effect: "Allow",
      Action: "s3:ListBucket",
      Resource: "arn:aws:s3:::photos",
      Condition: { StringLike: { "s3:prefix": HOME } },
    },
    {
      Effect: "Allow",
      Action: ["s3:GetObject", "s3:PutObject", "s3:DeleteObject", "s3:ListMultipartUploadParts"],
      Resource: `arn:aws:s3:::photos/${HOME}`,
    },
  ],
};

/** Uploads a folder `report` with two files, through the folder picker. */
async function uploadFolder(page) {
  const parent = await mkdtemp(join(tmpdir(), "coffer-narrow-"));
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
  const admin = await openAs(open, ANNA, "/buckets");
  const form = admin.getByRole("dialog");
  await button(admin, "Create bucket").click();
  await form.getByRole("textbox", { name: "Name" }).fill("team");
  await form.getByRole("checkbox", { name: "Enable versioning" }).check();
  await form.getByRole("button", { name: /^Create/ }).click();
  await heading(admin, "team");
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
  const shared = await dialog.locator("pre").innerText();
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
  assert.ok(await button(versions, "Delete").first().isDisabled());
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
});

walk("a user with one folder lands there, and works there", async (open) => {
  const admin = await openAs(open, ANNA);
  await call(admin, "POST", "/api/v1/policies", { name: "own-folder", text: JSON.stringify(OWN_FOLDER) });
  const user = { name: "intern", password: PASSWORD };
  await call(admin, "POST", "/api/v1/users", { ...user, policies: ["own-folder"] });

  const page = await openAs(open, user);
  // The bucket as a whole is denied; then the folder opens.
  expect(page, /status of 403 .*\/api\/v1\/buckets\/photos(\/objects\?.*)?$/);
  await page.goto(CONSOLE);
  await heading(page, "photos");
  await page.getByText("No objects", { exact: true }).waitFor();
  assert.match(page.url(), /\/buckets\/photos\?prefix=intern%2F$/);
  const sections = page.getByRole("complementary", { name: "Sections" }).getByRole("link");
  assert.deepEqual(await sections.allInnerTexts(), ["Buckets", "Shared links", "Jobs", "Connect", "Access keys", "Manual"]);

  // A multipart upload first looks for an earlier attempt and for an existing object.
  expect(page, /status of 403 .*\/uploads\?.*$/);
  expect(page, /status of 404 .*\/s3\/photos\/intern%2Ffilm.mov$/);
  const file = { name: "notes.txt", mimeType: "text/plain", buffer: Buffer.from("first") };
  const film = { name: "film.mov", mimeType: "video/quicktime", buffer: Buffer.alloc(9 << 20, 7) };
  await page.getByLabel("Upload", { exact: true }).setInputFiles([file, film]);
  await heading(page, "Uploads finished");
  await closeTray(page, "Uploads");
  await link(page, "notes.txt").click();
  const panel = page.getByRole("complementary", { name: "notes.txt" });
  await panel.getByText("first").waitFor();
  await look(page, "object");
  await button(panel, "Edit text").click();
  await panel.locator("textarea").fill("second");
  await button(panel, "Save").click();
  await panel.locator("pre", { hasText: "second" }).first().waitFor();

  const dialog = page.getByRole("dialog");
  await button(panel, "Rename").click();
  await dialog.getByLabel("New name").fill("minutes.txt");
  await button(dialog, "Rename").click();
  await panel.waitFor({ state: "detached" });
  await becomes(() => names(page), ["film.mov", "minutes.txt"]);
  await page.getByRole("searchbox").fill("nutes");
  await becomes(() => names(page), ["minutes.txt"]);
  await page.getByRole("searchbox").fill("");
  await act(page, "Delete", "film.mov", "minutes.txt");
  await dialog.getByText("This bucket has no versioning.").waitFor();
  await confirmDelete(dialog);
  await page.getByText("No objects", { exact: true }).waitFor();
  assert.equal(await button(page, "Undo").count(), 0);
  await link(page, "View all").click();
  await becomes(() => page.locator(".jobs tbody tr").count(), 2);

  await go(page, "/buckets");
  await heading(page, "Buckets");
  await becomes(() => page.locator("tbody tr").count(), 1);
  assert.equal(await page.getByRole("button", { name: "Create bucket", disabled: false }).count(), 0);
  for (const path of ["/api/v1/users", "/api/v1/overview", "/s3/photos/harbour.jpg"]) {
    const headers = { "x-coffer-console": "1" };
    const answer = await page.request.get(new URL(path, page.url()).href, { headers });
    assert.equal(answer.status(), 403, path);
  }
});
