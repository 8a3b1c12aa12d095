// Uploads: a large file that goes on after everything that can happen to it, a folder, many files.

import assert from "node:assert/strict";
import { mkdir, mkdtemp, open as openFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { ANNA, becomes, call, expect, go, heading, openAs, please, until, walk } from "./browser.mjs";
import { button, closeTray, get, names } from "./listing.mjs";

const MIB = 1 << 20;
const SIZE = 200 * MIB;
const PART = 8 * MIB;
const MANY = 2_000;
/** The CRC-64/NVME of `film`, as awscrt computes it. */
const FILM_SUM = "cQQ0orxQecA=";

/** Runs something with a folder that is removed afterwards. */
async function withFolder(work) {
  const folder = await mkdtemp(join(tmpdir(), "coffer-uploads-"));
  try {
    await work(folder);
  } finally {
    await rm(folder, { recursive: true });
  }
}

/** A file in which no two parts are the same. */
async function film(path) {
  const file = await openFile(path, "w");
  for (let at = 0; at < SIZE; at += MIB) {
    await file.write(Buffer.alloc(MIB, `${at} `), 0, MIB, at);
  }
  await file.close();
}

/** Drops files and folders from the disk on the page, as a file manager does. */
async function drop(page, ...files) {
  const tools = await page.context().newCDPSession(page);
  const data = { items: [], files, dragOperationsMask: 1 };
  for (const type of ["dragEnter", "dragOver", "drop"]) {
    await tools.send("Input.dispatchDragEvent", { type, x: 600, y: 400, data });
  }
}

/** Runs in the page: delays reading dropped folders until `release()`, and fails that of `locked`. */
function holdFolders() {
  const released = new Promise((resolve) => { globalThis.release = resolve; });
  addEventListener("drop", ({ dataTransfer }) => {
    const folder = Object.getPrototypeOf(dataTransfer.items[0].webkitGetAsEntry());
    const { createReader } = folder;
    folder.createReader = function () {
      const reader = createReader.call(this);
      const read = (done, fail) => (this.name === "locked" ? fail(new Error()) : reader.readEntries(done, fail));
      return { readEntries: (done, fail) => released.then(() => read(done, fail)) };
    };
  }, { capture: true, once: true });
}

// These uploads take longer than the usual 30 s if the cores are busy.
const UPLOAD_TIMEOUT = 300_000;
const done = (page) => page.getByRole("heading", { name: "Uploads finished" }).waitFor({ timeout: UPLOAD_TIMEOUT });

walk("a killed server and a page that is loaded again cost only what was on its way", async (open) => {
  await withFolder(async (folder) => {
    const path = join(folder, "film.mov");
    await film(path);
    const page = await openAs(open, ANNA, "/buckets/backups");
    await page.getByRole("link", { name: "monday.tar" }).waitFor();
    expect(page, /ERR_(CONNECTION_\w+|EMPTY_RESPONSE|SOCKET_NOT_CONNECTED)|ERR_FAILED/);
    expect(page, /status of (404|503) /);

    const stored = new Set();
    let again = 0;
    const count = (answer) => {
      const part = new URL(answer.url()).searchParams.get("partNumber");
      if (part === null || answer.status() !== 200) return;
      if (stored.has(part)) again += 1;
      stored.add(part);
    };
    page.on("response", count);
    const upload = page.getByLabel("Upload", { exact: true });
    await upload.setInputFiles(path);
    await until("half of the parts", () => stored.size >= SIZE / PART / 2, UPLOAD_TIMEOUT);
    await please("kill");
    await please("start");
    const before = stored.size;
    await until("more parts by itself", () => stored.size > before + 1, UPLOAD_TIMEOUT);

    page.on("dialog", (dialog) => dialog.accept());
    await page.reload();
    await page.getByRole("link", { name: "monday.tar" }).waitFor();
    await upload.setInputFiles(path);
    await done(page);
    // Four parts are on their way at once. An answer that is lost may leave its part stored.
    assert.ok(stored.size >= SIZE / PART - 8, `only ${stored.size} parts were sent`);
    assert.ok(again <= 8, `${again} parts were sent again`);
    console.log(`# ${stored.size} parts were sent, ${again} of them again`);

    await page.getByRole("link", { name: "film.mov" }).click();
    const details = page.getByRole("complementary", { name: "film.mov" });
    await details.getByText("200.0 MiB").waitFor();
    await details.getByText(FILM_SUM).waitFor();
  });
}, { timeout: 2 * UPLOAD_TIMEOUT });

walk("2,000 files of a folder keep their paths, and the page its speed", async (open) => {
  await withFolder(async (folder) => {
    const scans = join(folder, "scans");
    for (const half of ["a", "b"]) {
      await mkdir(join(scans, half), { recursive: true });
      for (let file = 0; file < MANY / 2; file += 1) {
        await writeFile(join(scans, half, `${file}.txt`), `${half}${file}`);
      }
    }
    const page = await openAs(open, ANNA, "/buckets/logs");
    await heading(page, "logs");
    await page.getByRole("link", { name: "2026-12-01.txt" }).waitFor();
    // The browser needs a while itself, until it says that files were chosen.
    await page.evaluate(() => document.addEventListener("change", () => {
      globalThis.worst = 0;
      let last = performance.now();
      const frame = (now) => {
        globalThis.worst = Math.max(globalThis.worst, now - last);
        last = now;
        requestAnimationFrame(frame);
      };
      requestAnimationFrame(frame);
    }, true));
    await page.getByLabel("Upload folder").setInputFiles(scans);
    const begun = performance.now();
    await done(page);
    const seconds = (performance.now() - begun) / 1000;
    const worst = await page.evaluate(() => globalThis.worst);
    console.log(`# ${(MANY / seconds).toFixed(0)} files a second, worst frame ${worst.toFixed(0)} ms`);
    await page.getByText("2,000 of 2,000 done").waitFor();
    const stored = await call(page, "GET", "/api/v1/buckets/logs/object?key=scans/a/0.txt");
    assert.deepEqual(stored.headers, { "content-type": "text/plain" });
    await page.getByRole("link", { name: "scans/", exact: true }).click();
    await page.getByRole("link", { name: "b/", exact: true }).click();
    await page.getByRole("link", { name: "Next page" }).click();
    await page.getByRole("link", { name: "First page" }).waitFor();
    assert.ok((await page.getByRole("row").count()) <= 201);
    await page.getByRole("row").nth(200).waitFor();
    await page.evaluate(async () => {
      await new Promise(requestAnimationFrame);
      globalThis.worst = 0;
      for (let step = 0; step < 60; step += 1) {
        scrollBy(0, 100);
        await new Promise(requestAnimationFrame);
      }
    });
    console.log(`# scrolling: worst frame ${await page.evaluate(() => globalThis.worst.toFixed(0))} ms`);
  });
}, { timeout: 2 * UPLOAD_TIMEOUT });

walk("dropped and pasted files go to the folder that was open", async (open) => {
  await withFolder(async (folder) => {
    const [album, single] = [join(folder, "album"), join(folder, "single.txt")];
    for (const name of ["day", "locked"]) await mkdir(join(album, name), { recursive: true });
    await writeFile(join(album, "day/nested.txt"), "nested");
    await writeFile(single, "single");
    const page = await openAs(open, ANNA, "/buckets/backups?prefix=dropped/");
    await page.getByText("No objects", { exact: true }).waitFor();
    await drop(page, album, single);
    await becomes(async () => (await names(page)).sort(), ["album/", "single.txt"]);
    assert.equal(await get(page, "backups", "dropped/album/day/nested.txt"), "nested");

    await page.evaluate(() => {
      const clipboardData = new DataTransfer();
      clipboardData.items.add(new File(["pasted"], "pasted.txt"));
      dispatchEvent(new ClipboardEvent("paste", { clipboardData }));
    });
    await becomes(async () => (await names(page)).sort(), ["album/", "pasted.txt", "single.txt"]);
    await closeTray(page, "Uploads");

    // The user leaves the page while a folder is being read, and a part of it cannot be read.
    await go(page, "/buckets/backups?prefix=slow/");
    await page.getByText("No objects", { exact: true }).waitFor();
    await page.evaluate(holdFolders);
    await drop(page, album);
    await go(page, "/jobs");
    await heading(page, "Jobs");
    await page.evaluate(() => globalThis.release());
    await heading(page, "Uploads ended with errors");
    await page.getByText("slow/album/locked: The browser cannot read").waitFor();
    assert.equal(await get(page, "backups", "slow/album/day/nested.txt"), "nested");
  });
});

walk("conflicts are asked about once, requests can be limited, and failures retried", async (open) => {
  const page = await openAs(open, ANNA, "/buckets/backups?prefix=notes/");
  expect(page, /status of (400|412) /);
  const upload = (text, ...files) => page.getByLabel("Upload", { exact: true }).setInputFiles(
    files.map((name) => ({ name, mimeType: "text/plain", buffer: Buffer.from(text) })),
  );
  await page.route("**/s3/backups/notes%2Fb.txt*", (route) => route.fulfill({ status: 400 }), { times: 1 });
  await upload("first", "a.txt", "b.txt");
  await button(page, "Retry failed uploads").click();
  await becomes(() => names(page), ["a.txt", "b.txt"]);

  await upload("second", "a.txt", "b.txt", "c.txt");
  await page.getByText(/^Already in the bucket: \S+ and 1 more\./).waitFor();
  await page.getByRole("slider", { name: "Parallel requests" }).fill("1");
  let [inFlight, most] = [0, 0];
  await page.route("**/s3/backups/**", async (route) => {
    inFlight += 1;
    most = Math.max(most, inFlight);
    const response = await route.fetch();
    inFlight -= 1;
    await route.fulfill({ response });
  });
  await button(page, "Keep both").click();
  await becomes(() => names(page), ["a (2).txt", "a.txt", "b (2).txt", "b.txt", "c.txt"]);
  assert.equal(most, 1);
  assert.equal(await get(page, "backups", "notes/a.txt"), "first");
  assert.equal(await get(page, "backups", "notes/a (2).txt"), "second");
});
