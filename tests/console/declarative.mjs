// Declarative repositories: browsing, publishing, the views of a schema, its editor and templates,
// upstreams, sweeps and replication. Every upstream is a mock on 127.0.0.1.

import assert from "node:assert/strict";
import { createHash, randomBytes } from "node:crypto";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { connect, createServer as createRelay } from "node:net";

import {
  ANNA, CONSOLE, ROOT, becomes, call, expect, go, look, openAs, please, until, walk,
} from "./browser.mjs";

const TOKEN = `${ROOT.name}:${ROOT.password}`;
const THERMOSTAT = "devices/thermostat";
const MARKUP = '<img src="/nothing" onerror="globalThis.ran = true">';

const digest = (bytes) => `sha256:${createHash("sha256").update(bytes).digest("hex")}`;
const press = (within, name) => within.getByRole("button", { name, exact: true }).click();
const follow = (within, name) => within.getByRole("link", { name, exact: true }).click();
const fill = (within, name, text) => within.getByRole("textbox", { name, exact: true }).fill(text);
const region = (page, name) => page.getByRole("region", { name, exact: true });
const tabs = (page) => page.getByRole("navigation", { name: "Repository" });
const file = (buffer) => ({ name: "file.bin", mimeType: "application/octet-stream", buffer });

/** The first `count` cells of each row of a card's table. */
async function cells(card, count) {
  const rows = await card.locator("tbody tr").all();
  const texts = await Promise.all(rows.map((row) => row.getByRole("cell").allInnerTexts()));
  return texts.map((row) => row.slice(0, count).map((text) => text.replace(/\s+/g, " ").trim()));
}

/** Calls a route of a repository, as a client does. */
function client(method, path, body) {
  const headers = { authorization: `Bearer ${TOKEN}` };
  return fetch(`${process.env.ENDPOINT}/r/${path}`, { method, headers, body });
}

async function downloaded(page, button) {
  const [download] = await Promise.all([page.waitForEvent("download"), press(page, button)]);
  return readFile(await download.path(), "utf8");
}

const stored = async (page, name) => (
  (await call(page, "GET", `/api/v1/repositories/${name}/schema`)).document
);

/** Changes the schema of a repository through the API. */
async function edit(page, name, change) {
  const schema = JSON.parse(await stored(page, name));
  change(schema);
  const document = JSON.stringify(schema, null, 2);
  await call(page, "PUT", `/api/v1/repositories/${name}/schema`, { document });
}

/** Creates a repository, and returns a window that is signed in but empty. */
async function withRepository(open, name, { samples = false } = {}) {
  const page = await openAs(open, ANNA);
  await call(page, "POST", "/api/v1/repositories", { name, format: "declarative" });
  if (samples) await call(page, "POST", `/api/v1/repositories/${name}/samples`);
  return page;
}

/** Runs `work` with the URL of a server on 127.0.0.1. */
async function withUpstream(respond, work) {
  const server = createServer(respond).listen(0, "127.0.0.1");
  await once(server, "listening");
  try {
    await work(`http://127.0.0.1:${server.address().port}`);
  } finally {
    server.close();
    server.closeAllConnections();
  }
}

/**
 * A TCP relay to the console. Its `state` is "up", "down", or "stalling": then it passes on only
 * the start of an upload, and lists that connection in `held`.
 */
async function unreliableNetwork() {
  const network = { state: "up", held: new Set() };
  const relay = createRelay((browser) => {
    const server = connect(new URL(CONSOLE).port, "127.0.0.1");
    let received = 0;
    browser.on("data", (chunk) => {
      received += chunk.length;
      if (network.state === "down") browser.destroy();
      else if (network.state === "stalling" && received > 300_000) network.held.add(browser);
      else server.write(chunk);
    });
    server.pipe(browser);
    for (const [one, other] of [[browser, server], [server, browser]]) {
      one.on("error", () => one.destroy()).on("close", () => other.destroy());
    }
    browser.on("close", () => network.held.delete(browser));
  });
  await once(relay.listen(0, "127.0.0.1").unref(), "listening");
  network.url = `http://127.0.0.1:${relay.address().port}`;
  network.cut = () => {
    network.state = "down";
    for (const connection of network.held) connection.destroy();
  };
  return network;
}

