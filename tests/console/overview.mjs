// The first page: its sentence and figures are true, damage is named, and only those who may see
// the server's state ask for it.

import assert from "node:assert/strict";

import {
  ANNA, TENANT, call, expect, heading, look, openAs, please, signIn, until, walk,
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
  await needs.getByText("No backup yet").waitFor();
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

walk("a user without buckets lands on the page that their policy opens", async (open) => {
  const admin = await openAs(open, ANNA);
  const text = JSON.stringify({ Statement: { Effect: "Allow", Action: "coffer:ReadPackage", Resource: "*" } });
  const user = { name: "installer", password: "a long enough phrase" };
  await call(admin, "POST", "/api/v1/policies", { name: "install", text });
  await call(admin, "POST", "/api/v1/users", { ...user, policies: ["install"] });
  await heading(await openAs(open, user, "/"), "Packages");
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
