// Uploads that are canceled, lose a response or stay incomplete, and the trays that show them.

import assert from "node:assert/strict";

import { ANNA, CONSOLE, PHONE, call, expect, go, heading, openAs, until, walk } from "./browser.mjs";
import { button, card, get, put } from "./listing.mjs";

const HEADERS = { "x-coffer-console": "1" };

function upload(page, content, ...names) {
  const files = names.map((name) => ({ name, mimeType: "text/plain", buffer: Buffer.from(content) }));
  return page.getByLabel("Upload", { exact: true }).setInputFiles(files);
}

/** Never answers the matching PUT requests. Counts them, and those that the page aborts. */
async function stall(page, pattern) {
  const counts = { held: 0, aborted: 0 };
  await page.route(pattern, (route) => {
    if (route.request().method() !== "PUT") return route.fallback();
    counts.held += 1;
  });
  page.on("requestfailed", (request) => {
    if (request.method() === "PUT") counts.aborted += 1;
  });
  return counts;
}

walk("Cancel aborts the requests, keeps the original and frees the parts", async (open) => {
  const page = await openAs(open, ANNA, "/buckets/backups?prefix=cancel/");
  const tray = card(page, "Uploads");
  expect(page, /status of (404|412) |ERR_ABORTED/);
  await put(page, "backups", "cancel/a.txt", "original");
  await upload(page, "replacement", "a.txt");
  await button(tray, "Replace").waitFor();
  const requests = await stall(page, /\/s3\/backups\/cancel%2F(a\.txt|large)/);
  await button(tray, "Replace").click();
  await until("the request is sent", () => requests.held === 1);
  await button(tray, "Pause").click();
  await button(tray, "Cancel").click();
  await until("the request is aborted", () => requests.aborted === 1);
  await heading(page, "Uploads canceled");
  await tray.getByText("0 of 1 done, 1 canceled").waitFor();
  assert.equal(await get(page, "backups", "cancel/a.txt"), "original");

  // The pause does not hold the next upload.
  await upload(page, "x".repeat((8 << 20) + 1), "large");
  await until("a part is sent", () => requests.held > 1);
  await button(tray, "Cancel").click();
  await heading(page, "Uploads canceled");
  assert.deepEqual((await call(page, "GET", "/api/v1/buckets/backups/uploads")).uploads, []);
});

walk("a lost response is no conflict, a skipped file is not done, and the tray covers nothing", async (open) => {
  const page = await openAs(open, ANNA, "/buckets/backups?prefix=lost/");
  const tray = card(page, "Uploads");
  expect(page, /status of 412 |ERR_CONNECTION_RESET/);
  await page.route(/\/s3\/backups\/lost%2Fnew/, async (route) => {
    await put(page, "backups", "lost/new.txt", "content");
    await route.abort("connectionreset");
  }, { times: 1 });
  await upload(page, "content", "new.txt");
  await heading(page, "Uploads finished");
  await tray.getByText("1 of 1 done", { exact: true }).waitFor();

  await upload(page, "other content", "new.txt", "second.txt");
  await button(tray, "Skip").click();
  await tray.getByText("1 of 2 done, 1 skipped").waitFor();

  await page.getByLabel("Select second.txt", { exact: true }).check();
  for (const size of [page.viewportSize(), PHONE]) {
    await page.setViewportSize(size);
    await until("the selection bar is above the tray", async () => {
      const bar = await page.getByRole("group", { name: "Selection" }).boundingBox();
      return bar.y + bar.height <= (await tray.boundingBox()).y;
    });
  }
});

