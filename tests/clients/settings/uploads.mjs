// A page of another origin uploads in Chromium, by presigned PUT and by form. `uploads.py` prepares
// the buckets `open` (with CORS rules) and `closed` (without), and passes what it signed in UPLOADS.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { join } from "node:path";
import { after, before, test } from "node:test";

// The packages are installed outside the sources, where `import` does not look.
const { chromium } = createRequire(join(process.env.CLIENT, "package.json"))("playwright-core");

const { open, closed } = JSON.parse(process.env.UPLOADS);
const CONTENT = "from the browser\r\n".repeat(10_000);
const ETAG = `"${createHash("md5").update(CONTENT).digest("hex")}"`;
// These keep Chromium from contacting anything but the two servers.
const FLAGS = [
  "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
  "--disable-component-update", "--disable-sync", "--no-proxy-server",
  "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
];

const application = createServer((_, response) => {
  response.setHeader("content-type", "text/html");
  response.end("<!doctype html><title>Application</title>");
});
let browser;
let page;
let origin;

before(async () => {
  await once(application.listen(0, "127.0.0.1"), "listening");
  origin = `http://127.0.0.1:${application.address().port}`;
  browser = await chromium.launch({
    executablePath: process.env.CHROMIUM, args: FLAGS, chromiumSandbox: false,
  });
  page = await browser.newPage();
  await page.goto(origin);
});

after(async () => {
  await browser?.close();
  application.close();
});

/** Uploads from the page. Returns what its script can see of the response, or "blocked". */
function upload({ url, fields }, content = CONTENT) {
  return page.evaluate(async ({ url, fields, content }) => {
    const file = new File([content], "résumé.txt", { type: "text/plain" });
    const form = new FormData();
    for (const [name, value] of Object.entries({ ...fields, file })) form.append(name, value);
    const request = fields ? { method: "POST", body: form } : { method: "PUT", body: file };
    const response = await fetch(url, request).catch(() => undefined);
    if (!response) return "blocked";
    const code = (await response.text()).match(/<Code>(.*)<\/Code>/)?.[1];
    return [response.status, code ?? response.headers.get("etag")];
  }, { url, fields, content });
}

async function stored(url) {
  const response = await fetch(url, { redirect: "manual" });
  return response.ok ? await response.text() : response.status;
}

test("a presigned PUT needs CORS", async () => {
  assert.deepEqual(await upload({ url: open.put }), [200, ETAG]);
  assert.ok((await stored(open.getPut)) === CONTENT);
  assert.equal(await upload({ url: closed.put }), "blocked");
  assert.equal(await stored(closed.getPut), 404);
});

test("a script reads the response to a form only with CORS", async () => {
  assert.deepEqual(await upload(open.form), [204, ETAG]);
  assert.ok((await stored(open.getForm)) === CONTENT);
  assert.equal(await upload(closed.form), "blocked");
});

test("a script can read errors", async () => {
  assert.deepEqual(await upload(open.form, ""), [400, "EntityTooSmall"]);
  assert.deepEqual(await upload({ url: `${open.put}0` }), [403, "SignatureDoesNotMatch"]);
});

test("a plain form needs no CORS, and returns to the application", async () => {
  const fields = { ...closed.redirectingForm.fields, success_action_redirect: `${origin}/done` };
  const inputs = Object.entries(fields)
    .map(([name, value]) => `<input type="hidden" name="${name}" value="${value}">`);
  await page.setContent(`
    <form method="post" enctype="multipart/form-data" action="${closed.redirectingForm.url}">
      ${inputs.join("")}<input type="file" name="file"><input type="submit" name="go" value="Upload">
    </form>`);
  const file = { name: "a b.txt", mimeType: "text/plain", buffer: Buffer.from(CONTENT) };
  await page.locator("[type=file]").setInputFiles(file);
  await page.getByRole("button", { name: "Upload" }).click();
  await page.waitForURL(`${origin}/done?*`);
  const query = Object.fromEntries(new URL(page.url()).searchParams);
  assert.deepEqual(query, { bucket: "closed", key: "in/a b.txt", etag: ETAG });
});
