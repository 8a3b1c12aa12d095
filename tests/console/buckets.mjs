// The object browser: finding, downloading, changing and restoring objects, and the Jobs page.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";

import {
  ANNA, CONSOLE, PHONE, becomes, call, expect, go, heading, look, openAs, paste, until, walk,
} from "./browser.mjs";
import {
  act, button, closeTray, completed, confirmDelete, count, get, link, names, put, runJob,
} from "./listing.mjs";

/** A PNG of one pixel. */
const DOT = "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAAAAAA6fptVAAAACklEQVR4nGP4DwABAQEAsTj2FAAAAABJRU5ErkJggg==";

/** Fills a prefix with `copies` times 256 objects. Copy jobs are far cheaper than a request for each. */
async function fill(page, bucket, prefix, copies) {
  const copy = async (from, to, times) => {
    for (let number = 0; number < times; number += 1) {
      const selection = { base: from, prefixes: [from] };
      const destination = { bucket: to.bucket, prefix: `${to.prefix}${number}-` };
      assert.equal((await runJob(page, "logs", { kind: "copy", selection, destination })).status, "succeeded");
    }
  };
  for (let number = 0; number < 16; number += 1) await put(page, "logs", `seed-16/${number}`, "x");
  await copy("seed-16/", { bucket: "logs", prefix: "seed-64/" }, 4);
  await copy("seed-64/", { bucket: "logs", prefix: "seed-256/" }, 4);
  await copy("seed-256/", { bucket, prefix }, copies);
}

/** Presses Download, and returns the path of the saved file. */
async function download(page, ...rows) {
  const [file] = await Promise.all([page.waitForEvent("download"), act(page, "Download", ...rows)]);
  return file.path();
}

/** The entries of a zip file and their text, as an independent reader sees them. */
async function unzip(path) {
  const program = "import json, sys, zipfile; z = zipfile.ZipFile(sys.argv[1]); " +
    "print(json.dumps({name: z.read(name).decode() for name in z.namelist()}))";
  return JSON.parse(await paste(`python3 -c '${program}' '${path}'`));
}

