// The first page: its sentence and figures are true, damage is named, and only those who may see
// the server's state ask for it.

import assert from "node:assert/strict";

import {
  ANNA, CONSOLE, TENANT, call, expect, go, heading, look, openAs, please, signIn, until, walk,
} from "./browser.mjs";

const HEALTHY = "Healthy";

walk("requests are counted within 20 seconds", async (open) => {
  const page = await open("/");
  await signIn(page, ANNA);
  await heading(page, HEALTHY);
  for (const name of ["Capacity", "Throughput", "Latency (p99)", "Largest buckets", "Alerts"]) {
    await page.getByRole("region", { name }).waitFor();
  }
  const figure = page.getByRole("region", { name: "Requests" });
  const before = await figure.innerText();
  const { traffic } = await call(page, "GET", "/api/v1/overview");
  await please("read 100");
  const took = await until("another figure", async () => {
    const now = await call(page, "GET", "/api/v1/overview");
    const rose = now.traffic.requests >= traffic.requests + 100;
    return rose && (await figure.innerText()) !== before;
  }, 20_000);
  console.log(`# counted after ${(took / 1000).toFixed(1)} s`);
  await look(page, "healthy");
});

walk("each thing that needs somebody has its next step", async (open) => {
  const page = await open("/");
  await signIn(page, ANNA);
  const needs = page.getByRole("region", { name: "Alerts" });
  await needs.getByText("One drive and no backup").waitFor();
  assert.equal(await needs.getByRole("link", { name: "Create backup" }).getAttribute("href"), "/backups");
  // Nobody is on the way between two programs of one machine.
  assert.equal(await needs.getByRole("button", { name: "Set up TLS" }).count(), 0);
});

walk("another account sees its own lines and no state of the server", async (open) => {
  const page = await open("/signin");
  const asked = [];
  page.on("request", (request) => asked.push(new URL(request.url()).pathname));
  await signIn(page, TENANT);
  await heading(page, "Buckets");
  await page.getByRole("link", { name: "Connect", exact: true }).click();
  await heading(page, `Signed in as ${TENANT.name}`);
  const lines = page.getByRole("region", { name: "Shell commands" });
  await lines.getByText("YOUR-SECRET").waitFor();
  const access = page.getByRole("navigation", { name: "Access" });
  await access.getByRole("link", { name: "Users" }).click();
  await access.getByRole("link", { name: "Sessions" }).waitFor();
  const main = page.getByRole("navigation", { name: "Main" });
  assert.equal(await main.getByRole("link", { name: "Overview" }).count(), 0);
  await look(page, "tenant");
  assert.ok(!asked.includes("/api/v1/overview"), "a question that can only be refused");
});

walk("a restricted user lands on something that they may use", async (open) => {
  const admin = await openAs(open, ANNA);
  const allow = (Action, Resource = "*") => ({ Effect: "Allow", Action, Resource });
  // Neither the public bucket nor the wildcard of its policy gives anybody a place to land.
  await call(admin, "DELETE", "/s3/logs?publicAccessBlock");
  const Statement = { ...allow("*", "arn:aws:s3:::logs/*"), Principal: "*" };
  await call(admin, "PUT", "/s3/logs?policy", JSON.stringify({ Statement }));
  const page = await open();
  const landsOn = async (name, more, text) => {
    const user = { name, password: "a long enough phrase" };
    await call(admin, "POST", "/api/v1/users", { ...user, ...more });
    // The previous user's page must not poll while the session changes.
    await page.goto("about:blank");
    await call(page, "POST", "/api/v1/session", user);
    await page.goto(CONSOLE);
    await page.getByRole("main").getByText(text, { exact: typeof text === "string" }).first().waitFor();
  };
  const policy = async (name, ...Statement) => {
    await call(admin, "POST", "/api/v1/policies", { name, text: JSON.stringify({ Statement }) });
    return { policies: [name] };
  };
  await landsOn("newcomer", {}, /^You do not have access to any bucket/);
  await landsOn("installer", await policy("install", allow("coffer:ReadPackage")), "Packages");
  await landsOn("operator", await policy("limits", allow("coffer:ListLimits")), "Limits");
  await landsOn("watcher", await policy("watch", allow("coffer:GetOverview")), "How to fix");
  assert.equal(await page.getByRole("main").locator('a.btn[href="/backups"]').count(), 0);
  // Knowing the names of buckets opens none of them.
  await landsOn("keeper", await policy("targets", allow(["coffer:ListTargets", "s3:ListAllMyBuckets"])), "Targets");
  expect(page, /status of 403 .*\/buckets\/photos/);
  const grants = [{ bucket: "photos", prefix: "2026/", read: true, write: false, list: true }];
  await landsOn("viewer", { grants }, "bridge.jpg");
  await call(admin, "DELETE", "/s3/logs?policy");
});

