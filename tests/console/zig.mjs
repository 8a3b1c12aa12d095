// A Zig repository: publishing in the browser, search, owners, aliases, comments, curation,
// statistics and settings. Each change is also checked through the repository's own API.

import assert from "node:assert/strict";
import { createHash, generateKeyPairSync, randomBytes, sign } from "node:crypto";

import { ANNA, CONSOLE, becomes, call, expect, go, heading, look, openAs, until, walk } from "./browser.mjs";
import { ask, must, publishZig, zigArchive } from "./registry.mjs";

const MARKUP = '<img src="/nothing" onerror="globalThis.ran = true">';

const press = (within, name) => within.getByRole("button", { name, exact: true }).click();
const follow = (within, name) => within.getByRole("link", { name, exact: true }).click();
const region = (page, name) => page.getByRole("region", { name, exact: true });
const tabs = (page) => page.getByRole("navigation", { name: "Repository" });
const api = async (repository, path) =>
  JSON.parse((await must("GET", `/r/${repository}/api/v1/${path}`)).text);
const attach = (page, label, buffer) =>
  page
    .getByLabel(label, { exact: true })
    .setInputFiles({ name: "upload", mimeType: "application/octet-stream", buffer });

async function fill(within, values) {
  for (const [name, value] of Object.entries(values)) {
    await within.getByRole("textbox", { name }).fill(value);
  }
}

/** Fills in the open dialog, submits it, and waits until it has closed. */
async function submit(page, values, button = "Save") {
  const dialog = page.getByRole("dialog");
  await fill(dialog, values);
  await press(dialog, button);
  await dialog.waitFor({ state: "detached" });
}

async function withRepository(open, name) {
  const page = await openAs(open, ANNA);
  await call(page, "POST", "/api/v1/repositories", { name, format: "zig", terms: { public: true } });
  return page;
}

walk("a signed upload shows its progress, and appears at once among my packages", async (open) => {
  const page = await openAs(open, ANNA, "/packages?new=yes");
  await page.getByRole("combobox", { name: "Format" }).selectOption("Zig");
  await fill(page.getByRole("dialog"), { Name: "zig" });
  await press(page.getByRole("dialog"), "Create");
  await press(page.getByRole("dialog", { name: "Set up zig" }), "Close");
  await publishZig("zig", "acme/other", "1.0.0");
  await follow(page, "zig");
  await follow(page, "Publish");

  expect(page, /status of 4\d\d .*\/release$/);
  await attach(page, "Archive", Buffer.from("not an archive"));
  await fill(page, {
    Description: "Says hello",
    Topics: "net, cli",
    "Release notes": `**First** release\n\n${MARKUP}`,
  });
  await press(page, "Publish");
  await page
    .getByRole("alert")
    .getByText(/archive/)
    .waitFor();

  const bytes = zigArchive("greeter", "1.2.0", { data: randomBytes(400_000) });
  const { publicKey, privateKey } = generateKeyPairSync("ed25519");
  const key = Buffer.from(publicKey.export({ format: "jwk" }).x, "base64url");
  await attach(page, "Archive", bytes);
  await attach(page, "Signature", Buffer.concat([key, sign(null, bytes, privateKey)]));
  const network = await page.context().newCDPSession(page);
  await network.send("Network.enable");
  const throttle = (uploadThroughput) =>
    network.send("Network.emulateNetworkConditions", {
      offline: false,
      latency: 0,
      downloadThroughput: -1,
      uploadThroughput,
    });
  await throttle(20_000);
  await press(page, "Publish");
  await until("the bar moves", async () => {
    const percent = Number(await page.getByRole("progressbar").getAttribute("value"));
    return percent > 0 && percent < 100;
  });
  await Promise.all([page.waitForEvent("requestfailed"), press(page, "Cancel")]);
  await throttle(-1);
  await press(page, "Publish");
  await page.getByText("Published anna/greeter 1.2.0.").waitFor();
  const [release] = await api("zig", "packages/anna/greeter/releases");
  await page.getByRole("group", { name: "Zig hash" }).getByText(release.zig_hash).waitFor();
  assert.deepEqual((await api("zig", "packages/anna/greeter")).topics.sort(), ["cli", "net"]);
  await look(page, "publish");

  await follow(tabs(page), "Packages");
  await page.getByRole("combobox", { name: "Show" }).selectOption("My packages");
  await becomes(() => region(page, "Packages").getByRole("link").allInnerTexts(), ["anna/greeter"]);
  await follow(page, "anna/greeter");
  await region(page, "Details").getByText(release.zig_hash).waitFor();
  await region(page, "Details")
    .getByText(/unknown/i)
    .waitFor();
  await press(page, "Notes: 1.2.0");
  await page.getByRole("dialog").getByText("First", { exact: true }).waitFor();
  assert.equal(await page.locator("main img").count(), 0);
  await submit(page, {}, "Close");

  await go(page, "/packages/zig?tab=keys");
  await press(page, "Trust key");
  await submit(page, {
    "Key holder": "Release team",
    Fingerprint: createHash("sha256").update(key).digest("hex"),
  });
  await go(page, "/packages/zig/anna/greeter");
  await region(page, "Details")
    .getByText(/\btrusted/i)
    .waitFor();
  await go(page, "/packages/zig?tab=keys");
  await page.getByRole("row", { name: "Release team" }).waitFor();
  await look(page, "trusted-keys");
  await press(page, "Remove: Release team");
  await submit(page, {}, "Remove");
  await page.getByText("No signing keys are trusted yet.").waitFor();
});

