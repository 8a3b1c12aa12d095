// Every page in light, dark and on a phone, as `target/screenshots/index.html` shows them.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";

import {
  ANNA, ROOT, becomes, expect, fitsWidth, go, heading, look, openAs, signIn, walk,
} from "./browser.mjs";
import { ROUTES } from "./routes.mjs";

const SOURCES = join(import.meta.dirname, "../../mgmt-ui/src");

walk("every page can be looked at, also at 200 % zoom", async (open) => {
  const page = await open("/signin");
  await heading(page, "Sign in");
  await look(page, "signin");
  await signIn(page, ANNA);
  await page.getByRole("navigation", { name: "Main" }).waitFor();
  for (const [name, path, title] of ROUTES) {
    await go(page, path);
    await heading(page, title);
    // The gallery shows a placeholder on purpose.
    if (name !== "gallery") await becomes(() => page.locator("[aria-busy=true]").count(), 0);
    // Zooming a window of 1280 by 800 px to 200 % halves its size in CSS pixels.
    await page.setViewportSize({ width: 640, height: 400 });
    await fitsWidth(page, `${name} at 200 %`);
    await look(page, name);
    // Another theme or width must not cost what somebody has written.
    if (name === "gallery") assert.match(await page.locator("#policy").inputValue(), /Statement/);
  }
}, { timeout: 400_000 });

walk("whoever has no password yet can look at Welcome", async (open) => {
  const page = await openAs(open, ROOT, "/welcome");
  await page.getByRole("heading", { name: "Welcome" }).waitFor();
  await look(page, "welcome-by-key");
});

walk("whoever has a bucket gets another access key for it", async (open) => {
  const page = await open("/welcome");
  await signIn(page, ANNA);
  await heading(page, "Welcome");
  expect(page, /status of 409 .*\/api\/v1\/buckets$/);
  await page.getByRole("textbox", { name: "Bucket name" }).fill("photos");
  await page.getByRole("button", { name: "Create", exact: true }).click();
  await heading(page, "Access key created");
});

// A page that is not in the list would have no picture, and nobody would notice.
walk("the list of pages is whole", async () => {
  const known = new Set([...ROUTES.map(([, path]) => path), "/signin"]);
  const table = await readFile(join(SOURCES, "app.rs"), "utf8");
  const paths = [...table.matchAll(/^ +\("(\/[^"]*)", /gm)].map(([, path]) => path);
  assert.ok(paths.length >= 4, `only ${paths.length} routes were found in mgmt-ui`);
  // `/buckets/:bucket` is shown with a bucket of the store.
  const isKnown = (path) => {
    const pattern = new RegExp(`^${path.replace(/\*\w+/, ".+").replace(/:\w+/, "[^/]+")}$`);
    return [...known].some((one) => pattern.test(one));
  };
  const missing = paths.filter((path) => !isKnown(path));
  assert.deepEqual(missing, [], "add them to tests/console/routes.mjs");
});
