// What the package pages say about releases, and what they do when others act at the same time.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";

import { ANNA, becomes, CONSOLE, call, expect, go, openAs, walk } from "./browser.mjs";
import { archive, ask, must } from "./registry.mjs";

const API = "/api/v1/repositories";
const press = (within, name) => within.getByRole("button", { name, exact: true }).click();
const fill = (within, name, value) => within.getByRole("textbox", { name, exact: true }).fill(value);
const region = (page, name) => page.getByRole("region", { name, exact: true });

/** Creates an npm cache that holds two versions of `pad`. */
async function filledCache(page, name) {
  const [tarball, numbers] = [archive({ "package/package.json": "{}" }), ["1.0.0", "2.0.0"]];
  const versions = Object.fromEntries(numbers.map((it) => [it, { dist: { tarball: `pad-${it}.tgz` } }]));
  const upstream = createServer((request, response) => {
    response.setHeader("connection", "close");
    response.end(request.url.endsWith(".tgz") ? tarball : JSON.stringify({ versions }));
  });
  await once(upstream.listen(0, "127.0.0.1").unref(), "listening");
  const sources = { upstream: `http://127.0.0.1:${upstream.address().port}` };
  await call(page, "POST", API, { name, format: "npm", terms: { sources, allowPrivateUpstream: true } });
  for (const number of numbers) await must("GET", `/r/${name}/pad/-/pad-${number}.tgz`);
}

walk("a form keeps a block that another administrator has added", async (open) => {
  const page = await openAs(open, ANNA, "/packages");
  await filledCache(page, "mirror");
  const block = (pattern) => call(page, "PUT", `${API}/mirror`, { edits: [{ list: "block", add: [pattern] }] });
  const blocked = async () =>
    (await call(page, "GET", API)).repositories.find((it) => it.name === "mirror").sources.block;
  await go(page, "/packages/mirror?tab=upstream");
  await fill(page, "Block", "mine");
  await block("pad@2.0.0");
  await press(page, "Save");
  await region(page, "Current version").getByText("pad@2.0.0").waitFor();
  assert.equal((await ask("GET", "/r/mirror/pad/-/pad-2.0.0.tgz")).status, 403);

  // The next block arrives while the save is on its way.
  expect(page, /status of 4(09|12) /);
  const overtake = async (route) => {
    await block("late");
    await route.continue();
  };
  await page.route(`**${API}/mirror`, overtake, { times: 1 });
  const rejected = page.waitForResponse((it) => it.request().method() === "PUT");
  await press(page, "Save");
  assert.equal((await rejected).ok(), false);
  assert.deepEqual((await blocked()).sort(), ["late", "pad@2.0.0"]);
  await press(page, "Save");
  await region(page, "Current version").getByText("late").waitFor();

  // A save whose response was lost is no conflict with itself.
  expect(page, /net::ERR_FAILED/);
  const lose = async (route) => {
    await route.fetch();
    await route.abort();
  };
  await page.route(`**${API}/mirror`, lose, { times: 1 });
  await fill(page, "Block", "late, mine");
  await press(page, "Save");
  await becomes(blocked, ["late", "mine"]);
  await press(page, "Save");
  await page.getByRole("status").getByText("Saved").waitFor();
});

walk("a package shows what is blocked and what is under an exception", async (open) => {
  const page = await openAs(open, ANNA, "/packages");
  await filledCache(page, "public");
  const affected = [{ package: { ecosystem: "npm", name: "pad" }, versions: ["2.0.0"] }];
  const data = JSON.stringify({ id: "MAL-2027-1", summary: "Steals tokens", affected });
  const headers = { "x-coffer-console": "1" };
  const loaded = await page.request.put(new URL(`${API}/public/advisory-file`, CONSOLE).href, { headers, data });
  assert.equal(loaded.status(), 204);
  await call(page, "PUT", `${API}/public`, { sources: { blockMalware: true } });
  const row = region(page, "Versions").getByRole("row", { name: /^2\.0\.0/ });
  await go(page, "/packages/public/pad");
  await row.getByText("Blocked", { exact: true }).waitFor();
  await row.getByText(/MAL-2027-1.*Steals tokens/).waitFor();
  await region(page, "Install").getByText("pad@1.0.0").waitFor();
  await call(page, "PUT", `${API}/public`, { public: true });
  const site = await (await fetch(`${process.env.ENDPOINT}/r/public/-/web/packages/pad?version=2.0.0`)).text();
  assert.match(site, /This version is blocked/);
  assert.doesNotMatch(site, /install command/);

  await go(page, "/packages/public?tab=advisories");
  await fill(page, "Exceptions", "MAL-2027-1=30d, MAL-2027-2=30d");
  await press(page, "Save");
  await page.getByText(/MAL-2027-2.*matches no loaded advisory/).waitFor();
  assert.equal(await page.getByText("matches no loaded advisory").count(), 1);
  await region(page, "Affected releases").getByText("Under an exception").waitFor();
  await go(page, "/packages/public/pad");
  await row.getByText("Under an exception").waitFor();
});

