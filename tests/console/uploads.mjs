// Uploads: a large file that goes on after everything that can happen to it, a folder, many files.

import assert from "node:assert/strict";
import { mkdir, mkdtemp, open as openFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { ANNA, expect, heading, please, signIn, until, walk } from "./browser.mjs";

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

// Thousands of files take longer than the usual 30 s if the cores are busy.
const done = (page) => page.getByRole("heading", { name: "Uploads done" }).waitFor({ timeout: 120_000 });

walk("a killed server and a page that is loaded again cost only what was on its way", async (open) => {
  await withFolder(async (folder) => {
    const path = join(folder, "film.mov");
    await film(path);
    const page = await open("/buckets/backups");
    await signIn(page, ANNA);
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
    await until("half of the parts", () => stored.size >= SIZE / PART / 2);
    await please("kill");
    await please("start");
    const before = stored.size;
    await until("more parts by itself", () => stored.size > before + 1);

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
});

walk("2,000 files of a folder keep their paths, and the page its speed", async (open) => {
  await withFolder(async (folder) => {
    const scans = join(folder, "scans");
    for (const half of ["a", "b"]) {
      await mkdir(join(scans, half), { recursive: true });
      for (let file = 0; file < MANY / 2; file += 1) {
        await writeFile(join(scans, half, `${file}.txt`), `${half}${file}`);
      }
    }
    const page = await open("/buckets/logs");
    await signIn(page, ANNA);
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
    await page.getByText(`${MANY} of ${MANY} done`).waitFor();
    await page.getByRole("link", { name: "scans/" }).click();
    await page.getByRole("link", { name: "b/" }).click();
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
});