walk("the listing is paged, sorted, searched and counted by the server", async (open) => {
  const page = await openAs(open, ANNA);
  await fill(page, "backups", "many/", 2);
  await put(page, "photos", "dot.png", Buffer.from(DOT, "base64"));
  await page.goto(`${CONSOLE}/buckets/photos`);
  const shows = (...expected) => becomes(() => names(page), expected);
  await shows("2026/", "dot.png", "harbour.jpg");
  const focused = () => page.evaluate(() => document.activeElement.textContent);
  await link(page, "2026/").press("Enter");
  await becomes(focused, "bridge.jpg");
  await page.goBack();
  await link(page, "Size").press("Enter");
  await page.locator("th.size[aria-sort=ascending] a:focus").waitFor();
  await page.keyboard.press("Enter");
  await shows("2026/", "harbour.jpg", "dot.png");
  assert.match(page.url(), /sort=size&desc=yes/);

  // Escape closes the panel, which on a phone takes the place of the listing.
  await page.setViewportSize(PHONE);
  await link(page, "dot.png").click();
  const panel = page.getByRole("complementary", { name: "dot.png" });
  assert.ok((await panel.boundingBox()).y < PHONE.height / 2);
  await page.keyboard.press("Escape");
  await becomes(focused, "dot.png");

  // A search hides rows, so it ends their selection.
  await page.getByLabel("Select dot.png").check();
  await page.getByText("1 selected").waitFor();
  await page.getByRole("searchbox").fill("RIDGE");
  await link(page, "Search subfolders too").click();
  await page.getByText("1 selected").waitFor({ state: "detached" });
  await shows("2026/bridge.jpg");
  await page.getByText("Objects searched: 3.").waitFor();
  await page.getByRole("searchbox").fill("");
  await shows("2026/bridge.jpg", "harbour.jpg", "dot.png");
  await page.getByLabel("Maximum size").fill("0.5 MB");
  await shows("harbour.jpg", "dot.png");
  await page.getByLabel("Modified until").fill("2001-01-01");
  await shows();
  await page.getByLabel("Modified until").fill("");
  await page.getByLabel("Maximum size").fill("1 KB");
  await shows("dot.png");
  await button(page, "Columns").click();
  await page.getByLabel("Thumbnails").check();
  await becomes(() => page.locator("img.thumbnail").evaluate((image) => image.naturalWidth), 1);
  await page.getByLabel("Select dot.png").check();
  await look(page, "search");

  await page.getByRole("searchbox").fill("s3://logs/2026-12-02");
  await heading(page, "logs");
  await shows("2026-12-02.txt");
  await button(page, "Go to path").click();
  await page.getByRole("textbox", { name: "Path" }).fill("s3://backups/many/");
  await page.keyboard.press("Enter");

  // CSS locators are used here because role queries are slow on 200 rows.
  const turn = async (label) => {
    const before = (await names(page))[0];
    await page.locator(".pages a", { hasText: label }).click();
    await until(label, async () => ![before, undefined].includes((await names(page))[0]));
    return names(page);
  };
  await becomes(async () => (await names(page)).length, 200);
  await page.locator("thead input").check();
  const second = await turn("Next page");
  await page.locator("tbody input").first().check();
  assert.equal((await turn("Next page")).length, 112);
  assert.deepEqual(await turn("Previous page"), second);
  const bar = page.locator(".selection");
  await bar.getByText("201 selected").waitFor();
  await page.locator("tbody tr").nth(100).scrollIntoViewIfNeeded();
  assert.ok((await bar.boundingBox()).y >= 0, "the selection bar stays in view");
  await button(bar, "Select all under this prefix").click();
  await bar.getByText("All selected: 512 objects, 512 B").waitFor();
  await button(bar, "Delete").click();
  const dialog = page.locator("dialog");
  await dialog.getByText("This bucket has no versioning. Deleting cannot be undone.").waitFor();
  await dialog.getByLabel("To confirm").fill("yes");
  await button(dialog, "Delete").click();
  await dialog.getByText("The text does not match.").waitFor();
  await confirmDelete(dialog);
  await completed(page, "512 of 512 done");
  assert.equal((await count(page, "backups", "")).objects, 1);

  // Folders come first, and a sort that covers only a part of the folder says so above the rows.
  for (const key of ["long/a.txt", "long/z/a.txt"]) await put(page, "backups", key, "x");
  await page.route("**/backups/search?*", async (route) => {
    const results = await (await route.fetch()).json();
    await route.fulfill({ json: { ...results, complete: false, stoppedAt: "long/z/" } });
  });
  await go(page, "/buckets/backups?prefix=long/&sort=size");
  const warning = page.getByText("up to long/z/ are sorted here");
  assert.ok((await warning.boundingBox()).y < (await page.locator(".objects").boundingBox()).y);
  await go(page, "/buckets/backups?prefix=long/");
  await warning.waitFor({ state: "detached" });
  await shows("z/", "a.txt");

  // These names need two jobs. The second is rejected, and the first is not repeated.
  for (let number = 10; number < 68; number += 1) await put(page, "backups", `long/${number}`.padEnd(900, "x"), "x");
  await becomes(async () => (await names(page)).length, 60);
  let requests = 0;
  await page.route("**/backups/jobs", (route) => {
    requests += 1;
    return route.continue(requests === 2 ? { postData: "{}" } : {});
  });
  expect(page, /status of 400 .*\/jobs$/);
  await page.locator("thead input").check();
  await button(bar, "Delete").click();
  await confirmDelete(dialog);
  await dialog.getByText(/^Jobs have already started for 54 of the 60 selected items/).waitFor();
  await button(dialog, "Delete").click();
  await shows();
  assert.equal(requests, 3);
});