async function saveSchema(page) {
  await press(page, "Save");
  await press(page.getByRole("dialog", { name: "Review changes" }), "Save changes");
  await page.getByRole("status").getByText("Saved", { exact: true }).waitFor();
}

walk("A26: a package is found, with its versions, variants, labels and tags", async (open) => {
  const page = await openAs(open, ANNA, "/packages");
  await press(page, "Create repository");
  const form = page.getByRole("dialog", { name: "Create repository" });
  await fill(form, "Name", "things");
  await form.getByRole("combobox", { name: "Format" }).selectOption("Your own format (declarative)");
  await form.getByLabel("Schema file").setInputFiles(file(Buffer.from("{")));
  expect(page, /status of 4\d\d .*\/api\/v1\/repositories$/);
  await press(form, "Create");
  await form.getByText(/rejected/).waitFor();
  await form.getByLabel("Schema file").setInputFiles([]);
  await press(form, "Create");
  await press(page, "Load samples");
  const found = region(page, "Packages").getByRole("link");
  await becomes(() => found.count(), 4);
  await page.getByRole("searchbox", { name: "Search packages" }).fill("thermo");
  await becomes(() => found.allInnerTexts(), [THERMOSTAT]);
  await found.click();

  const [versions, tags] = [region(page, "Versions"), region(page, "Tags")];
  await becomes(async () => (await cells(versions, 3)).sort().reverse(), [
    ["2.0.0 Latest", "riscv32", "arch: riscv kind: firmware"],
    ["2.0.0 Latest", "cortex-m4", "arch: arm kind: firmware"],
    ["1.1.0", "cortex-m4", "arch: arm kind: firmware"],
    ["1.0.0", "cortex-m4", "arch: arm kind: firmware"],
  ]);
  const sampleTags = [["latest", "2.0.0", "cortex-m4"], ["stable", "1.1.0", "cortex-m4"]];
  await becomes(() => cells(tags, 3), sampleTags);
  await look(page, "package");

  await press(page, "Details: 1.0.0 cortex-m4");
  const details = page.getByRole("dialog", { name: "1.0.0 cortex-m4" });
  const command = await region(details, "Download").locator("pre").textContent();
  assert.match(command, /-o \.\/devices-thermostat-1\.0\.0-cortex-m4 /);
  const download = await client("GET", command.split("/r/")[1]);
  await details.getByText(digest(await download.text())).waitFor();
  await press(details, "Close");

  await press(page, "Set tag: 1.0.0 cortex-m4");
  await fill(page, "Tag", "old");
  await press(page.getByRole("dialog"), "Save");
  await tags.getByRole("row", { name: /^old 1\.0\.0/ }).waitFor();
  expect(page, /status of 4\d\d .*\/artifacts\?/);
  await press(page, "Delete: 1.0.0 cortex-m4");
  await press(page.getByRole("dialog"), "Delete");
  await page.getByRole("dialog").getByRole("alert").getByText(/old/).waitFor();
  await press(page.getByRole("dialog"), "Cancel");
  await press(page, "Delete: old");
  await press(page.getByRole("dialog"), "Delete");
  await becomes(() => cells(tags, 3), sampleTags);
  await press(page, "Delete: 1.0.0 cortex-m4");
  await press(page.getByRole("dialog"), "Delete");
  await becomes(async () => (await cells(versions, 1)).length, 3);
  assert.equal((await client("GET", command.split("/r/")[1])).status, 404);
});

