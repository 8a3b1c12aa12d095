// The object panel: details and metadata, previews, and versions.

import assert from "node:assert/strict";

import {
  ANNA, CONSOLE, becomes, call, expect, go, look, openAs, until, walk,
} from "./browser.mjs";

/** A picture of one white dot. */
const DOT = "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAAAAAA6fptVAAAACklEQVR4nGP4DwABAQEAsTj2FAAAAABJRU5ErkJggg==";
/** One red page. */
const PDF = `%PDF-1.4
1 0 obj<</Type/Catalog/Pages 2 0 R>>endobj
2 0 obj<</Type/Pages/Kids[3 0 R]/Count 1>>endobj
3 0 obj<</Type/Page/Parent 2 0 R/MediaBox[0 0 600 800]/Contents 4 0 R>>endobj
4 0 obj<</Length 25>>stream
1 0 0 rg 0 0 600 800 re f
endstream endobj
trailer<</Root 1 0 R>>
%%EOF`;

/** A WAV file of silence. A video element plays it too, and it needs no encoder. */
function silence(seconds) {
  const rate = 8_000;
  const head = Buffer.alloc(44);
  head.write("RIFF", 0);
  head.writeUInt32LE(36 + seconds * rate, 4);
  head.write("WAVEfmt ", 8);
  head.writeUInt32LE(16, 16);
  head.writeUInt16LE(1, 20);
  head.writeUInt16LE(1, 22);
  head.writeUInt32LE(rate, 24);
  head.writeUInt32LE(rate, 28);
  head.writeUInt16LE(1, 32);
  head.writeUInt16LE(8, 34);
  head.write("data", 36);
  head.writeUInt32LE(seconds * rate, 40);
  return Buffer.concat([head, Buffer.alloc(seconds * rate, 128)]);
}

/** Reads, writes and opens the objects of one bucket. */
function objectsOf(page, bucket) {
  const url = (key) => `${CONSOLE}/s3/${bucket}/${encodeURIComponent(key)}`;
  const path = (key, more) => `/buckets/${bucket}?${new URLSearchParams({ key, ...more })}`;
  return {
    path,
    show: (key, more) => go(page, path(key, more)),
    get: async (key) => (await (await page.request.get(url(key))).body()).toString(),
    put: async (key, data, type = "text/plain", more = {}) => {
      const headers = { "x-coffer-console": "1", "content-type": type, ...more };
      const response = await page.request.put(url(key), { data: Buffer.from(data), headers });
      assert.equal(response.status(), 200, key);
    },
  };
}

const panelOf = (page) => page.getByRole("complementary").and(page.locator(".object-panel"));
const button = (within, name) => within.getByRole("button", { name, exact: true });