walk("objects and folders are downloaded, renamed, copied and moved", async (open) => {
  const page = await openAs(open, ANNA);
  const files = { "a.txt": "one", "b.txt": "two", "docs/c.txt": "three", "docs/old/d.txt": "four" };
  for (const [name, text] of Object.entries(files)) await put(page, "logs", `work/${name}`, text);
  await page.goto(`${CONSOLE}/buckets/logs?prefix=work/`);
  const shows = (...expected) => becomes(() => names(page), expected);
  assert.equal(await readFile(await download(page, "a.txt"), "utf8"), "one");
  assert.deepEqual(await unzip(await download(page, "b.txt", "docs/")), files);
  await button(page, "Clear").click();

  const dialog = page.getByRole("dialog");
  await button(page, "New folder").click();
  await dialog.getByLabel("Folder name").fill("..");
  await button(dialog, "Create").click();
  await dialog.getByText("A name cannot be").waitFor();
  await dialog.getByLabel("Folder name").fill("inbox");
  await button(dialog, "Create").click();
  await shows("docs/", "inbox/", "a.txt", "b.txt");

  await act(page, "Rename", "a.txt");
  await dialog.getByLabel("New name").fill("b.txt");
  await button(dialog, "Rename").click();
  await dialog.getByText("An object with this name already exists.").waitFor();
  await button(dialog, "Cancel").click();
  await button(page, "Clear").click();

  await act(page, "Rename", "docs/");
  await dialog.getByLabel("New name").fill("manuals");
  await button(dialog, "Rename").click();
  await shows("inbox/", "manuals/", "a.txt", "b.txt");
  assert.equal(await get(page, "logs", "work/manuals/old/d.txt"), "four");

  await put(page, "logs", "work/inbox/b.txt", "already here");
  await act(page, "Move", "a.txt", "b.txt");
  await button(dialog, "inbox/").click();
  await dialog.getByText("2 objects, 6 B").waitFor();
  await look(page, "move");
  await button(dialog, "Move").click();
  await completed(page, /1 of 2 done, 1 skipped.*Skipped: work\/b\.txt/, "Partly done");
  await shows("inbox/", "manuals/", "b.txt");
  assert.equal(await get(page, "logs", "work/inbox/b.txt"), "already here");

  await put(page, "backups", "saved/b.txt", "stale");
  await act(page, "Copy", "b.txt");
  await dialog.getByLabel("Destination folder").fill("saved");
  await dialog.getByLabel("Destination bucket").fill("backups");
  await dialog.getByLabel("If an object already exists").selectOption("Replace it");
  await button(dialog, "Copy").click();
  await completed(page, /^Copy.*replacing existing objects/);
  assert.equal(await get(page, "backups", "saved/b.txt"), "two");
  await closeTray(page, "Jobs");

  // Unusual names stay text, and can be reached by clicking.
  const long = "n".repeat(1_024 - "odd/..//".length);
  for (const name of ["<img src=x>", "tab\there", long]) await put(page, "logs", `odd/..//${name}`, name);
  await go(page, "/buckets/logs?prefix=odd/");
  await link(page, "../").click();
  await link(page, "/").click();
  await shows("<img src=x>", long, "tab<U+0009>here");
  assert.equal(await readFile(await download(page, "<img src=x>"), "utf8"), "<img src=x>");
  await link(page, long).click();
  await page.getByRole("complementary", { name: long }).waitFor();
});