walk("a package gets owners, comments and stars, and warns about its dependents", async (open) => {
  const page = await withRepository(open, "libs");
  await call(page, "POST", "/api/v1/users", { name: "ben", policies: ["readwrite"] });
  const http = await publishZig("libs", "acme/http", "1.0.0", {
    description: "An HTTP client",
    topics: ["net"],
    readme: "# http\n\nWith connection pooling.",
  });
  await publishZig("libs", "acme/api", "0.3.0", { description: "REST over HTTP", dependency: http });
  await must("GET", http.tarball_url);
  await page.goto(`${CONSOLE}/packages/libs`);
  const found = region(page, "Packages").getByRole("link");
  const ranked = { pooling: ["acme/http"], http: ["acme/http", "acme/api"], "tag:net": ["acme/http"] };
  for (const [query, names] of Object.entries(ranked)) {
    await page.getByRole("searchbox").fill(query);
    await becomes(() => found.allInnerTexts(), names);
  }
  await found.click();
  await region(page, "build.zig.zon").getByText(http.zig_hash).waitFor();
  await region(page, "Dependents").getByRole("link", { name: "acme/api" }).waitFor();
  await must("GET", await page.getByRole("link", { name: "View website" }).getAttribute("href"));

  await press(page, "Assign role");
  await submit(page, { Username: "ben" });
  await region(page, "Owners").getByRole("row", { name: "ben Collaborator" }).waitFor();
  await press(page, "Add member");
  await submit(page, { Username: "ben" });
  await region(page, "Namespace acme").getByRole("row", { name: "ben" }).waitFor();
  await press(page, "Star");
  await page.getByText("Stars: 1").waitFor();
  await press(page, "Add comment");
  await submit(page, { Comment: MARKUP });
  await region(page, "Comments").getByText(MARKUP).waitFor();
  await press(page, "Edit: comment by anna");
  await submit(page, { Comment: "Does it speak HTTP/2?" });
  await region(page, "Comments").getByText("edited").waitFor();
  await press(page, "Reply: comment by anna");
  await submit(page, { Comment: "Not yet." });
  await page.getByText("reply to anna").waitFor();
  await press(page, "Deprecate: 1.0.0");
  await submit(page, { Reason: "leaks sockets" }, "Deprecate");
  await region(page, "Versions").getByText("Deprecated").waitFor();
  await look(page, "package");

  await page.getByRole("button", { name: "Delete: comment by anna" }).last().click();
  await submit(page, {}, "Delete");
  await page.getByText("Not yet.").waitFor({ state: "detached" });
  await press(region(page, "Owners"), "Remove: ben");
  await submit(page, {}, "Remove");
  await region(page, "Owners").getByText("ben").waitFor({ state: "detached" });

  // The other cards ask once more before they learn that the last version is gone.
  expect(page, /status of 404 .*name=acme%2Fhttp/);
  await press(page, "Delete: 1.0.0");
  await page.getByRole("dialog").getByText("acme/api").waitFor();
  await submit(page, {}, "Delete");
  await page.getByText("Restorable until").waitFor();
  assert.equal((await ask("GET", http.tarball_url)).status, 404);
  await press(page, "Restore: 1.0.0");
  await page.getByText("Does it speak HTTP/2?").waitFor();
  await follow(page, "libs");
  await page.getByRole("combobox", { name: "Sort by" }).selectOption("Name");
  await becomes(() => found.allInnerTexts(), ["acme/api", "acme/http"]);
  await page.getByRole("row", { name: /^acme\/http 1\.0\.0 Deprecated/ }).waitFor();
});

