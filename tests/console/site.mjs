// The public package pages, as a visitor uses them. The first test fills the repository.

import assert from "node:assert/strict";

import {
  ANNA,
  PHONE,
  ROOT,
  becomes,
  call,
  checkPhoneLayout,
  expect,
  heading,
  look,
  openAs,
  walk,
} from "./browser.mjs";
import { must, publishZig } from "./registry.mjs";

const SITE = `${process.env.ENDPOINT}/r/zig/-/web/`;
const API = "/api/v1/repositories";
const HTTP = "acme/http";
const README = `# http

An HTTP client and server that **never allocates** on the request path. See [the guide](https://example.org/guide).

## Usage

\`\`\`zig
const http = @import("http");

var server = try http.Server.init(allocator, .{ .port = 8080, .keep_alive = true });
defer server.deinit();
\`\`\`

| Option | Meaning | Default |
|---|---|--:|
| \`port\` | The port to listen on | 80 |
| \`backlog\` | Pending connections | 128 |

<script>globalThis.ran = true</script>

<img src="/nothing" onerror="globalThis.ran = true">

[Press here](javascript:globalThis.ran=true) for nothing.
`;
const PACKAGES = [
  {
    name: "acme/zquic",
    category: "networking",
    topics: ["net", "quic"],
    description: "QUIC transport with 0-RTT handshakes",
  },
  {
    name: "data/sqlite",
    category: "databases",
    topics: ["sql"],
    description: "Typed SQLite queries, checked at compile time",
  },
  {
    name: "data/toml",
    category: "parsers",
    topics: ["config"],
    description: "Parses TOML into your own structs",
  },
  {
    name: "tools/args",
    category: "terminal",
    topics: ["cli"],
    description: "Command-line parsing with generated help",
  },
];

async function fill(admin) {
  const settings = {
    title: "Acme packages",
    description: "The Zig libraries that our services are built from.",
    uploadsPerDay: 0,
  };
  await call(admin, "POST", API, { name: "zig", format: "zig", terms: { public: true, settings } });
  const releases = [];
  for (const { name, ...metadata } of PACKAGES)
    releases.push(await publishZig("zig", name, "0.4.0", metadata));
  const metadata = {
    description: "A fast HTTP/1.1 and HTTP/3 client and server",
    topics: ["net", "http", "server"],
    category: "networking",
    license: "MIT",
    homepage: "https://example.org/http",
    readme: README,
    dependency: releases[0],
  };
  await publishZig("zig", HTTP, "1.0.0", { ...metadata, notes: "- First stable release" });
  const latest = await publishZig("zig", HTTP, "1.1.0", {
    ...metadata,
    notes: "- Adds **HTTP/3**",
  });
  await publishZig("zig", "tools/fetch", "0.1.0", {
    description: "Downloads files over HTTP",
    dependency: latest,
  });
  for (const release of [...releases, latest, latest, latest])
    await must("GET", release.tarball_url);
  for (const release of [`${HTTP}/releases/1.0.0`, "tools/fetch/releases/0.1.0"]) {
    const body = JSON.stringify({ reason: "It leaks sockets." });
    await must("PUT", `/r/zig/api/v1/packages/${release}/deprecation`, { body });
  }
  for (const name of [HTTP, "data/sqlite"])
    await call(admin, "PUT", `${API}/zig/featured`, { name, featured: true });
  await call(admin, "PUT", `${API}/zig/stars`, { name: HTTP, starred: true });
  await call(admin, "POST", `${API}/zig/comments`, {
    name: HTTP,
    text: "Does it <b>stream</b> bodies?",
  });
}

const region = (page, name) => page.getByRole("region", { name, exact: true });
const items = (page, name) => page.getByRole("list", { name, exact: true }).locator("> li");
const listedNames = (page) => page.locator("a.name").allTextContents();
const openTab = (page, name) =>
  page.getByRole("navigation", { name: "Package" }).getByRole("link", { name }).click();

walk("the home page shows featured and trending packages, and categories", async (open) => {
  await fill(await openAs(open, ANNA));
  const page = await open(SITE);
  await heading(page, "Acme packages");
  await region(page, "Featured").getByRole("link", { name: "data/sqlite" }).waitFor();
  await region(page, "Trending this week").getByRole("listitem").first().getByText(HTTP).waitFor();
  await look(page, "home");
  await region(page, "Categories").getByRole("link", { name: "networking" }).click();
  await heading(page, "networking");
  await becomes(() => listedNames(page), [HTTP, "acme/zquic"]);
  await page.getByRole("link", { name: "Set up" }).click();
  await heading(page, "Set up your tools");
  await look(page, "setup");
  assert.deepEqual(await page.context().cookies(), []);
});

