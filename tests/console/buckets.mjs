// Buckets and objects: making, finding, looking at, changing and deleting them.

import assert from "node:assert/strict";

import { ANNA, becomes, call, expect, heading, look, signIn, until, walk } from "./browser.mjs";

/** Signs in, and goes to a page. */
async function at(open, path) {
  const page = await open(path);
  await signIn(page, ANNA);
  return page;
}

const text = (name, text, mimeType = "text/plain") => ({ name, mimeType, buffer: Buffer.from(text) });

/** A picture of one white dot. */
const DOT = "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAAAAAA6fptVAAAACklEQVR4nGP4DwABAQEAsTj2FAAAAABJRU5ErkJggg==";

/** Seconds of silence as a WAV file. */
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

/** Chooses files with the button for them. */
async function upload(page, ...files) {
  await page.getByLabel("Upload", { exact: true }).setInputFiles(files);
}

walk("a bucket is made, filled, emptied and deleted", async (open) => {
  const page = await at(open, "/buckets");
  await heading(page, "Buckets");
  await page.getByRole("button", { name: "New bucket" }).click();
  const dialog = page.getByRole("dialog");
  const name = dialog.getByRole("textbox", { name: "Name" });
  await name.fill("A_b");
  await dialog.locator(".wrong").waitFor();
  await look(page, "new");
  await name.fill("notes");
  await dialog.getByRole("checkbox", { name: "Keep versions" }).check();
  await dialog.getByRole("button", { name: "Create" }).click();
  await heading(page, "notes");
  await page.getByText("There is nothing here yet").waitFor();
  await look(page, "empty");

  await upload(page, text("today.txt", "first"), text("page.html", "<script>alert(1)</script>", "text/html"));
  await page.getByRole("heading", { name: "Uploads done" }).waitFor();
  await page.getByRole("link", { name: "today.txt" }).click();
  const details = page.getByRole("complementary", { name: "today.txt" });
  await details.getByText("first").waitFor();
  await look(page, "object");

  await details.getByRole("button", { name: "Edit" }).click();
  const put = (key, data, type = "text/plain") => page.request.put(
    new URL(`/s3/notes/${encodeURIComponent(key)}`, page.url()).href,
    { data, headers: { "x-coffer-console": "1", "content-type": type } },
  );
  await put("today.txt", "by somebody else");
  await details.getByRole("textbox", { name: "Edit" }).fill("lost");
  expect(page, /status of 412 /);
  await details.getByRole("button", { name: "Save" }).click();
  await details.getByText("Somebody else has changed it").waitFor();
  await details.getByRole("button", { name: "Cancel" }).click();
  await details.getByText("by somebody else").first().waitFor();
  await details.getByRole("button", { name: "Edit" }).click();
  await details.getByRole("textbox", { name: "Edit" }).fill("second");
  await details.getByRole("button", { name: "Save" }).click();
  await details.locator("pre", { hasText: "second" }).first().waitFor();
  const versions = details.getByRole("region", { name: "Versions" });
  await becomes(() => versions.getByRole("listitem").count(), 3);
  await versions.getByRole("button", { name: "Restore" }).last().click();
  await details.locator("pre", { hasText: "first" }).first().waitFor();
  await becomes(() => versions.getByRole("listitem").count(), 4);

  // Pictures and sounds of a bucket can be part of a page, although they are sent as attachments.
  await put("dot.png", Buffer.from(DOT, "base64"), "image/png");
  await put("second.wav", silence(1), "audio/wav");
  await page.getByRole("link", { name: "dot.png" }).click();
  const width = () => page.locator("img.preview").evaluate((image) => image.naturalWidth);
  await until("the picture", async () => (await width()) === 1);
  await page.getByRole("link", { name: "second.wav" }).click();
  const length = () => page.locator("audio").evaluate((audio) => audio.duration);
  await until("the sound", async () => (await length()) === 1);

  // Any key can be listed, opened and read.
  for (const key of ["a/../b", "100%25 sure", "a+b&c=d?#é;", "\u202egnp.exe", " ", "tab\there"]) {
    assert.equal((await put(key, `in ${key}`)).status(), 200, key);
    const place = new URLSearchParams({ key });
    await page.goto(new URL(`/buckets/notes?${place}`, page.url()).href);
    const text = (await page.locator("pre.preview").innerText()).trim();
    assert.equal(text.replaceAll(/\s/gu, " "), `in ${key}`.trim().replaceAll(/\s/gu, " "));
  }
  await page.getByRole("link", { name: "\\u{202e}gnp.exe" }).waitFor();

  // What an object contains is shown as text, and does not run.
  await page.getByRole("link", { name: "page.html" }).click();
  await page.getByRole("complementary", { name: "page.html" }).getByText("<script>").waitFor();
  await page.getByRole("link", { name: "Close" }).click();

  const bucket = page.getByRole("region", { name: "This bucket" });
  await bucket.getByRole("button", { name: "Empty" }).click();
  await look(page, "ask");
  await page.getByRole("dialog").getByRole("button", { name: "Empty" }).click();
  await page.getByText("There is nothing here yet").waitFor();
  await bucket.getByText("0 B", { exact: true }).waitFor();
  // A refresh of the page may cross the deletion.
  expect(page, /status of 404 .*\/buckets\/notes/);
  await bucket.getByRole("button", { name: "Delete bucket" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Delete", exact: true }).click();
  await heading(page, "Buckets");
  await becomes(() => page.getByRole("link", { name: "notes" }).count(), 0);
});

walk("a bucket is opened to everybody, and closed again", async (open) => {
  const page = await at(open, "/buckets/logs");
  expect(page, /status of 400 /);
  const bucket = page.getByRole("region", { name: "This bucket" });
  await bucket.getByText("Private", { exact: true }).waitFor();
  const object = `${process.env.AWS_ENDPOINT_URL}/logs/2026-12-01.txt`;
  const status = async () => (await fetch(object)).status;
  assert.equal(await status(), 403);

  await bucket.getByRole("button", { name: "Change" }).click();
  const dialog = page.getByRole("dialog");
  const policy = dialog.getByRole("textbox", { name: "Policy" });
  await dialog.getByRole("button", { name: "Let everybody read" }).click();
  const text = await policy.inputValue();
  await policy.fill(text.replace("GetObject", "GetObjet"));
  await dialog.getByRole("button", { name: "Save" }).click();
  await dialog.getByText("did you mean").first().waitFor();
  await look(page, "policy");
  await policy.fill(text);
  await dialog.getByRole("button", { name: "Save" }).click();
  await bucket.getByText("Public", { exact: true }).waitFor();
  assert.equal(await status(), 200);

  await bucket.getByRole("button", { name: "Change" }).click();
  await policy.fill("");
  await dialog.getByRole("checkbox").uncheck();
  await dialog.getByRole("button", { name: "Save" }).click();
  await bucket.getByText("Private", { exact: true }).waitFor();
  assert.equal(await status(), 403);
});

walk("folders, search and selection", async (open) => {
  const page = await at(open, "/buckets/photos");
  await page.getByRole("link", { name: "2026" }).first().click();
  await page.getByRole("link", { name: "bridge.jpg" }).waitFor();
  assert.match(page.url(), /prefix=2026%2F/);
  await page.goBack();
  await page.getByRole("link", { name: "harbour.jpg" }).waitFor();
  await look(page, "folder");

  await page.keyboard.press("/");
  await page.keyboard.type("2026/br");
  await page.getByRole("link", { name: "2026/bridge.jpg" }).waitFor();
  await page.getByRole("searchbox").fill("s3://logs/2026-12");
  await heading(page, "logs");
  await page.getByRole("link", { name: "2026-12-02.txt" }).waitFor();
  await page.getByRole("checkbox", { name: "Select all" }).check();
  await page.getByText("2 selected").waitFor();
  await page.getByRole("button", { name: "Delete", exact: true }).click();
  await page.getByText("cannot be restored").waitFor();
  await look(page, "delete");
  await page.getByRole("dialog").getByRole("button", { name: "Delete", exact: true }).click();
  await page.getByText("No name begins like this.").waitFor();
});

walk("a taken name is asked about once", async (open) => {
  const page = await at(open, "/buckets/backups");
  await page.getByRole("link", { name: "monday.tar" }).waitFor();
  await upload(page, text("a.txt", "1"), text("b.txt", "1"));
  await page.getByRole("heading", { name: "Uploads done" }).waitFor();
  expect(page, /status of 412 /);
  await upload(page, text("a.txt", "2"), text("b.txt", "2"), text("c.txt", "2"));
  await page.getByText(/^Already there: \S+ and 1 more\./).waitFor();
  await look(page, "taken");
  await page.getByRole("button", { name: "Keep both" }).click();
  await page.getByRole("link", { name: "a (2).txt" }).waitFor();
  const { entries } = await call(page, "GET", "/api/v1/buckets/backups/objects");
  const keys = entries.map(({ object }) => object.key);
  assert.deepEqual(keys, ["a (2).txt", "a.txt", "b (2).txt", "b.txt", "c.txt", "monday.tar"]);
});

walk("an edit keeps line ends and the byte order mark", async (open) => {
  const page = await open("/buckets/logs");
  await signIn(page, ANNA);
  await heading(page, "logs");
  await upload(page, text("windows.txt", "\ufeffa\r\nb\r\n"));
  await page.getByRole("link", { name: "windows.txt" }).click();
  await page.getByRole("button", { name: "Edit" }).click();
  await page.getByRole("textbox", { name: "Edit" }).press("Control+End");
  await page.keyboard.type("c");
  await page.getByRole("button", { name: "Save" }).click();
  const stored = () => page.request.get(new URL("/s3/logs/windows.txt", page.url()).href);
  await becomes(async () => (await (await stored()).body()).toString(), "\ufeffa\r\nb\r\nc");
});