walk("an alias is created, and moved by a proposal; a reader changes nothing", async (open) => {
  const page = await withRepository(open, "names");
  await publishZig("names", "acme/json", "1.0.0");
  await publishZig("names", "labs/json", "2.0.0");
  await page.goto(`${CONSOLE}/packages/names?tab=aliases`);
  await press(page, "Create alias");
  await submit(page, { Alias: "js", Package: "acme/json" });
  assert.equal((await api("names", "resolve/js")).full_name, "acme/json");
  expect(page, /status of 409 .*\/aliases$/);
  await press(page, "Create alias");
  await fill(page, { Alias: "js", Package: "labs/json" });
  await press(page, "Save");
  await page.getByRole("dialog").getByRole("alert").getByText("labs-js").waitFor();
  await submit(page, {}, "Cancel");

  await press(page, "Propose alias");
  await submit(page, { Alias: "js", Package: "labs/json", Reason: "Still maintained" }, "Propose");
  await press(page, "Vote for: js");
  await page.getByText("1 for, 0 against").waitFor();
  await look(page, "aliases");

  const user = { name: "reader", password: ANNA.password };
  await call(page, "POST", "/api/v1/users", { ...user, policies: ["readonly"] });
  const reader = await openAs(open, user, "/packages/names?tab=aliases");
  await reader.getByText("1 for, 0 against").waitFor();
  await becomes(() => reader.getByRole("main").getByRole("button").allInnerTexts(), ["Set up", "History"]);
  assert.deepEqual(await tabs(reader).getByRole("link").allInnerTexts(), [
    "Packages",
    "Aliases",
    "Trusted keys",
  ]);
  const file = { name: "mine.tar.gz", mimeType: "application/gzip", buffer: zigArchive("mine", "1.0.0") };
  const denied = await reader.request.put(`${CONSOLE}/api/v1/repositories/names/release`, {
    headers: { "x-coffer-console": "1" },
    multipart: { package: file },
  });
  assert.equal(denied.status(), 403);

  await press(page, "Accept: js");
  await submit(page, {}, "Accept");
  assert.equal((await api("names", "resolve/js")).full_name, "labs/json");
  await press(page, "History: js");
  await page.getByRole("dialog").getByRole("row", { name: "labs/json Proposal 1 anna" }).waitFor();
  await submit(page, {}, "Close");
  await press(page, "Delete: js");
  await submit(page, {}, "Delete");
  assert.equal((await ask("GET", "/r/names/api/v1/resolve/js")).status, 404);
});

walk("an administrator sees statistics, curates packages and changes settings", async (open) => {
  const page = await withRepository(open, "hub");
  const release = await publishZig("hub", "acme/tls", "1.0.0");
  for (const query of ["tls", "tls", "quantum"]) {
    await must("GET", release.tarball_url);
    await api("hub", `search?q=${query}`);
  }
  await page.goto(`${CONSOLE}/packages/hub?tab=statistics`);
  await page.getByRole("img", { name: "Downloads in 30 days: 3" }).locator("rect").first().waitFor();
  await region(page, "Top queries").getByRole("row", { name: "tls 2" }).waitFor();
  await region(page, "Queries without results").getByRole("row", { name: "quantum 1" }).waitFor();
  await look(page, "statistics");
  await page.getByRole("combobox").selectOption("Last 7 days");
  await page.getByRole("img", { name: "Downloads in 7 days: 3" }).waitFor();

  await follow(tabs(page), "Discovery");
  await press(page, "Feature a package");
  await submit(page, { Package: "acme/tls" });
  assert.match(JSON.stringify(await api("hub", "featured")), /acme\/tls/);
  await press(page, "Create category");
  await submit(page, { Slug: "crypto", Title: "Cryptography", Packages: "acme/tls, " });
  await page.getByRole("row", { name: "Cryptography crypto 1" }).waitFor();
  await look(page, "discovery");
  await press(page, "Remove: acme/tls");
  await region(page, "Featured packages").getByText("None yet.").waitFor();
  await press(page, "Edit: crypto");
  await submit(page, { Packages: "" });
  await page.getByRole("row", { name: "Cryptography crypto 0" }).waitFor();
  await press(page, "Delete: crypto");
  await submit(page, {}, "Delete");
  await page.getByText("No categories yet.").waitFor();

  await follow(tabs(page), "Settings");
  await heading(page, "Limits");
  // Saving must not undo what someone else has changed since the form was opened.
  await call(page, "PUT", "/api/v1/repositories/hub", { settings: { uploadsPerDay: 7 } });
  await fill(page, { Title: "Acme's registry", "Packages per user": "many" });
  await press(page, "Save");
  await page.getByText("Enter a whole number").waitFor();
  await fill(page, { "Packages per user": "12", "Total bandwidth": "2 MiB" });
  await page.getByRole("combobox", { name: "Signatures" }).selectOption("Required");
  await page.getByRole("checkbox", { name: "Serve a website" }).uncheck();
  await press(page, "Save");
  await page.getByRole("status").getByText("Saved").waitFor();
  await page.getByRole("link", { name: "View website" }).waitFor({ state: "detached" });
  assert.match(JSON.stringify(await api("hub", "registry/config")), /Acme's registry/);
  const { repositories } = await call(page, "GET", "/api/v1/repositories");
  const { settings } = repositories.find(({ name }) => name === "hub");
  assert.deepEqual(settings, {
    ...settings,
    packageLimit: 12,
    uploadsPerDay: 7,
    bandwidth: 2 << 20,
    signatures: "required",
  });
  await look(page, "settings");
  // Nothing is unsaved any more, so leaving needs no confirmation.
  await follow(tabs(page), "Packages");
  await page.getByRole("link", { name: "acme/tls" }).waitFor();
});
