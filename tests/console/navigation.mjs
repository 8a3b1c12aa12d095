// Getting around: URLs, Back, the drawer and long tables on a phone, and the manual.

import assert from "node:assert/strict";

import {
  ANNA, CONSOLE, PHONE, becomes, call, checkPhoneLayout, go, heading, look, openAs, please, walk,
} from "./browser.mjs";

const scrollOffset = (page) => page.evaluate(() => Math.round(scrollY));

walk("a path with a trailing slash leads to the page", async (open) => {
  const page = await openAs(open, ANNA, "/policies/readonly/");
  await heading(page, "readonly");
  assert.equal(page.url(), `${CONSOLE}/policies/readonly`);
  for (const [path, title, url] of [
    ["/keys/", "Access keys", "/keys"],
    ["/users/?find=anna", "Users", "/users?find=anna"],
    ["/buckets/photos/?prefix=2026/", "photos", "/buckets/photos?prefix=2026/"],
  ]) {
    await go(page, path);
    await becomes(() => page.title(), `${title} · Coffer`);
    assert.equal(page.url(), `${CONSOLE}${url}`);
  }
  await page.getByRole("link", { name: "bridge.jpg" }).waitFor();
});

walk("on a phone, long tables leave every control within reach", async (open) => {
  await please("buckets 40");
  const page = await openAs(open, ANNA, undefined, { viewport: PHONE });
  for (let number = 0; number < 25; number += 1) {
    const name = `service-account-with-a-rather-long-name-${number}`;
    await call(page, "POST", "/api/v1/users", { name, policies: ["readonly", "auditor"] });
    await call(page, "POST", "/api/v1/access-keys", { user: name });
    await call(page, "PUT", `/s3/logs/${"a-long-name-".repeat(8)}${number}.txt`, "text");
  }
  await page.goto(`${CONSOLE}/buckets/logs`);
  const drawer = page.getByRole("complementary", { name: "Sections" });
  const checkTable = async (name) => {
    await page.getByRole("row").nth(20).waitFor();
    await checkPhoneLayout(page, name);
    await page.getByRole("row").last().scrollIntoViewIfNeeded();
  };
  await checkTable("objects");
  for (const name of ["Users", "Access keys", "Audit log", "Buckets"]) {
    await page.getByRole("button", { name: "Menu", exact: true }).click();
    await drawer.getByRole("link", { name, exact: true }).click();
    await drawer.waitFor({ state: "hidden" });
    await heading(page, name);
    await checkTable(name);
  }

  // Back returns to the same row, although the table is loaded again.
  const offset = await scrollOffset(page);
  assert.ok(offset > PHONE.height, `the table ends at ${offset} px`);
  await page.getByRole("row").last().getByRole("link").first().click();
  await heading(page, "photos");
  await page.goBack();
  await becomes(() => scrollOffset(page), offset);

  await page.getByRole("button", { name: "Menu", exact: true }).click();
  await checkPhoneLayout(page, "drawer", { picture: true });
  await page.keyboard.press("Escape");
  await drawer.waitFor({ state: "hidden" });

  // A dialog that is taller than the screen, as it is beside an on-screen keyboard.
  await page.setViewportSize({ ...PHONE, height: 360 });
  await go(page, "/users?new=yes");
  const cancel = await page.getByRole("dialog").getByRole("button", { name: "Cancel" }).boundingBox();
  assert.ok(cancel.y + cancel.height <= 360, "the dialog's footer is in view");
  await checkPhoneLayout(page, "dialog", { picture: true });
});

walk("the manual is searched and read without leaving the server", async (open) => {
  const page = await openAs(open, ANNA);
  const requests = [];
  page.on("request", (request) => requests.push(request.url()));
  const downloads = () => requests.filter((url) => url.includes("/assets/manual-")).length;
  await page.goto(CONSOLE);
  await heading(page, "Healthy");
  assert.equal(downloads(), 0, "the manual is loaded on demand");
  await page.getByRole("link", { name: "Documentation", exact: true }).click();
  const main = page.getByRole("main");
  await main.getByRole("link", { name: "Backup and restore" }).waitFor();
  const paths = await main.getByRole("link").evaluateAll((all) => all.map((a) => a.pathname));
  assert.ok(paths.length > 20 && !paths.some((path) => path.includes("decisions")), `${paths}`);
  const groups = await main.getByRole("heading", { level: 2 }).allTextContents();
  assert.deepEqual(groups, ["Start", "Guides", "S3", "Identity", "Packages", "Operations", "Reference"]);

  await page.getByRole("searchbox", { name: "Search the documentation" }).fill("minio server settings");
  await main.getByRole("link", { name: "Moving from MinIO › Server settings" }).waitFor();
  await look(page, "search");
  await main.getByRole("link", { name: "Moving from MinIO › Server settings" }).click();
  await heading(page, "Server settings");
  await main.getByRole("link", { name: "TLS", exact: true }).click();
  const isAtTop = async () => Math.abs((await page.locator("#tls").boundingBox()).y) < 100;
  await becomes(isAtTop, true);
  assert.equal(page.url(), `${CONSOLE}/manual/operations/settings#tls`);

  // Every link between pages leads to a page, and to an anchor on it.
  const [targets, links] = [new Set(), new Set()];
  for (const path of paths) {
    await go(page, path);
    const article = page.locator(`article[data-path="${path}"]`);
    await article.locator("h1").waitFor();
    const found = await article.evaluate((root) => ({
      ids: [...root.querySelectorAll("[id]")].map(({ id }) => id),
      links: [...root.querySelectorAll("a[href^='/']")].map((link) => link.getAttribute("href")),
    }));
    for (const target of [path, ...found.ids.map((id) => `${path}#${id}`)]) targets.add(target);
    for (const link of found.links) links.add(link);
  }
  assert.ok(links.size > 50, `only ${links.size} links`);
  assert.deepEqual([...links].filter((link) => !targets.has(link)), []);
  assert.equal(downloads(), 1);
  assert.deepEqual(requests.filter((url) => !url.startsWith(CONSOLE)), []);

  await page.goto(`${CONSOLE}/manual/operations/docker`);
  await page.locator(".crumbs").getByText("Docker and Compose").waitFor();

  await page.goto(`${CONSOLE}/manual/operations/settings#tls`);
  await page.locator('article[data-path="/manual/operations/settings"]').waitFor();
  await becomes(isAtTop, true);
});

walk("unsaved edits are kept unless the user agrees to discard them", async (open) => {
  const page = await openAs(open, ANNA);
  const text = JSON.stringify({ Statement: { Effect: "Allow", Action: "s3:*", Resource: "*" } });
  await call(page, "POST", "/api/v1/policies", { name: "draft", text });
  await page.goto(`${CONSOLE}/policies`);
  await page.getByRole("link", { name: "draft" }).click();
  const editor = page.getByRole("textbox", { name: "Policy" });
  await editor.fill("edited");
  const answer = async (navigate, choice) => {
    const answered = page.waitForEvent("dialog").then((dialog) => dialog[choice]());
    await Promise.all([navigate(), answered]);
  };
  const followLink = () => page.getByRole("link", { name: "Overview" }).click();
  for (const navigate of [followLink, () => page.evaluate(() => history.back())]) {
    await answer(navigate, "dismiss");
    await becomes(() => page.evaluate(() => location.pathname), "/policies/draft");
    assert.equal(await editor.inputValue(), "edited");
  }
  await answer(followLink, "accept");
  await heading(page, "Healthy");
});