walk("the keyboard alone finds a package", async (open) => {
  const page = await open(SITE);
  await page.keyboard.type("/http\n");
  await heading(page, "Results for “http”");
  await items(page, "Packages")
    .filter({ hasText: "tools/fetch" })
    .getByText("Deprecated")
    .waitFor();
  await look(page, "search");
  await page.keyboard.type("/zq");
  await page.getByRole("option", { name: "acme/zquic" }).waitFor();
  await page.keyboard.press("ArrowDown");
  await page.keyboard.press("Enter");
  await heading(page, "acme/zquic");
});

walk(
  "a package has a safe README, a command to copy, a chart and related packages",
  async (open) => {
    const permissions = ["clipboard-read", "clipboard-write"];
    const page = await open(`${process.env.ENDPOINT}/r/zig/packages/${HTTP}`, { permissions });
    const readme = page.getByRole("article", { name: "README" });
    await readme.getByText("Press here").click();
    assert.deepEqual(await readme.getByRole("link").allTextContents(), ["the guide"]);
    assert.equal(await page.evaluate(() => globalThis.ran), undefined);
    await page.getByRole("img", { name: "3 downloads in the last 30 days" }).waitFor();
    await region(page, "Related packages").getByRole("link", { name: "acme/zquic" }).waitFor();
    await look(page, "package");
    await page.getByRole("button", { name: "Copy install command" }).click();
    const command = `zig fetch --save ${process.env.ENDPOINT}/r/zig/packages/${HTTP}/download/1.1.0.tar.gz`;
    await becomes(() => page.evaluate(() => navigator.clipboard.readText()), command);
  },
);

walk("the tabs list notes newest first, dependencies, dependents and comments", async (open) => {
  const page = await open(`${SITE}packages/${HTTP}?tab=versions`);
  const notes = await items(page, "Versions").getByRole("listitem").allTextContents();
  assert.deepEqual(notes, ["Adds HTTP/3", "First stable release"]);
  await look(page, "versions");
  await page.getByRole("link", { name: "1.0.0" }).click();
  await page.getByText("This version is deprecated. It leaks sockets.").waitFor();
  assert.equal(await page.getByRole("region", { name: "Install" }).count(), 0);
  await openTab(page, "Dependencies");
  await items(page, "Dependencies").getByRole("link", { name: "acme/zquic" }).waitFor();
  await look(page, "dependencies");
  await openTab(page, "Dependents");
  await items(page, "Packages").getByRole("link", { name: "tools/fetch" }).waitFor();
  await openTab(page, "Comments");
  await page.getByText("Does it <b>stream</b> bodies?").waitFor();
  await look(page, "comments");
});

walk("searching and filtering work without script", async (open) => {
  const page = await open(SITE, { javaScriptEnabled: false, viewport: PHONE });
  await page.getByRole("searchbox").fill("http");
  await page.keyboard.press("Enter");
  await page.getByRole("textbox", { name: "Keyword" }).fill("server");
  await page.getByRole("button", { name: "Apply" }).click();
  await page.getByText("1 package", { exact: true }).waitFor();
  await page.getByRole("link", { name: HTTP }).click();
  await page.getByText("zig fetch --save").waitFor();
  assert.equal(await page.getByRole("button", { name: "Copy" }).count(), 0);
});

walk("a private repository opens with a key, and long names fit a phone", async (open) => {
  await call(await openAs(open, ANNA), "POST", API, { name: "builds", format: "files" });
  const name = "w".repeat(100);
  await must("PUT", `/r/builds/${name}/${name}/${name}`, { body: "bytes" });
  const httpCredentials = { username: ROOT.name, password: ROOT.password };
  const page = await open(undefined, { httpCredentials, viewport: PHONE });
  for (const path of ["", "search", `packages/${name}`]) {
    const response = await page.goto(`${process.env.ENDPOINT}/r/builds/-/web/${path}`);
    assert.equal(response.status(), 200);
    await checkPhoneLayout(page, `long names at /${path}`);
  }
  expect(page, /status of 404/);
  await page.goto(`${process.env.ENDPOINT}/r/builds/-/web/packages/missing`);
  await heading(page, "Not found");
  await look(page, "error");
});