walk("A29: an upload survives a network failure, and its digest is checked", async (open) => {
  const page = await withRepository(open, "uploads");
  await client("PUT", "uploads/v1/acme/tool/0.1.0/linux/blob", "first");
  const network = await unreliableNetwork();
  await page.goto(`${network.url}/packages/uploads/acme/tool`);
  await follow(page, "Publish");
  const content = randomBytes(1_200_000);
  await fill(page, "Version", "1.0.0+a");
  await fill(page, "Variant", "Linux");
  await fill(page, "Description (optional)", MARKUP);
  await press(page, "Add label");
  await fill(page, "Key 1", "note");
  await fill(page, "Value 1", "a&b=c");
  await page.getByLabel("File", { exact: true }).setInputFiles(file(content));

  const isUnderway = async () => {
    await until("a part of the file has arrived", () => network.held.size > 0);
    await page.getByText(/^[1-9][\d.]* [KM]iB of 1\.1\d* MiB$/).waitFor();
  };
  const path = "uploads/v1/acme/tool/1.0.0+a/linux/blob";
  network.state = "stalling";
  await press(page, "Publish");
  await isUnderway();
  await press(page, "Cancel");
  await until("the upload has been aborted", () => network.held.size === 0);

  await press(page, "Publish");
  await isUnderway();
  expect(page, /net::ERR_/);
  network.cut();
  await page.getByText("Cannot reach the server. Retrying.").waitFor();
  assert.equal((await client("GET", path)).status, 404);
  network.state = "up";
  await page.getByText("Published. The server's SHA-256 digest matches").waitFor();
  await page.getByText(digest(content)).waitFor();
  assert.equal(digest(Buffer.from(await (await client("GET", path)).arrayBuffer())), digest(content));
  await look(page, "publish");

  // A repeated request, as after a lost response, is not an error. Other content is.
  expect(page, /status of 409 .*\/publish\?/);
  await press(page, "Publish");
  await page.getByText("This file is already published.").waitFor();
  await page.getByLabel("File", { exact: true }).setInputFiles(file(Buffer.from("other")));
  await press(page, "Publish");
  await page.getByRole("alert").getByText(/exists/).waitFor();

  const json = { name: "acme/tool", digest: digest("damaged"), size: 5, status: 201, body: "" };
  await page.route("**/publish?*", (route) => route.fulfill({ status: 201, json }), { times: 1 });
  await press(page, "Publish");
  await page.getByRole("alert").getByText(`but your file has ${digest("other")}`).waitFor();

  await go(page, "/packages/uploads/acme/tool");
  await page.getByRole("row", { name: /^1\.0\.0\+a Latest linux note: a&b=c/ }).waitFor();
  await page.getByText(MARKUP).waitFor();
});

walk("A30: the tabs show the loaded schema, and a reader gets only two", async (open) => {
  const page = await withRepository(open, "views", { samples: true });
  await page.goto(`${CONSOLE}/packages/views`);
  const main = page.getByRole("main");
  const expected = {
    Overview: "The schema was loaded on", Entities: "namespace", Storage: "artifact_versions",
    Access: "coffer:PublishPackage", Features: "mutable_tags",
  };
  for (const [tab, text] of Object.entries(expected)) {
    await follow(tabs(page), tab);
    await main.getByText(text).first().waitFor();
    if (tab === "Storage") await look(page, "storage");
  }

  await follow(tabs(page), "Routes");
  const route = page.locator("details.route").filter({ hasText: "set_tag" });
  await route.getByText("set_tag", { exact: true }).click();
  await route.getByText("Begin a serializable transaction.").click();
  await route.getByText('"txn.begin"').waitFor();
  await look(page, "routes");
  await edit(page, "views", (schema) => {
    schema.api.routes.push({
      id: "greet", method: "GET", path: "/greet", tags: ["public"],
      pipeline: [{ op: "respond.json", args: { status: 200, body: MARKUP } }],
    });
  });
  await main.getByText("/greet", { exact: true }).waitFor();
  assert.equal(await main.locator("img").count(), 0);

  await follow(tabs(page), "Schema");
  const document = await stored(page, "views");
  await becomes(() => region(page, "JSON").locator("pre").textContent(), document);
  assert.equal(await downloaded(page, "Download"), document);
  assert.ok("/greet" in JSON.parse(await downloaded(page, "Download OpenAPI")).paths);
  await look(page, "schema");

  const { repositories } = await call(page, "GET", "/api/v1/repositories");
  const text = repositories.find(({ name }) => name === "views").readPolicy;
  await call(page, "POST", "/api/v1/policies", { name: "read-views", text });
  const user = { name: "rita", password: "a long enough password" };
  await call(page, "POST", "/api/v1/users", { ...user, policies: ["read-views"] });
  const reader = await openAs(open, user, "/packages/views");
  await becomes(() => tabs(reader).getByRole("link").allInnerTexts(), ["Packages", "Schema"]);
  await follow(reader, THERMOSTAT);
  const row = region(reader, "Versions").getByRole("row", { name: /^1\.0\.0/ });
  await becomes(() => row.getByRole("button").allInnerTexts(), ["Details"]);
  assert.equal(await reader.getByRole("link", { name: "Publish" }).count(), 0);
});