walk("a deleted folder comes back with Rewind or Show deleted, until it is deleted for good", async (open) => {
  const page = await openAs(open, ANNA);
  await call(page, "POST", "/api/v1/buckets", { name: "history" });
  await call(page, "PUT", "/api/v1/buckets/history/versioning", { enabled: true });
  const keys = ["trip/a.txt", "trip/b.txt", "trip/day/c.txt"];
  for (const key of [...keys, "keep.txt"]) await put(page, "history", key, `first ${key}`);
  const second = Math.floor(Date.now() / 1000) * 1000;
  await page.goto(`${CONSOLE}/buckets/history`);
  await until("the next second", () => Date.now() > second + 1000);
  await put(page, "history", "keep.txt", "second");
  const shows = (...expected) => becomes(() => names(page), expected);
  const dialog = page.getByRole("dialog");

  await act(page, "Delete", "trip/");
  await dialog.getByText("3 objects").waitFor();
  await dialog.getByText("only adds delete markers").waitFor();
  await button(dialog, "Delete").click();
  await shows("keep.txt");
  const { versions, deleteMarkers } = await count(page, "history", "trip/", true);
  assert.deepEqual({ versions, deleteMarkers }, { versions: 3, deleteMarkers: 3 });
  await closeTray(page, "Jobs");

  // The presets follow the server's clock, even if the browser's is an hour ahead.
  await page.evaluate(() => {
    const { now } = Date;
    Date.now = () => now() + 3_600_000;
  });
  await button(page, "Rewind").click();
  await button(dialog, "1 min ago").click();
  const isPast = async () => Date.parse(await dialog.getByLabel("Date and time").inputValue()) < Date.now() - 59_000;
  await until("a time at least a minute ago", isPast);
  // The field has local time, and drops seconds that are zero.
  const local = new Date(second - new Date(second).getTimezoneOffset() * 60_000);
  await dialog.getByLabel("Date and time").fill(local.toISOString().slice(0, 19).replace(/:00$/, ""));
  await button(dialog, "Rewind").click();
  await shows("trip/", "keep.txt");
  assert.equal(await readFile(await download(page, "keep.txt"), "utf8"), "first keep.txt");
  assert.equal(await page.getByRole("button", { name: /Delete|New folder|Upload/ }).count(), 0);
  await look(page, "rewind");
  await button(page, "Restore all").click();
  await button(dialog, "Restore").click();
  await completed(page, "4 of 4 done");
  for (const key of [...keys, "keep.txt"]) assert.equal(await get(page, "history", key), `first ${key}`);

  await runJob(page, "history", { kind: "delete", selection: { prefixes: ["trip/"] } });
  await link(page, "Exit rewind").click();
  await shows("keep.txt");
  await page.getByLabel("Show deleted").check();
  await button(page, "Restore trip/").click();
  await button(dialog, "Restore").click();
  await completed(page, "3 of 3 done");
  await button(page, "Restore trip/").waitFor({ state: "detached" });
  assert.equal(await get(page, "history", "trip/day/c.txt"), "first trip/day/c.txt");

  const before = await count(page, "history", "trip/", true);
  await act(page, "Delete", "trip/");
  await dialog.getByLabel("Permanently delete all versions").check();
  await dialog.getByText(`Versions: ${before.versions} (`).waitFor();
  await dialog.getByLabel("To confirm").fill("delete");
  await button(dialog, "Delete").click();
  await dialog.getByText("The text does not match.").waitFor();
  await look(page, "delete");
  await confirmDelete(dialog);
  await shows("keep.txt");
  assert.equal((await count(page, "history", "trip/", true)).versions, 0);

  // Undo on the Jobs page leaves alone both an earlier delete and a later upload.
  for (const name of ["earlier", "later", "restored"]) await put(page, "history", `undo/${name}`, "old");
  await call(page, "POST", "/api/v1/buckets/history/delete", { objects: [{ key: "undo/earlier" }] });
  await go(page, "/buckets/history");
  await act(page, "Delete", "undo/");
  await button(dialog, "Delete").click();
  await completed(page, /^Delete.*2 of 2 done/);
  await put(page, "history", "undo/later", "new");
  await link(page, "View all").click();
  await closeTray(page, "Jobs");
  await page.getByRole("button", { name: /^Undo job/ }).first().click();
  await button(dialog, "Restore").click();
  await completed(page, /^Restore.*1 of 2 done, 1 unchanged/);
  assert.equal(await get(page, "history", "undo/later"), "new");
  assert.equal(await get(page, "history", "undo/restored"), "old");
  assert.equal((await count(page, "history", "undo/")).objects, 2);

  // Another client suspends versioning just as a reversible delete is confirmed.
  expect(page, /status of 409 .*\/jobs$/);
  await page.route("**/buckets/history/jobs", async (route) => {
    await call(page, "PUT", "/api/v1/buckets/history/versioning", { enabled: false });
    await route.continue();
  }, { times: 1 });
  await go(page, "/buckets/history");
  await act(page, "Delete", "keep.txt");
  await dialog.getByText("only adds delete markers").waitFor();
  await button(dialog, "Delete").click();
  await dialog.getByRole("alert").getByText(/versioning/i).first().waitFor();
  await dialog.getByLabel("To confirm").waitFor();
  assert.equal(await get(page, "history", "keep.txt"), "first keep.txt");
});

