// Packages: a repository is created, filled as package tools do it, and then searched, read,
// yanked, deleted and put right again.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";

import { ANNA, becomes, call, expect, go, heading, look, please, signIn, walk } from "./browser.mjs";
import { archive, ask, must } from "./registry.mjs";

const NAME = "@acme/greeter";
const MANIFEST = "application/vnd.oci.image.manifest.v1+json";
const README = `# Greeter

Says **hello**, as in [the guide](https://example.com/guide).

- in any language
- at any time

\`\`\`js
greet("world");
\`\`\`

<script>globalThis.ran = "script"</script>

<img src="/nothing" onerror="globalThis.ran = 'image'">

[Press here](javascript:globalThis.ran='link') or <a href="javascript:globalThis.ran='tag'">here</a>.

The end.
`;

const hash = (kind, bytes, as = "hex") => createHash(kind).update(bytes).digest(as);
const digest = (bytes) => `sha256:${hash("sha256", bytes)}`;

/** What `npm publish` sends. */
function publish(version) {
  const about = { name: NAME, version, description: "Says hello" };
  const bytes = archive({ "package/package.json": JSON.stringify(about) });
  const file = `${NAME}-${version}.tgz`;
  const dist = {
    shasum: hash("sha1", bytes), integrity: `sha512-${hash("sha512", bytes, "base64")}`,
    tarball: `${process.env.ENDPOINT}/r/web/${NAME}/-/${file}`,
  };
  const body = JSON.stringify({
    _id: NAME, name: NAME, description: about.description, "dist-tags": { latest: version },
    versions: { [version]: { ...about, _id: `${NAME}@${version}`, readme: README, dist } },
    _attachments: { [file]: { data: bytes.toString("base64"), length: bytes.length } },
  });
  return must("PUT", "/r/web/@acme%2fgreeter", { body, type: "application/json" });
}

/** Pushes an image without layers as `stable`. Returns the digest of its manifest. */
async function push(author) {
  const config = JSON.stringify({ author, architecture: "amd64", os: "linux" });
  const blob = { body: config, type: "application/octet-stream" };
  await must("POST", `/v2/images/team/app/blobs/uploads/?digest=${digest(config)}`, blob);
  const mediaType = "application/vnd.oci.image.config.v1+json";
  const body = JSON.stringify({
    schemaVersion: 2, mediaType: MANIFEST, layers: [],
    config: { mediaType, digest: digest(config), size: config.length },
  });
  await must("PUT", "/v2/images/team/app/manifests/stable", { body, type: MANIFEST });
  return digest(body);
}

async function signedIn(open) {
  const page = await open("/packages");
  await signIn(page, ANNA);
  await heading(page, "Repositories");
  return page;
}

const press = (within, name) => within.getByRole("button", { name, exact: true }).click();