walk("the editor saves only a valid schema, and never over an unseen one", async (open) => {
  const page = await withRepository(open, "edited");
  const original = await stored(page, "edited");
  await page.goto(`${CONSOLE}/packages/edited?tab=schema`);
  await follow(page, "Edit schema");
  const editor = page.getByRole("textbox", { name: "JSON" });
  const upload = (text) => (
    page.getByLabel("Replace the text with a file").setInputFiles(file(Buffer.from(text)))
  );
  const broken = original.replace('"txn.commit"', '"txn.comit"');
  const line = broken.split("\n").findIndex((text) => text.includes("txn.comit")) + 1;
  await upload(broken);
  await page.getByRole("status").getByText("Invalid").waitFor();
  assert.ok(await page.getByRole("button", { name: "Save", exact: true }).isDisabled());
  await page.getByRole("button", { name: `Line ${line}`, exact: true }).first().click();
  const cursor = await editor.evaluate(({ selectionStart }) => selectionStart);
  assert.equal(broken.slice(0, cursor).split("\n").length, line);
  assert.ok(await editor.evaluate(({ scrollTop }) => scrollTop > 0));
  await look(page, "editor");

  const mine = original.replace('"mutable_tags": true', '"mutable_tags": false');
  await upload(`\ufeff${mine.replaceAll("\n", "\r\n")}`);
  await becomes(() => editor.inputValue(), mine);
  page.once("dialog", (question) => question.dismiss());
  await follow(tabs(page), "Routes");
  await edit(page, "edited", (schema) => { schema.description = "Changed by another user"; });
  const theirs = await stored(page, "edited");
  await press(page, "Save");
  const review = page.getByRole("dialog", { name: "Review changes" });
  await becomes(() => review.locator("ins").count(), 1);
  expect(page, /status of 4\d\d .*\/schema$/);
  await press(review, "Save changes");
  await review.locator("del").getByText("Changed by another user").waitFor();
  assert.equal(await stored(page, "edited"), theirs);
  await press(review, "Save changes");
  await page.getByRole("status").getByText("Saved", { exact: true }).waitFor();
  assert.equal(await stored(page, "edited"), mine);
});

walk("G16, G74: each template is downloaded, added and served", async (open) => {
  const page = await withRepository(open, "grown", { samples: true });
  const terms = { allowPrivateUpstream: true };
  await call(page, "PUT", "/api/v1/repositories/grown", terms);
  await withUpstream((_, response) => response.end('{"text": "remote"}'), async (url) => {
    await edit(page, "grown", (schema) => {
      schema.upstreams.origin.base_url = url;
      schema.features.proxy_enabled = true;
    });
    await page.goto(`${CONSOLE}/packages/grown?tab=edit`);
    for (const kind of ["route", "entity", "blob-store", "auth-scope", "pipeline", "upstream"]) {
      const template = JSON.parse(await downloaded(page, `Download: ${kind}`));
      await press(page, `Use: ${kind}`);
      const form = page.getByRole("dialog", { name: `Template: ${kind}` });
      assert.deepEqual(JSON.parse(await form.getByRole("textbox").inputValue()), template);
      if (kind === "upstream") {
        await fill(form, "JSON", "{");
        expect(page, /status of 4\d\d .*\/merge$/);
        await press(form, "Add to schema");
        await form.getByRole("alert").waitFor();
        const { health_check: _, ...upstream } = template;
        await fill(form, "JSON", JSON.stringify({ ...upstream, base_url: url }));
      }
      await press(form, "Add to schema");
      await form.waitFor({ state: "detached" });
    }
    const labels = () => client("GET", `grown/v1/${THERMOSTAT}/1.0.0/cortex-m4/labels`);
    assert.equal((await labels()).status, 404);
    await saveSchema(page);
    assert.equal((await (await labels()).json()).labels.kind, "firmware");
    const note = async (area, name = THERMOSTAT) => (
      (await (await client("GET", `grown/${area}/${name}/notes/1.0.0`)).json()).text
    );
    assert.equal(await note("upstream", "other/remote"), "remote");
    // A name that is published here is never fetched.
    assert.equal((await client("GET", `grown/upstream/${THERMOSTAT}/notes/1.0.0`)).status, 404);
    await client("PUT", `grown/v1/${THERMOSTAT}/notes/1.0.0`, '{"text": "local"}');
    assert.deepEqual([await note("v1"), await note("upstream")], ["local", "local"]);
    const { entities, storage, auth, upstreams } = JSON.parse(await stored(page, "grown"));
    assert.ok(entities.device && storage.blob_stores.attachments && upstreams.mirror);
    assert.ok(auth.scopes.some(({ name }) => name === "ci"));
    await call(page, "DELETE", "/api/v1/repositories/grown?objects=delete");
  });
});