walk("a clean-up deletes what it has shown, and a deleted package is restored", async (open) => {
  const page = await openAs(open, ANNA, "/packages");
  await call(page, "POST", API, { name: "tools", format: "files" });
  const publish = (path) => must("PUT", `/r/tools/${path}/file`, { body: path });
  for (const path of ["old/1.0", "old/2.0", "new/1.0"]) await publish(path);
  await go(page, "/packages/tools?tab=cleanup");
  await fill(page, "Releases to keep per package", "1");
  await press(page, "Preview");
  await region(page, "Preview").getByText("Versions: 1").waitFor();
  await publish("new/2.0");
  await press(page, "Delete now");
  await region(page, "Last clean-up").getByText("Versions: 1").waitFor();
  await must("GET", "/r/tools/new/1.0/file");

  await call(page, "POST", `${API}/tools/delete`, { name: "old", version: "2.0" });
  await go(page, "/packages/tools");
  await region(page, "Recently deleted").getByRole("link", { name: "old" }).click();
  await page.getByText("There is no release to install.").waitFor();
  await press(page, "Restore: 2.0");
  await region(page, "Install").waitFor();
  await go(page, "/audit?action=Restored");
  await page.getByRole("row", { name: "restored 2.0" }).waitFor();

  // This user may publish, but only to another package.
  const user = { name: "builder", password: ANNA.password };
  const Statement = [
    { Effect: "Allow", Action: "coffer:ReadPackage", Resource: "*" },
    { Effect: "Allow", Action: "coffer:*Package", Resource: "arn:aws:coffer:::tools/new" },
  ];
  const text = JSON.stringify({ Version: "2012-10-17", Statement });
  await call(page, "POST", "/api/v1/policies", { name: "builds", text });
  await call(page, "POST", "/api/v1/users", { ...user, policies: ["builds"] });
  const builder = await openAs(open, user, "/packages/tools/old");
  const row = region(builder, "Versions").getByRole("row", { name: /^2\.0/ });
  await becomes(() => row.getByRole("button").allInnerTexts(), ["Files"]);

  // The right to publish in one repository offers nothing in another.
  await call(page, "POST", API, { name: "firmware", format: "declarative" });
  await call(page, "POST", `${API}/firmware/samples`);
  await go(builder, "/packages/firmware/devices/thermostat");
  const artifact = region(builder, "Versions").getByRole("row", { name: /^1\.0\.0/ });
  await becomes(() => artifact.getByRole("button").allInnerTexts(), ["Details"]);
});

walk("a new repository takes over the packages that a deleted one has left", async (open) => {
  const page = await openAs(open, ANNA, "/packages");
  await call(page, "POST", API, { name: "former", format: "files" });
  await must("PUT", "/r/former/tool/1.0/file", { body: "kept" });
  await call(page, "DELETE", `${API}/former?objects=keep`);
  await page.goto(`${CONSOLE}/packages?new=yes`);
  const form = page.getByRole("dialog");
  await fill(form, "Name", "former");
  expect(page, /status of 409 /);
  await press(form, "Create");
  await form.getByRole("alert").getByText("“Take over existing packages”").waitFor();
  await form.getByRole("checkbox", { name: "Take over existing packages" }).check();
  await press(form, "Create");
  await page.getByRole("dialog", { name: "Set up former" }).waitFor();
  await must("GET", "/r/former/tool/1.0/file");
});