walk("a package is found, read, yanked, deleted and brought back", async (open) => {
  const page = await signedIn(open);
  await page.getByText("No repositories yet").waitFor();
  await press(page, "Create repository");
  const form = page.getByRole("dialog", { name: "Create repository" });
  await form.getByRole("textbox", { name: "Name" }).fill("Web");
  await press(form, "Create");
  await form.getByText("begin with a letter").waitFor();
  await form.getByRole("textbox", { name: "Name" }).fill("web");
  await form.getByRole("combobox", { name: "Format" }).selectOption("JavaScript (npm)");
  await press(form, "Create");
  const lines = page.getByRole("dialog", { name: "Set up web" });
  await lines.getByText("/r/web").first().waitFor();
  await look(page, "set-up");
  await press(lines, "Close");
  await page.getByRole("row", { name: /^web npm hosted Private/ }).waitFor();

  await publish("1.0.0");
  await publish("1.1.0");
  await call(page, "POST", "/api/v1/repositories", { name: "tools", format: "files" });
  await must("PUT", "/r/tools/grep/3.11/grep.tar", { body: "bytes" });
  const found = page.getByRole("region", { name: "Packages" }).getByRole("link");
  await page.getByRole("searchbox", { name: "Search packages" }).fill("gre");
  await becomes(async () => (await found.allInnerTexts()).sort(), [NAME, "grep"]);
  await page.getByRole("searchbox", { name: "Search packages" }).fill("greet");
  await becomes(() => found.allInnerTexts(), [NAME]);
  await found.click();
  await heading(page, NAME);
  assert.equal(new URL(page.url()).pathname, `/packages/web/${NAME}`);
  await page.getByRole("region", { name: "Install" }).getByText(NAME).waitFor();

  // The page's policy would stop scripts, too, but not without a line in the browser's console.
  const readme = page.getByRole("region", { name: "README" });
  await readme.getByText("The end.").waitFor();
  assert.equal(await readme.locator("script, img, [onerror], [href^='javascript' i]").count(), 0);
  await readme.getByText("Press here").click();
  assert.equal(await page.evaluate(() => globalThis.ran), undefined);

  const row = page.getByRole("row", { name: /^1\.1\.0/ });
  const npmSees = async () => JSON.parse((await must("GET", `/r/web/${NAME}`)).text).versions;
  await press(row, "Yank: 1.1.0");
  await page.getByRole("textbox", { name: "Reason" }).fill("greets twice");
  await press(page.getByRole("dialog"), "Yank");
  await row.getByText("Yanked").waitFor();
  await row.getByText("greets twice").waitFor();
  assert.equal((await npmSees())["1.1.0"].deprecated, "greets twice");

  const first = page.getByRole("row", { name: /^1\.0\.0/ });
  await press(first, "Delete: 1.0.0");
  await press(page.getByRole("dialog", { name: "Delete 1.0.0?" }), "Delete");
  await first.getByText("Restorable until").waitFor();
  assert.deepEqual(Object.keys(await npmSees()), ["1.1.0"]);
  await look(page, "package");

  await press(row, "Undo yank: 1.1.0");
  await row.getByText("Available").waitFor();
  await press(first, "Restore: 1.0.0");
  await first.getByText("Available").waitFor();
  const reasons = Object.values(await npmSees()).map((version) => version.deprecated);
  assert.deepEqual(reasons, [undefined, undefined]);

  await call(page, "POST", "/api/v1/repositories", { name: "released", format: "npm" });
  await press(row, "Copy: 1.1.0");
  const copy = page.getByRole("dialog", { name: "Copy: 1.1.0" });
  await becomes(() => copy.getByRole("option").allInnerTexts(), ["released"]);
  await look(page, "copy");
  await press(copy, "Copy");
  await page.getByText("The version was copied to released.").waitFor();
  await must("GET", `/r/released/${NAME}/-/greeter-1.1.0.tgz`);

  await call(page, "POST", "/api/v1/repositories/tools/delete", { name: "grep", version: "3.11" });
  await go(page, "/packages/tools?tab=settings");
  await press(page, "Forget a version");
  const forget = page.getByRole("dialog", { name: "Forget a version" });
  await forget.getByRole("textbox", { name: "Package" }).fill("grep");
  await forget.getByRole("textbox", { name: "Version" }).fill("3.11");
  await press(forget, "Forget");
  await forget.waitFor({ state: "detached" });
  await page.getByRole("status").getByText("Version forgotten").waitFor();
  await must("PUT", "/r/tools/grep/3.11/grep.tar", { body: "other bytes" });

  await go(page, "/audit?topic=packages");
  await page.getByRole("row", { name: /anna.*greeter/ }).first().waitFor();

  const names = Array.from({ length: 50 }, (_, index) => `tool-${index + 10}`);
  await Promise.all(names.map((name) => must("PUT", `/r/tools/${name}/1/file`, { body: name })));
  await go(page, "/packages/tools?sort=name");
  await page.getByText("51 found").waitFor();
  await page.getByRole("link", { name: "Next" }).click();
  await becomes(() => page.getByRole("table").getByRole("link").allInnerTexts(), ["tool-59"]);
});

walk("a tag that was moved names the earlier image again", async (open) => {
  const page = await signedIn(open);
  await call(page, "POST", "/api/v1/repositories", { name: "images", format: "oci" });
  const [good, bad] = [await push("good"), await push("bad")];
  await go(page, "/packages/images/team/app");
  const row = page.getByRole("region", { name: "Tags" }).getByRole("row", { name: /^stable/ });
  await row.getByText(bad.slice(0, 19)).waitFor();
  assert.deepEqual(await row.getByRole("button").allInnerTexts(), ["History", "Delete"]);
  await press(row, "History: stable");
  const history = page.getByRole("dialog", { name: "History: stable" });
  await history.getByText(good).waitFor();
  assert.equal(await history.getByRole("button", { name: "Restore" }).count(), 1);
  await look(page, "history");
  await press(history, `Restore: ${good.slice(0, 19)}`);
  await row.getByText(good.slice(0, 19)).waitFor();
  assert.equal(digest((await must("GET", "/v2/images/team/app/manifests/stable")).text), good);
});