/** Runs in the page: presses Cancel in the tray as soon as the running job has made progress. */
function cancelAfterProgress() {
  new MutationObserver(async (_, observer) => {
    if (!document.querySelector(".tray progress")) return;
    observer.disconnect();
    const cancel = document.querySelector(".tray li button");
    for (;;) {
      const response = await fetch("/api/v1/jobs?status=running", { headers: { "x-coffer-console": "1" } });
      const { jobs: [job] } = await response.json();
      if (!job) return;
      if (job.done > 0) return cancel.click();
    }
  }).observe(document.body, { childList: true, subtree: true });
}

/**
 * Deletes a folder of 10,240 objects, and returns the job after canceling it midway. Nothing can
 * hold a job back, so one that ends before the request arrives is tried again.
 */
async function cancelMidway(page) {
  for (let attempt = 1; attempt <= 3; attempt += 1) {
    await fill(page, "photos", "bulk/", 40);
    await page.goto(`${CONSOLE}/buckets/photos`);
    const dialog = await act(page, "Delete", "bulk/");
    await dialog.getByText("10,240 objects").waitFor();
    await page.evaluate(cancelAfterProgress);
    await confirmDelete(dialog);
    await page.getByRole("region", { name: "Jobs" }).getByText(/^(Canceled|Succeeded)$/).waitFor();
    const { jobs: [job] } = await call(page, "GET", "/api/v1/jobs?kind=delete");
    console.log(`# attempt ${attempt}: ${job.status} after ${job.done} of ${job.total}`);
    if (job.done < job.total) return job;
  }
  assert.fail("Cancel did not stop any of three jobs");
}

walk("a job is canceled and repeated, and its failures are downloaded", async (open) => {
  const page = await openAs(open, ANNA);
  const dialog = page.getByRole("dialog");
  const canceled = await cancelMidway(page);
  assert.deepEqual([canceled.status, canceled.total], ["canceled", 10_240]);
  assert.ok(canceled.done > 0, "the job had made progress");
  const left = canceled.total - canceled.done;
  assert.equal((await count(page, "photos", "bulk/")).objects, left);

  // The destination key would be longer than 1,024 bytes.
  const destination = { bucket: "backups", prefix: "p".repeat(1_020) };
  const failed = await runJob(page, "photos", { kind: "copy", selection: { prefixes: ["2026/"] }, destination });
  await link(page, "View all").click();
  await closeTray(page, "Jobs");
  await page.getByLabel("Status").selectOption("Failed");
  const [file] = await Promise.all([
    page.waitForEvent("download"), button(page, `Download failures of job ${failed.id}`).click(),
  ]);
  const { failures } = JSON.parse(await readFile(await file.path(), "utf8"));
  assert.deepEqual(failures.map(({ key }) => key), ["2026/bridge.jpg"]);
  await page.locator(".jobs").getByText(/2026\/bridge\.jpg The destination key must have/).waitFor();

  await page.getByLabel("Status").selectOption("All");
  await page.getByLabel("Type").selectOption("Delete");
  await button(page, `Repeat job ${canceled.id}`).click();
  await dialog.getByText("Deleting cannot be undone.").waitFor();
  await dialog.getByText(new RegExp(`^${left.toLocaleString("en-US")} objects?,`)).waitFor();
  await confirmDelete(dialog, "Repeat");
  await completed(page, `${left.toLocaleString("en-US")} done`);
  assert.equal((await count(page, "photos", "bulk/")).objects, 0);
  await look(page, "jobs");
});