walk("secrets, upstream health, following and sweeps", async (open) => {
  const page = await withRepository(open, "source", { samples: true });
  await call(page, "POST", "/api/v1/repositories", { name: "replica", format: "declarative" });
  const secret = "secret-of-the-mock-upstream";
  const respond = ({ headers }, response) => {
    response.writeHead(headers.authorization === `Bearer ${secret}` ? 200 : 401).end();
  };
  await withUpstream(respond, async (url) => {
    await edit(page, "replica", (schema) => {
      schema.features.proxy_enabled = true;
      Object.assign(schema.upstreams.origin, {
        base_url: url,
        auth: { mode: "bearer_token", token_secret: "mock" },
        health_check: { enabled: true, endpoint: "/health", interval_seconds: 1 },
      });
    });
    await page.goto(`${CONSOLE}/packages/replica?tab=upstreams`);
    await region(page, "Upstreams").getByText("Unhealthy").waitFor();
    await press(page, "Allow");
    await press(page.getByRole("dialog"), "Allow");
    await press(page, "Set secret: mock");
    await page.getByLabel("Value").fill(secret);
    await press(page.getByRole("dialog"), "Save");
    await region(page, "Secrets").getByText("Stored").waitFor();
    await region(page, "Upstreams").getByText("Healthy", { exact: true }).waitFor();
    assert.ok(!(await page.content()).includes(secret));
    await look(page, "upstreams");
    await press(page, "Delete: mock");
    await press(page.getByRole("dialog"), "Delete");
    await region(page, "Secrets").getByText("Not set").waitFor();
    await edit(page, "replica", (schema) => { schema.features.proxy_enabled = false; });
  });
  await please(`never log ${secret}`);

  await follow(tabs(page), "Maintenance");
  await press(page, "Follow a repository");
  await fill(page, "URL", `${process.env.ENDPOINT}/r/source`);
  await page.getByLabel("Token", { exact: true }).fill(TOKEN);
  await press(page.getByRole("dialog"), "Follow");
  await region(page, "Replication").getByText("14 of 14").waitFor();
  await region(page, "Replication").getByText("Up to date", { exact: true }).waitFor();
  await press(page, "Stop following");
  await press(page.getByRole("dialog"), "Stop following");
  await page.getByRole("button", { name: "Follow a repository" }).waitFor();

  await edit(page, "replica", (schema) => { schema.gc.retention.keep_last_n_versions = 1; });
  const oldest = async () => (
    (await client("GET", `replica/v1/${THERMOSTAT}/1.0.0/cortex-m4/blob`)).status
  );
  await press(page, "Dry run");
  await region(page, "First artifacts").getByText(`${THERMOSTAT} 1.0.0`).waitFor();
  await look(page, "maintenance");
  assert.equal(await oldest(), 200);

  // Another administrator tightens the retention while the confirmation is open.
  await edit(page, "replica", (schema) => { schema.gc.retention.keep_last_n_versions = 100; });
  await press(page, "Sweep now");
  await page.getByRole("dialog").getByText("Artifacts: 0.").waitFor();
  await edit(page, "replica", (schema) => { schema.gc.retention.keep_last_n_versions = 1; });
  await press(page.getByRole("dialog"), "Sweep now");
  await page.getByRole("dialog").getByText("nothing was deleted").waitFor();
  assert.equal(await oldest(), 200);
  await press(page.getByRole("dialog"), "Sweep now");
  await region(page, "Sweep").getByText("Deleted", { exact: true }).waitFor();
  assert.equal(await oldest(), 404);
});