walk("an image shows its parts, and a delete names the blobs that it frees", async (open) => {
  const page = await signedIn(open);
  await call(page, "POST", "/api/v1/repositories", { name: "apps", format: "oci" });
  const blob = async (body) => {
    await must("POST", `/v2/apps/web/blobs/uploads/?digest=${digest(body)}`, { body });
    return { mediaType: "application/octet-stream", digest: digest(body), size: body.length };
  };
  const manifest = async (fields, tag, mediaType = MANIFEST) => {
    const body = JSON.stringify({ schemaVersion: 2, mediaType, ...fields });
    await must("PUT", `/v2/apps/web/manifests/${tag ?? digest(body)}`, { body, type: mediaType });
    return { mediaType, digest: digest(body), size: body.length };
  };
  const base = await blob("b".repeat(1 << 20));
  const image = async (architecture, tag) => {
    const platform = { os: "linux", architecture };
    const history = [{ created_by: "ADD rootfs /" }, { created_by: "ENV A=1", empty_layer: true }, { created_by: "COPY <b>app /" }];
    const config = await blob(JSON.stringify({ ...platform, history }));
    return { ...(await manifest({ config, layers: [base, await blob(architecture)] }, tag)), platform };
  };
  await image("riscv64", "old");
  const manifests = [await image("amd64"), await image("arm64")];
  const subject = await manifest({ manifests }, "v2", "application/vnd.oci.image.index.v1+json");
  await manifest({ artifactType: "application/spdx+json", config: await blob("{}"), layers: [], subject },
    `${subject.digest.replace(":", "-")}.sbom`);
  const outer = await manifest({ manifests: [{ ...subject, platform: { os: 1 } }] }, undefined, subject.mediaType);
  const { size } = await call(page, "GET", `/api/v1/repositories/apps/image?name=web&reference=${outer.digest}`);
  assert.ok(size > base.size, "an index of an index has the size of its blobs");

  await go(page, "/packages/apps/web");
  await page.getByRole("group", { name: "Size" }).getByText("1.0 MiB").waitFor();
  await page.getByRole("link", { name: "application/spdx+json" }).waitFor();
  await page.getByText(/docker pull .*web:v2/).waitFor();
  await look(page, "index");
  await page.getByRole("link", { name: "linux/arm64" }).click();
  await page.getByRole("row", { name: "ADD rootfs / Shared" }).waitFor();
  await page.getByRole("row", { name: `COPY <b>app / ${digest("arm64").slice(0, 19)}` }).waitFor();

  await page.getByRole("link", { name: "old", exact: true }).click();
  await page.getByText("linux/riscv64").waitFor();
  await page.getByText(/docker pull .*web:old/).waitFor();
  await press(page, "Delete manifest");
  const dialog = page.getByRole("dialog");
  await dialog.getByRole("row", { name: digest("riscv64").slice(0, 19) }).waitFor();
  assert.equal(await dialog.locator("tbody tr").count(), 2, "its own layer and its configuration");
  await look(page, "delete");
  expect(page, /status of 404 .*\/image\?/);
  await press(dialog, "Delete");
  await page.getByRole("row", { name: /^old Deleted/ }).waitFor();
  await press(page, "Restore: old");
  await page.getByRole("row", { name: /^old Available/ }).waitFor();
});

walk("a key for one package publishes that, and no other", async (open) => {
  const page = await signedIn(open);
  await call(page, "POST", "/api/v1/repositories", { name: "builds", format: "files" });
  await must("PUT", "/r/builds/app/1.0/app.zip", { body: "first" });
  await go(page, "/packages/builds/app");
  await press(page, "Files: 1.0");
  await page.getByRole("row", { name: /app\.zip/ }).getByText(digest("first")).waitFor();
  await press(page.getByRole("dialog"), "Close");

  await press(page, "Access key for this package");
  await press(page.getByRole("dialog", { name: "Access key for this package" }), "Create");
  const shown = page.getByRole("region", { name: "Token for package tools" });
  const token = await shown.locator("pre").innerText();
  const [id, secret] = token.split(":");
  await press(page, "Done");
  await shown.waitFor({ state: "detached" });
  await must("PUT", "/r/builds/app/1.1/app.zip", { body: "second", token });
  const refused = await ask("PUT", "/r/builds/other/1.0/other.zip", { body: "third", token });
  assert.equal(refused.status, 403, refused.text);

  await page.getByRole("link", { name: "Access keys", exact: true }).click();
  const key = page.getByRole("row", { name: new RegExp(id) });
  for (const text of ["builds/app", "Active", "Custom policy", "in 29 days"]) {
    await key.getByText(text).waitFor();
  }
  await please(`never log ${secret}`);

  await go(page, "/packages");
  await press(page, "Read-only key: builds");
  await press(page.getByRole("dialog", { name: "Read-only key" }), "Create");
  const reader = await shown.locator("pre").innerText();
  await press(page, "Done");
  await must("GET", "/r/builds/app/1.1/app.zip", { token: reader });
  const denied = await ask("PUT", "/r/builds/app/1.2/app.zip", { body: "fourth", token: reader });
  assert.equal(denied.status, 403, denied.text);

  await go(page, "/keys");
  await key.getByRole("button", { name: "Delete" }).click();
  await press(page.getByRole("dialog"), "Delete");
  await key.waitFor({ state: "detached" });
  assert.equal((await ask("GET", "/r/builds/app/1.1/app.zip", { token })).status, 401);
});