walk("incomplete uploads are listed, and aborted by those who may", async (open) => {
  const page = await openAs(open, ANNA);
  const object = `${CONSOLE}/s3/logs/stuck.bin`;
  const begun = await page.request.post(`${object}?uploads=`, { headers: HEADERS });
  const [, id] = (await begun.text()).match(/<UploadId>(.*?)</);
  const part = { headers: HEADERS, data: Buffer.alloc(2048) };
  assert.ok((await page.request.put(`${object}?partNumber=1&uploadId=${id}`, part)).ok());

  const lister = { name: "lister", password: "a password for listing" };
  const Statement = { Effect: "Allow", Action: "s3:ListBucketMultipartUploads", Resource: "*" };
  const text = JSON.stringify({ Version: "2012-10-17", Statement });
  await call(page, "POST", "/api/v1/policies", { name: "lister", text });
  await call(page, "POST", "/api/v1/users", { ...lister, policies: ["lister"] });
  const [seen] = (await call(await openAs(open, lister), "GET", "/api/v1/buckets/logs/uploads")).uploads;
  assert.deepEqual([seen.key, seen.bytes, seen.canAbort], ["stuck.bin", null, false]);

  await page.goto(`${CONSOLE}/buckets/logs?tab=settings`);
  const uploads = card(page, "Incomplete uploads");
  await uploads.getByRole("cell", { name: "2.0 KiB" }).waitFor();
  await button(uploads, "Abort the upload of stuck.bin").click();
  await button(page.getByRole("dialog"), "Abort").click();
  await uploads.getByText("No incomplete uploads.").waitFor();
});

walk("a link is shown as ended once its file is deleted", async (open) => {
  const page = await openAs(open, ANNA, "/buckets");
  const { url } = await call(page, "POST", "/api/v1/buckets/photos/shares", { kind: "file", key: "harbour.jpg" });
  await call(page, "POST", "/api/v1/buckets/photos/delete", { objects: [{ key: "harbour.jpg" }] });
  await put(page, "photos", "harbour.jpg", "another file");
  await go(page, "/shares");
  await page.getByRole("cell", { name: "File deleted or replaced", exact: true }).waitFor();
  assert.equal((await page.request.get(url)).status(), 410);
});

walk("a user of two folders aborts an upload there, and may share only in one", async (open) => {
  const admin = await openAs(open, ANNA);
  const user = { ...ANNA, name: "tenant" };
  const grant = (prefix, share) => ({ bucket: "logs", prefix, read: true, write: true, list: true, share });
  await call(admin, "POST", "/api/v1/users", { ...user, grants: [grant("open/", true), grant("closed/", false)] });
  for (const folder of ["open", "closed"]) {
    await put(admin, "logs", `${folder}/a.txt`, "x");
    assert.ok((await admin.request.post(`${CONSOLE}/s3/logs/${folder}/big?uploads=`, { headers: HEADERS })).ok());
  }
  const page = await openAs(open, user);
  expect(page, /status of 403 .*\/api\/v1\/buckets\/logs$/);
  await page.goto(`${CONSOLE}/buckets/logs?prefix=closed/`);
  const uploads = card(page, "Incomplete uploads");
  for (const [folder, disabled] of [["closed", true], ["open", false]]) {
    await go(page, `/buckets/logs?prefix=${folder}/`);
    await button(uploads, `Abort the upload of ${folder}/big`).click();
    await button(page.getByRole("dialog"), "Abort").click();
    await uploads.waitFor({ state: "detached" });
    await page.getByLabel("Select a.txt", { exact: true }).check();
    await page.getByRole("button", { name: "Share", exact: true, disabled }).waitFor();
  }
});

walk("Skip after a conflict at the completion frees the parts", async (open) => {
  const page = await openAs(open, ANNA, "/buckets/backups?prefix=race/");
  expect(page, /status of (404|412) /);
  await page.route(/race%2Flarge\?uploadId=/, async (route) => {
    await put(page, "backups", "race/large", "first");
    await route.continue();
  }, { times: 1 });
  await upload(page, "x".repeat((8 << 20) + 1), "large");
  await button(card(page, "Uploads"), "Skip").click();
  assert.deepEqual((await call(page, "GET", "/api/v1/buckets/backups/uploads?prefix=race/")).uploads, []);
});