walk("details, metadata and text edits", async (open) => {
  const page = await openAs(open, ANNA, undefined, { permissions: ["clipboard-read", "clipboard-write"] });
  const [logs, panel, dialog] = [objectsOf(page, "logs"), panelOf(page), page.getByRole("dialog")];
  const key = "notes/to do.txt";
  await logs.put(key, "\ufeffa\r\nb\r\n", "text/plain", { "x-amz-website-redirect-location": "/next" });
  await page.goto(CONSOLE + logs.path(key));
  const { etag } = await call(page, "GET", `/api/v1/buckets/logs/object?key=${key}`);
  await panel.getByText(etag).waitFor();
  await panel.getByText(/^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d/).waitFor();
  await panel.getByText(/^http:.*\/logs\/notes\/to%20do\.txt$/).waitFor();
  await button(panel, "Copy S3 URI").click();
  await becomes(() => page.evaluate(() => navigator.clipboard.readText()), `s3://logs/${key}`);

  await button(panel, "Edit metadata").click();
  await dialog.getByRole("textbox", { name: "Cache-Control" }).fill("max-age=60");
  await button(dialog, "Add metadata").click();
  await dialog.getByRole("textbox", { name: "Key 1" }).fill("City");
  await dialog.getByRole("textbox", { name: "Value 1" }).fill("<b>Zürich €</b>");
  await button(dialog, "Save").click();
  await panel.getByRole("region", { name: "Metadata" }).getByText("<b>Zürich €</b>").waitFor();
  await look(page, "details");

  // An edit survives a search. It keeps the byte order mark, the line endings and the metadata,
  // even if that has changed meanwhile.
  const content = panel.getByRole("textbox", { name: "Content" });
  await button(panel, "Edit text").click();
  await content.fill("a\nb\nc");
  await page.getByRole("searchbox").fill("02");
  await page.waitForURL(/q=02/);
  await button(panel, "Edit metadata").click();
  await dialog.getByRole("textbox", { name: "Cache-Control" }).fill("max-age=90");
  await button(dialog, "Save").click();
  await dialog.waitFor({ state: "detached" });
  await button(panel, "Save").click();
  await panel.locator("pre", { hasText: "c" }).waitFor();
  assert.equal(await logs.get(key), "\ufeffa\r\nb\r\nc");
  const { headers, metadata, redirectLocation } = await call(page, "GET", `/api/v1/buckets/logs/object?key=${key}`);
  assert.deepEqual([headers["cache-control"], metadata], ["max-age=90", { city: "<b>Zürich €</b>" }]);
  assert.equal(redirectLocation, "/next");

  expect(page, /status of 412 /);
  await button(panel, "Edit text").click();
  await logs.put(key, "from another client");
  await content.fill("lost");
  await button(panel, "Save").click();
  await panel.getByText("was changed by someone else").waitFor();
  await button(panel, "Cancel").click();
  await panel.getByText("from another client").waitFor();

  await call(page, "POST", "/api/v1/buckets/logs/shares", { kind: "file", key });
  await panel.getByRole("link", { name: "Access" }).click();
  await panel.getByRole("region", { name: "Who can read" }).getByText(ANNA.name).waitFor();
  await panel.getByRole("link", { name: "Events" }).click();
  await panel.getByRole("listitem").filter({ hasText: "CreateShare" }).getByText(ANNA.name).waitFor();

  for (const name of ["Share", "Rename", "Delete"]) {
    await button(panel, name).click();
    await button(dialog, "Cancel").click();
  }
  for (const odd of ["a/../b", "100%25 sure", "a+b&c=d?#é;", "\u202egnp.exe", " ", "tab\there"]) {
    await logs.put(odd, `in ${odd}`);
    await logs.show(odd);
    await becomes(() => panel.locator("pre.preview").textContent(), `in ${odd}`);
  }
  await panel.getByText("s3://logs/tab<U+0009>here").waitFor();
  await button(panel, "Copy Key").click();
  await becomes(() => page.evaluate(() => navigator.clipboard.readText()), "tab\there");
});

walk("previews show objects without running them", async (open) => {
  const page = await openAs(open, ANNA, "/buckets/photos");
  const [photos, panel] = [objectsOf(page, "photos"), panelOf(page)];
  const alerts = [];
  page.on("dialog", (alert) => alerts.push(alert.message()) && alert.dismiss());
  const show = async (key, data, type) => {
    await photos.put(key, data, type);
    await photos.show(key, { preview: "yes" });
    await panel.getByRole("heading", { name: key }).waitFor();
  };

  const script = "<script>alert(1)</script>";
  await show("a.svg", `<svg xmlns="http://www.w3.org/2000/svg">${script}</svg>`, "image/svg+xml");
  await panel.locator("pre", { hasText: script }).waitFor();
  await show("a.html", script, "text/html");
  await panel.locator("pre", { hasText: script }).waitFor();
  await show("a.md", `## Notes\n\n${script}<img src=x onerror=alert(1)>`, "text/markdown");
  await panel.getByRole("heading", { name: "Notes" }).waitFor();

  const rows = Array.from({ length: 600 }, (_, row) => `Zürich ${row};1,5\r\n`).join("");
  await show("long.csv", Buffer.from(`\ufeffcity;price\r\n${rows}`, "utf16le"), "text/csv");
  await panel.getByText("Showing the first 500 of 600 rows.").waitFor();
  assert.deepEqual(await panel.locator("tbody tr").first().locator("td").allTextContents(), ["Zürich 0", "1,5"]);
  await show("a.jsonl", `{"id": 9007199254740993, "note": "${script}"}\n{"id": 2}\n`, "binary/octet-stream");
  await panel.getByRole("cell", { name: "9007199254740993" }).waitFor();
  const share = await panel.evaluate((panel) => panel.offsetWidth / panel.parentElement.offsetWidth);
  assert.ok(share > 0.99, `the preview has ${share} of the width`);
  await look(page, "table");
  await show("large.log", `${"x".repeat(999)}\n`.padStart(100_000, " ").repeat(11));
  await panel.getByText("Only the first 1 MiB was read.").waitFor();

  const selection = { keys: ["a.svg", "a.md"] };
  const { url } = await call(page, "POST", "/api/v1/buckets/photos/downloads", { selection });
  await show("both.zip", await (await page.request.get(CONSOLE + url)).body(), "application/zip");
  await panel.getByRole("cell", { name: "a.svg" }).waitFor();

  await show("dot.png", Buffer.from(DOT, "base64"), "image/png");
  await becomes(() => panel.locator("img").evaluate((image) => image.naturalWidth), 1);
  await show("second.wav", silence(1), "audio/wav");
  await becomes(() => panel.locator("audio").evaluate((audio) => audio.duration), 1);
  await show("clip", silence(3_000), "video/x-wav");
  await becomes(() => panel.locator("video").evaluate((video) => video.duration), 3_000);
  const seek = page.waitForResponse((response) => /^bytes [1-9]/.test(response.headers()["content-range"]));
  await panel.locator("video").evaluate((video) => { video.currentTime = 2_900; });
  assert.equal((await seek).status(), 206);

  // The viewer is a plugin, so only its pixels show that it has rendered the page.
  await show("red.pdf", PDF, "binary/octet-stream");
  const centerOf = async (png) => {
    const image = await createImageBitmap(new Blob([Uint8Array.from(atob(png), (c) => c.charCodeAt(0))]));
    const canvas = new OffscreenCanvas(1, 1).getContext("2d");
    canvas.drawImage(image, -image.width * 0.6, -image.height / 2);
    return [...canvas.getImageData(0, 0, 1, 1).data].join();
  };
  const isRendered = async () => {
    const png = (await panel.locator("iframe").screenshot()).toString("base64");
    return (await page.evaluate(centerOf, png)) === "255,0,0,255";
  };
  await until("the red page", isRendered);
  // The second time, the browser revalidates its cached copy.
  await photos.show("dot.png", { preview: "yes" });
  await panel.locator("img").waitFor();
  await photos.show("red.pdf", { preview: "yes" });
  await until("the red page again", isRendered);
  assert.deepEqual(alerts, []);
});