const fill = (within, name, value) => within.getByRole("textbox", { name, exact: true }).fill(value);
const region = (page, name) => page.getByRole("region", { name, exact: true });

/** Creates a repository of files. `fillIn` completes the form. */
async function create(page, name, kind, fillIn) {
  await press(page, "Create repository");
  const form = page.getByRole("dialog", { name: "Create repository" });
  await fill(form, "Name", name);
  await form.getByRole("combobox", { name: "Kind" }).selectOption({ index: ["hosted", "cache", "group"].indexOf(kind) });
  await fillIn(form);
  await press(form, "Create");
  const setUp = page.getByRole("dialog", { name: `Set up ${name}` });
  if (kind === "cache") await setUp.getByText("Test passed").waitFor();
  await press(setUp, "Close");
  await page.getByRole("row", { name: `${name} files ${kind}` }).getByText("Healthy").waitFor();
}

walk("a group reserves a deleted name, and its cache blocks and cleans up", async (open) => {
  const upstream = createServer((_, response) => response.setHeader("connection", "close").end("public"));
  await once(upstream.listen(0, "127.0.0.1").unref(), "listening");
  const page = await signedIn(open);
  await call(page, "POST", "/api/v1/repositories", { name: "ours", format: "files" });
  await create(page, "mirror", "cache", async (form) => {
    await fill(form, "Upstream URL", `http://127.0.0.1:${upstream.address().port}`);
    await form.getByRole("checkbox", { name: "Allow private addresses" }).check();
  });
  await create(page, "all", "group", (form) => fill(form, "Members", "ours, mirror"));

  await must("PUT", "/r/ours/lib/1.0/lib.bin", { body: "private" });
  await call(page, "POST", "/api/v1/repositories/ours/delete", { name: "lib", version: "1.0" });
  assert.equal((await ask("GET", "/r/all/lib/2.0/lib.bin")).status, 404);
  await go(page, "/packages/all");
  await fill(page, "Package", "lib");
  await press(page, "Look up");
  await page.getByRole("status").getByText("ours").waitFor();
  await fill(page, "Claimed prefixes", "acme-");
  await fill(page, "Assignments", "public-*=mirror");
  await fill(page, "Names with upstream versions too", "patched");
  await page.getByRole("checkbox", { name: "Merge the versions of the hosted members" }).uncheck();
  await press(page, "Save");
  await page.getByRole("status").getByText("ours").waitFor({ state: "detached" });
  const saved = async (name) =>
    (await call(page, "GET", "/api/v1/repositories")).repositories.find((it) => it.name === name).sources;
  const { assignments, mergeUpstream, mergeHosted } = await saved("all");
  assert.deepEqual([assignments, mergeUpstream, Boolean(mergeHosted)], [["public-*=mirror"], ["patched"], false]);
  await go(page, "/packages/ours?tab=settings");
  await press(page, "Release name: lib");
  await press(page.getByRole("dialog"), "Release name");
  await page.getByText("No deleted package reserves a name.").waitFor();
  assert.equal((await must("GET", "/r/all/lib/2.0/lib.bin")).text, "public");

  await go(page, "/packages/mirror?tab=upstream");
  await region(page, "Upstream").getByText("Healthy", { exact: true }).waitFor();
  await region(page, "Fetch log").getByRole("row", { name: "lib" }).first().waitFor();
  await region(page, "Upstream").getByText("Last success").waitFor();
  await press(page, "Block private addresses");
  await page.getByRole("dialog").getByText("then fail").waitFor();
  await page.keyboard.press("Escape");
  assert.equal((await call(page, "GET", "/api/v1/repositories/mirror/sources")).allowPrivateUpstream, true);
  await press(page, "Test connection");
  await region(page, "Upstream").getByText("Test passed").waitFor();
  await fill(page, "Block", "lib@3");
  await press(page, "Save");
  await page.locator(".repository-settings").getByText("matches only the version 3").waitFor();
  await fill(page, "Block", "lib@3.*");
  await fill(page, "Immutable paths", "*.apk");
  await press(page, "Save");
  await page.getByRole("status").getByText("Saved").waitFor();
  assert.deepEqual((await saved("mirror")).immutable, ["*.apk"]);
  assert.equal((await ask("GET", "/r/all/lib/3.0/lib.bin")).status, 403);
  await page.getByRole("checkbox", { name: "Offline" }).check();
  await press(page, "Save");
  await region(page, "Upstream").getByText("Offline", { exact: true }).waitFor();
  await region(page, "Blocked releases").getByRole("row", { name: "3.0" }).waitFor();
  await look(page, "upstream");

  await go(page, "/packages/mirror/lib");
  await page.getByText("Origin", { exact: true }).waitFor();
  await region(page, "Versions").getByText("Stored", { exact: true }).waitFor();
  await becomes(() => region(page, "Versions").getByRole("button").allInnerTexts(), ["Files", "Delete"]);

  await go(page, "/packages/mirror?tab=cleanup");
  await press(page, "Preview");
  await region(page, "Preview").getByText("Versions: 0").waitFor();
  await fill(page, "Maximum size", "1");
  await region(page, "Preview").waitFor({ state: "detached" });
  await press(page, "Preview");
  await region(page, "Preview").getByRole("row", { name: "lib 2.0" }).waitFor();
  await press(page, "Save rules");
  await page.getByRole("status").getByText("Saved").waitFor();
  await call(page, "PUT", "/api/v1/repositories/mirror", { cleanup: { unreadDays: 90 } });
  await press(page, "Save rules");
  await region(page, "Current version").getByText("90", { exact: true }).waitFor();
  const { repositories } = await call(page, "GET", "/api/v1/repositories");
  assert.equal(repositories.find((it) => it.name === "mirror").cleanup.unreadDays, 90);
  await press(page, "Delete now");
  await region(page, "Last clean-up").getByRole("row", { name: "lib 2.0" }).waitFor();
  await becomes(() => page.evaluate(() => document.activeElement.textContent), "Preview");
});

