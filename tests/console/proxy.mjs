// The console under a name that is not localhost, over plain HTTP: behind nginx with its defaults,
// and without it. Such a page has no clipboard of the browser and gets no Brotli.

import assert from "node:assert/strict";

import { ANNA, TENANT, expect, heading, look, signIn, walk } from "./browser.mjs";

const { PROXY, NAMED } = process.env;

for (const [what, url] of [["behind nginx", PROXY], ["without a proxy", NAMED]]) {
  walk(`signing in and copying work ${what}`, async (open) => {
    const encodings = new Set();
    const page = await open();
    page.on("response", (answer) => {
      if (new URL(answer.url()).pathname.startsWith("/assets/")) {
        encodings.add(answer.headers()["content-encoding"]);
      }
    });
    await page.goto(url);
    assert.equal(await page.evaluate(() => isSecureContext), false);
    await signIn(page, TENANT);
    await page.getByRole("link", { name: "Connect", exact: true }).click();
    await heading(page, `Signed in as ${TENANT.name}`);
    assert.deepEqual([...encodings], ["gzip"]);

    const region = page.getByRole("region", { name: "Shell commands" });
    const shown = await region.locator("pre, code").first().innerText();
    await region.getByRole("button", { name: "Copy", exact: true }).click();
    await page.evaluate(() => {
      const field = document.createElement("textarea");
      field.id = "pasted";
      document.body.append(field);
      field.focus();
    });
    await page.keyboard.press("Control+V");
    assert.equal((await page.locator("#pasted").inputValue()).trim(), shown.trim());

    await page.reload();
    await heading(page, `Signed in as ${TENANT.name}`);
  });
}

// nginx refuses bodies of more than 1 MiB.
walk("a file larger than the proxy lets through arrives in small parts", async (open) => {
  const page = await open();
  expect(page, /status of (404|413) /);
  await page.goto(new URL("/buckets/backups", PROXY).href);
  await signIn(page, ANNA);
  await page.getByRole("link", { name: "monday.tar" }).waitFor();
  const film = { name: "film.mov", mimeType: "video/quicktime", buffer: Buffer.alloc(3 << 20, "film") };
  await page.getByLabel("Upload", { exact: true }).setInputFiles(film);
  await page.getByRole("heading", { name: "Uploads finished" }).waitFor();
  await page.getByRole("link", { name: "film.mov" }).click();
  const details = page.getByRole("complementary", { name: "film.mov" });
  await details.getByText("3.0 MiB").waitFor();
});

walk("the proxy check names the size limit and what else nginx lacks", async (open) => {
  const page = await open(`${PROXY}/help`);
  expect(page, /status of 413 |ERR_CONNECTION_RESET/);
  await signIn(page, ANNA);
  await page.getByRole("button", { name: "Check my proxy" }).click();
  for (const name of [/accepts 1 MiB, but rejects 2 MiB.*client_max_body_size/, /Failed Host/, /trusted_proxies/]) {
    await page.getByRole("row", { name }).waitFor();
  }
  await look(page, "check");
});
