// Somebody who may use one folder of one bucket: the console shows that and nothing else, and
// everything that it offers works.

import assert from "node:assert/strict";

import { ANNA, becomes, call, expect, heading, look, signIn, until, walk } from "./browser.mjs";

const BERT = { name: "bert", password: "four blue lamps tonight" };

walk("somebody with one folder lands there, and works there", async (open) => {
  const admin = await open("/policies");
  await signIn(admin, ANNA);
  // The policy that the console proposes.
  await admin.getByRole("button", { name: "New policy" }).click();
  const dialog = admin.getByRole("dialog", { name: "New policy" });
  await dialog.getByRole("textbox", { name: "Name" }).fill("own-folder");
  await dialog.getByRole("button", { name: "Create" }).click();
  await heading(admin, "own-folder");
  await call(admin, "POST", "/api/v1/users", { ...BERT, policies: ["own-folder"] });

  const page = await open("/");
  // The bucket as a whole is refused once; then the folder opens.
  expect(page, /status of 403 .*\/api\/v1\/buckets\/photos(\/objects\?.*)?$/);
  await signIn(page, BERT);
  await heading(page, "photos");
  await page.getByText("There is nothing here yet").waitFor();
  assert.match(page.url(), /\/buckets\/photos\?prefix=bert%2F$/);
  const links = page.getByRole("complementary", { name: "Sections" }).getByRole("link");
  assert.deepEqual(await links.allInnerTexts(), ["Buckets", "Connect"]);
  await look(page, "empty");

  // A file in parts is first looked for: its uploads may not be listed, and the object is missing.
  expect(page, /status of 403 .*\/uploads\?.*$/);
  expect(page, /status of 404 .*\/s3\/photos\/bert%2Ffilm.mov$/);
  const file = { name: "notes.txt", mimeType: "text/plain", buffer: Buffer.from("first") };
  const film = { name: "film.mov", mimeType: "video/quicktime", buffer: Buffer.alloc(9 << 20, 7) };
  await page.getByLabel("Upload", { exact: true }).setInputFiles([file, film]);
  await page.getByRole("heading", { name: "Uploads done" }).waitFor();
  await page.getByRole("link", { name: "film.mov" }).waitFor();
  await page.getByRole("link", { name: "notes.txt" }).click();
  const details = page.getByRole("complementary", { name: "notes.txt" });
  await details.getByText("first").waitFor();
  await look(page, "object");
  await details.getByRole("button", { name: "Edit" }).click();
  await details.getByRole("textbox", { name: "Edit" }).fill("second");
  await details.getByRole("button", { name: "Save" }).click();
  await details.locator("pre", { hasText: "second" }).first().waitFor();

  // All that is offered beside that. The two without a text of their own choose files.
  const main = page.getByRole("main");
  // The preview is read again after saving, and has no button meanwhile.
  await becomes(
    async () => (await main.getByRole("button").allInnerTexts()).map((name) => name.trim()).sort(),
    ["", "", "Copy", "Delete", "Edit"],
  );
  await details.getByRole("button", { name: "Delete" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
  await page.getByRole("link", { name: "notes.txt" }).waitFor({ state: "detached" });
  await page.getByRole("checkbox", { name: "Select film.mov" }).check();
  await main.getByRole("button", { name: "Delete" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
  await page.getByText("There is nothing here yet").waitFor();

  await page.getByRole("link", { name: "Buckets" }).first().click();
  await heading(page, "Buckets");
  const buckets = page.getByRole("table").getByRole("link");
  await until("one bucket", async () => (await buckets.count()) === 1);
  assert.equal(await page.getByRole("button", { name: "New bucket" }).count(), 0);
  for (const path of ["/api/v1/users", "/api/v1/overview", "/s3/photos/harbour.jpg"]) {
    const headers = { "x-coffer-console": "1" };
    const answer = await page.request.get(new URL(path, page.url()).href, { headers });
    assert.equal(answer.status(), 403, path);
  }
});