walk("advisories are loaded from a file, previewed, and then block a cached release", async (open) => {
  const tarball = archive({ "package/package.json": "{}" });
  const packument = JSON.stringify({ versions: { "1.0.0": { dist: { tarball: "pad-1.0.0.tgz" } } } });
  const upstream = createServer((request, response) =>
    response.setHeader("connection", "close").end(request.url.endsWith(".tgz") ? tarball : packument));
  await once(upstream.listen(0, "127.0.0.1").unref(), "listening");
  const page = await signedIn(open);
  const sources = { upstream: `http://127.0.0.1:${upstream.address().port}` };
  await call(page, "POST", "/api/v1/repositories", { name: "public", format: "npm", terms: { sources, allowPrivateUpstream: true } });
  const download = async () => (await ask("GET", "/r/public/pad/-/pad-1.0.0.tgz")).status;
  assert.equal(await download(), 200);

  await go(page, "/packages/public?tab=advisories");
  await page.getByText("Nothing was checked").waitFor();
  const advisory = {
    id: "GHSA-aaaa", summary: "<b>Pads</b> too much", database_specific: { severity: "HIGH" },
    affected: [{ package: { ecosystem: "npm", name: "pad" }, versions: ["1.0.0"] }],
  };
  const buffer = Buffer.from(JSON.stringify(advisory));
  await page.getByLabel("File of advisories").setInputFiles({ name: "all.json", mimeType: "application/json", buffer });
  await press(page, "Load");
  const row = region(page, "Affected releases").getByRole("row", { name: "pad 1.0.0" });
  await row.getByText("GHSA-aaaa <b>Pads</b> too much").waitFor();
  await page.getByRole("combobox", { name: "Preview what would be blocked" }).selectOption("From high on");
  await row.getByText("Would be blocked").waitFor();
  await look(page, "advisories");
  assert.equal(await download(), 200);
  await press(page, "Acknowledge new advisories");
  await row.getByText("New", { exact: true }).waitFor({ state: "detached" });
  await page.getByRole("combobox", { name: "Block by severity" }).selectOption("From high on");
  await press(page, "Save");
  await becomes(download, 403);
});