walk("versions are compared, restored and deleted", async (open) => {
  const page = await openAs(open, ANNA);
  const [backups, panel, dialog] = [objectsOf(page, "backups"), panelOf(page), page.getByRole("dialog")];
  await call(page, "PUT", "/api/v1/buckets/backups/versioning", { enabled: true });
  for (const line of ["first", "second", "third"]) await backups.put("plan.txt", `same\n${line}\n`);
  await page.goto(CONSOLE + backups.path("plan.txt", { section: "versions" }));
  const versions = panel.getByRole("region", { name: "Versions" }).getByRole("listitem");
  await panel.getByText("3 versions, 34 B in total").waitFor();

  const download = page.waitForEvent("download");
  await versions.nth(1).getByRole("link", { name: "Download" }).click();
  const chunks = await (await (await download).createReadStream()).toArray();
  assert.equal(Buffer.concat(chunks).toString(), "same\nsecond\n");

  await versions.last().getByRole("link", { name: "Compare" }).click();
  await panel.getByText(/^Changes from /).waitFor();
  const preview = panel.getByRole("region", { name: "Preview" });
  assert.match(await preview.textContent(), /same.*first.*third/s);
  await panel.getByRole("link", { name: "Back to the object list" }).click();

  expect(page, /status of 412 /);
  await button(versions.last(), "Restore").click();
  await panel.locator("pre", { hasText: "first" }).waitFor();
  await becomes(() => versions.count(), 4);
  assert.equal(await backups.get("plan.txt"), "same\nfirst\n");

  await versions.nth(1).getByRole("checkbox").check();
  await versions.nth(2).getByRole("checkbox").check();
  await button(panel, "Delete selected versions (2)").click();
  await dialog.getByRole("textbox", { name: "Type delete to confirm" }).fill("delete");
  await button(dialog, "Delete permanently").click();
  await panel.getByText("2 versions, 22 B in total").waitFor();

  // A deleted object opens on its versions, and deleting the marker brings it back.
  expect(page, /status of 404 .*\/object\?key=plan.txt/);
  await call(page, "POST", "/api/v1/buckets/backups/delete", { objects: [{ key: "plan.txt" }] });
  await page.goto(CONSOLE + backups.path("plan.txt"));
  await panel.getByText("A delete marker holds no data").waitFor();
  await look(page, "versions");
  await button(versions.first(), "Delete").click();
  await button(dialog, "Delete permanently").click();
  await panel.locator("pre", { hasText: "first" }).waitFor();
});
