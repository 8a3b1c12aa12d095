// Every text of the console comes from its table: the test language puts each of them in brackets
// and makes it a third longer, so a text that was written into a page shows.

import assert from "node:assert/strict";

import {
  ANNA, CONSOLE, becomes, call, fitsWidth, go, heading, openAs, until, walk,
} from "./browser.mjs";
import { publishZig } from "./registry.mjs";
import { ROUTES } from "./routes.mjs";

walk("no text is missing in the table", async (open) => {
  const page = await open("/signin?lang=test");
  await page.getByRole("heading").first().waitFor();
  assert.deepEqual(await page.evaluate(bare), [], "/signin");

  await call(page, "POST", "/api/v1/session", ANNA);
  await page.goto(new URL("/gallery?lang=test", page.url()).href);
  await page.getByRole("heading").first().waitFor();
  for (const [name, path] of ROUTES) {
    const previous = await page.title();
    await go(page, path);
    await until(`the title of ${path}`, async () => (await page.title()) !== previous);
    await page.getByRole("main").getByRole("heading").first().waitFor();
    // The gallery shows a placeholder on purpose.
    if (name !== "gallery") await becomes(() => page.locator("[aria-busy=true]").count(), 0);
    assert.deepEqual(await page.evaluate(bare), [], path);
    await fitsWidth(page, `${path} with longer texts`);
  }
});

walk("no text of a declarative or Zig repository is missing in the table", async (open) => {
  const page = await openAs(open, ANNA);
  await call(page, "POST", "/api/v1/repositories", { name: "own", format: "declarative" });
  await call(page, "POST", "/api/v1/repositories/own/samples");
  await page.goto(`${CONSOLE}/packages/own?lang=test`);
  // One tab for each source file; the other descriptions share the code of `access`.
  const views = [
    ["/devices/thermostat", "Versions"], ["?tab=publish", "Publish a file"], ["?tab=routes", "Routes"],
    ["?tab=access", "Scopes"], ["?tab=schema", "Schema"], ["?tab=edit", "Templates"],
    ["?tab=upstreams", "Secrets"], ["?tab=maintenance", "Replication"],
  ];
  await checkViews(page, "own", views);

  await call(page, "POST", "/api/v1/repositories", { name: "zig", format: "zig" });
  await publishZig("zig", "acme/http", "1.0.0");
  await checkViews(page, "zig", [
    ["/acme/http", "Comments"], ["?tab=publish", "Publish a release"], ["?tab=aliases", "Proposals"],
    ["?tab=keys", "Trusted keys"], ["?tab=discovery", "Categories"], ["?tab=statistics", "Top queries"],
    ["?tab=settings", "Limits"],
  ]);
});

async function checkViews(page, repository, views) {
  for (const [path, title] of views) {
    await go(page, `/packages/${repository}${path}`);
    await heading(page, new RegExp(`^\\[${title}~`));
    await becomes(() => page.locator("[aria-busy=true]").count(), 0);
    assert.deepEqual(await page.evaluate(bare), [], path);
    await fitsWidth(page, `${path} with longer texts`);
  }
}

/** Runs in the page: visible texts without brackets, except data, code and figures. */
function bare() {
  const data = "[data-server], code, pre, script, style, noscript";
  const figure = /^[\d\s.,]*(([KMGTP]i)?B|ms|µs|s)$/u;
  const isText = (text) => /\p{L}/u.test(text) && !figure.test(text);
  const isBare = (text) => isText(text) && !/^\[.*\]$/su.test(text);
  const found = [];
  const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  while (texts.nextNode()) {
    const { parentElement: parent, data: text } = texts.currentNode;
    if (!parent.closest(data) && parent.checkVisibility() && isBare(text.trim())) {
      found.push(text.trim());
    }
  }
  for (const name of ["aria-label", "placeholder", "title", "alt"]) {
    for (const element of document.querySelectorAll(`body [${name}]`)) {
      const text = element.getAttribute(name).trim();
      if (!element.closest(data) && element.checkVisibility() && isBare(text)) {
        found.push(`${name}: ${text}`);
      }
    }
  }
  return found;
}