walk("the checklist follows the server's state, and goes when it is done or dismissed", async (open) => {
  const page = await openAs(open, ANNA, "/");
  const card = page.getByRole("region", { name: "Finish the setup" });
  await card.getByText("0 of 4 done").waitFor();
  for (const [step, section] of [
    ["Save the store key", "Off-site backups to S3"], ["Schedule a backup", "Scheduled backups"], ["Turn on TLS", "TLS"],
  ]) {
    await card.getByRole("link", { name: step }).click();
    await heading(page, section);
    await go(page, "/");
  }

  // A restart for each setting would take too long.
  const { settings } = await call(page, "GET", "/api/v1/settings");
  const storeKey = await call(page, "GET", "/api/v1/store-key");
  await page.route("**/api/v1/settings", (route) => route.fulfill({ json: { settings } }));
  await page.route("**/api/v1/store-key", (route) => route.fulfill({ json: storeKey }));
  const reopen = async () => {
    await go(page, "/connect");
    await heading(page, /^Signed in/);
    await go(page, "/");
    await heading(page, HEALTHY);
  };
  for (const key of ["backup.schedule", "acme.domains"]) settings.find((it) => it.key === key).value = "set";
  storeKey.onDrives = false;
  await reopen();
  await card.getByText("3 of 4 done").waitFor();
  await look(page, "checklist");
  const list = await call(page, "GET", "/api/v1/alerts");
  list.settings.mail = ["ops@example.com"];
  await page.route("**/api/v1/alerts", (route) => route.fulfill({ json: list }));
  const lastRead = page.waitForResponse("**/api/v1/backups/state");
  await reopen();
  await (await lastRead).finished();
  await page.evaluate(() => new Promise(requestAnimationFrame));
  assert.equal(await card.count(), 0);

  list.settings.mail = [];
  await reopen();
  await card.getByRole("button", { name: "Dismiss" }).click();
  await card.waitFor({ state: "detached" });
  const asked = [];
  page.on("request", (request) => asked.push(new URL(request.url()).pathname));
  await page.reload();
  await heading(page, HEALTHY);
  assert.ok(!asked.includes("/api/v1/settings"), "the checklist is loaded again");
});

// The last one: the damage stays.
walk("a damaged object is named, with what to do", async (open) => {
  const page = await open("/");
  await signIn(page, ANNA);
  await heading(page, HEALTHY);
  expect(page, /ERR_(CONNECTION_\w+|EMPTY_RESPONSE|SOCKET_NOT_CONNECTED)/);
  expect(page, /status of 503/);
  await please("damage photos/harbour.jpg");
  await heading(page, "Degraded: corrupted data found");
  const needs = page.getByRole("region", { name: "Alerts" });
  await needs.getByRole("button", { name: "How to fix" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByText("photos/harbour.jpg").first().waitFor();
  await dialog.getByText("coffer store check").first().waitFor();
  await look(page, "damaged");
});
