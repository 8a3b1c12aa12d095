// What the console keeps and reports when a session ends, a page is reloaded, or a drive or site fails.

import assert from "node:assert/strict";

import { ANNA, ROOT, becomes, call, expect, go, heading, openAs, signIn, walk } from "./browser.mjs";
import { refresh } from "./listing.mjs";

const button = (within, name) => within.getByRole("button", { name, exact: true });

/** Ends the page's session from another administrator's. */
async function revoke(page, admin) {
  const { session } = await call(page, "GET", "/api/v1/me");
  await call(admin, "DELETE", `/api/v1/sessions/${session}`);
}

walk("a draft outlives its session, for the same user only", async (open) => {
  const [page, admin] = [await openAs(open, ANNA, "/cluster"), await openAs(open, ROOT)];
  expect(page, /status of 401/);
  await button(page, "Add drive").click();
  const draft = page.getByRole("dialog", { name: "Add drive" }).getByRole("textbox");
  await draft.fill("/mnt/draft");
  const reason = page.getByText("Your session has expired or was revoked.");

  await revoke(page, admin);
  await refresh(page);
  await reason.waitFor();
  await page.keyboard.press("Escape");
  assert.equal(await draft.count(), 0, "the page is hidden");
  await signIn(page, ANNA);
  await reason.waitFor({ state: "detached" });
  assert.equal(await draft.inputValue(), "/mnt/draft");

  await revoke(page, admin);
  await refresh(page);
  await signIn(page, ROOT);
  await reason.waitFor({ state: "detached" });
  await heading(page, "Nodes and drives");
  assert.equal(await page.locator("dialog").count(), 0);
});

walk("a reload during the speed test leaves no bucket", async (open) => {
  const page = await openAs(open, ANNA, "/help");
  expect(page, /ERR_(ABORTED|FAILED)/);
  const leftovers = async () => (await call(page, "GET", "/api/v1/buckets?prefix=coffer-doctor-")).buckets.length;
  await page.route("**/api/v1/diagnostics/**", (route) => route.fulfill({ json: { results: [] } }));
  // The upload never gets a response.
  await page.route("**/s3/coffer-doctor-*/test", (route) => route.request().method() === "PUT" || route.continue());
  await button(page, "Run speed test").click();
  await becomes(leftovers, 1);
  await page.reload();
  await becomes(leftovers, 0);
});

walk("an offline drive has its own time, and can be replaced", async (open) => {
  const page = await openAs(open, ANNA, "/buckets", { timezoneId: "UTC" });
  const json = await call(page, "GET", "/api/v1/nodes?details=true");
  const [drive] = json.nodes[0].drives;
  Object.assign(drive, { state: "missing", why: "it is gone", offlineSince: Date.UTC(2026, 1, 3, 4, 5, 6) });
  await page.route("**/api/v1/nodes?*", (route) => route.fulfill({ json }));
  const added = [];
  await page.route("**/api/v1/drives", (route) => {
    if (route.request().method() !== "POST") return route.continue();
    added.push(route.request().postDataJSON().path);
    return route.fulfill({ status: 204 });
  });
  await go(page, "/cluster");
  await page.getByText("offline. Since 2026-02-03 04:05:06").waitFor();
  await page.getByRole("button", { name: /^Drive 0 / }).click();
  await button(page, "Replace").click();
  await button(page.getByRole("dialog", { name: "Replace drive 0" }), "Replace").click();
  await becomes(() => added, [drive.path]);
});

walk("only root is offered Pair", async (open) => {
  const page = await openAs(open, ANNA, "/site");
  await page.getByText("To pair it, sign in with the root key.").waitFor();
  assert.equal(await button(page, "Pair with a standby").count(), 0);
});

walk("a lost standby is the one in red, and kept changes can still be put back", async (open) => {
  const page = await openAs(open, ROOT, "/buckets");
  const json = await call(page, "GET", "/api/v1/site");
  json.kept = [{ name: "coffer-kept-1-a", bytes: 9 }];
  await page.route("**/api/v1/site", (route) => route.fulfill({ json }));
  await go(page, "/site");
  await button(page, "Pair with a standby").waitFor();
  await button(page, "Put back kept changes").waitFor();

  json.pair = {
    this: { url: "https://a.example", role: "primary", error: "connection refused" },
    other: { url: "https://b.example", role: "unknown" },
    copy: "cutOff",
    lagSeconds: 9,
    backlog: 0,
    pendingBuckets: 0,
    failedKeys: 0,
    failures: [],
    differentSettings: [],
    rehearsal: [],
  };
  await refresh(page);
  await page.getByRole("group", { name: "Lag" }).getByText("Cut off").waitFor();
  await page.getByRole("row", { name: /^Other site.*Unreachable.*Connection refused/ }).waitFor();
  assert.equal(await page.getByRole("row", { name: /^This site/ }).locator(".bad").count(), 0);
  await button(page, "Discard kept changes").waitFor();
});
