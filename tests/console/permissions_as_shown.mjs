// The pages for users, keys, sessions and limits grant, keep and report what they show.

import assert from "node:assert/strict";

import { ANNA, CONSOLE, becomes, call, expect, go, openAs, walk } from "./browser.mjs";

const button = (scope, name) => scope.getByRole("button", { name, exact: true });
const textbox = (scope, name) => scope.getByRole("textbox", { name });

walk("a typed folder grants only itself, and each new key is shown, audited and has its state", async (open) => {
  const page = await openAs(open, ANNA, "/users");
  const dialog = page.getByRole("dialog");
  for (const [name, folder] of [["first", "reports"], ["second", " s3://logs/reports "]]) {
    await button(page, "Create user").click();
    await textbox(dialog, "Username").fill(name);
    await dialog.getByRole("checkbox", { name: "Console password" }).uncheck();
    await dialog.getByRole("checkbox", { name: "Create an access key" }).check();
    await dialog.getByRole("combobox", { name: "Bucket" }).fill("logs");
    await textbox(dialog, "Folder").fill(folder);
    await dialog.getByText("s3://logs/reports/", { exact: true }).waitFor();
    await button(dialog, "Create").click();
    await dialog.waitFor({ state: "detached" });
    assert.equal((await call(page, "GET", `/api/v1/users/${name}`)).grants[0].prefix, "reports/");
  }
  const secrets = page.getByRole("region", { name: "Access key created" });
  await becomes(() => secrets.count(), 2);
  await button(secrets.last(), "Done").click();
  await becomes(() => secrets.count(), 1);
  await secrets.getByText("first", { exact: true }).waitFor();

  const [{ id }] = (await call(page, "GET", "/api/v1/access-keys?user=first")).keys;
  const { entries } = await call(page, "GET", `/api/v1/audit?target=${id}`);
  assert.ok(entries.some(({ action }) => action === "iam:CreateAccessKey"));
  await call(page, "PUT", "/api/v1/users/first", { active: false, groups: [], policies: [] });
  await go(page, "/keys");
  await page.getByRole("row", { name: id }).getByText("Owner disabled").waitFor();
});

walk("a user's form keeps a stored prefix, and conflicts with an edit of its policy", async (open) => {
  const page = await openAs(open, ANNA);
  const grants = [{ bucket: "logs", prefix: "2026-", read: true }];
  await call(page, "POST", "/api/v1/users", { name: "dated", grants });
  await page.goto(`${CONSOLE}/users?user=dated`);
  await button(page, "Edit dated").click();
  const dialog = page.getByRole("dialog");
  await dialog.getByText("s3://logs/2026-", { exact: true }).waitFor();
  const policy = "/api/v1/policies/bucket-access-dated";
  const { text } = await call(page, "GET", policy);
  await call(page, "PUT", policy, { text: text.replace("2026-", "2026-12-") });
  expect(page, /status of 4\d\d .*\/users\/dated$/);
  await button(dialog, "Save").click();
  await dialog.getByText("logs/2026-12- (Read").waitFor();
});

walk("the simulator's result belongs to its input", async (open) => {
  const page = await openAs(open, ANNA, "/policies");
  await call(page, "POST", "/api/v1/users", { name: "viewer", policies: ["readonly"] });
  const card = page.getByRole("region", { name: "Policy simulator" });
  const [resource, simulate] = [textbox(card, "Resource"), button(card, "Simulate")];
  const result = () => card.getByRole("status").innerText();
  await textbox(card, "Username or access key").fill("viewer");
  await card.getByRole("combobox", { name: "Action" }).fill("s3:GetObject");
  for (const typed of ["s3://photos/harbour.jpg", "/photos/harbour.jpg"]) {
    await resource.fill(typed);
    await becomes(result, "");
    await simulate.click();
    await card.getByText("Allowed by statement").waitFor();
  }

  const { promise: released, resolve: release } = Promise.withResolvers();
  await page.route("**/access-checks", (route) => released.then(() => route.continue()));
  await simulate.click();
  await resource.fill("logs/other");
  release();
  await becomes(() => simulate.isEnabled(), true);
  assert.equal(await result(), "", "the late response is dropped");

  await card.getByRole("combobox", { name: "Action" }).fill("iam:CreateAccessKey");
  await card.getByText("Such as user/anna").waitFor();
  await resource.fill("user/viewer");
  await simulate.click();
  await card.getByText("users manage their own credentials").waitFor();
});

walk("a user without a policy sees and revokes only their own sessions", async (open) => {
  const admin = await openAs(open, ANNA);
  const user = { ...ANNA, name: "plain" };
  await call(admin, "POST", "/api/v1/users", user);
  const phone = await openAs(open, user);
  const page = await openAs(open, user, "/sessions");
  const rows = page.locator("tbody").getByRole("row");
  await becomes(() => rows.count(), 2);
  await rows.filter({ hasNotText: "Current" }).getByRole("button").click();
  await button(page.getByRole("dialog"), "Revoke session").click();
  await becomes(() => rows.count(), 1);
  await assert.rejects(call(phone, "GET", "/api/v1/me"), /: 401 /);
  const { session } = await call(admin, "GET", "/api/v1/me");
  await assert.rejects(call(page, "DELETE", `/api/v1/sessions/${session}`), /: 403 /);
});

walk("a quota is saved only over the one that was shown, and is removed in its dialog", async (open) => {
  const page = await openAs(open, ANNA, "/limits");
  const [dialog, path] = [page.getByRole("dialog"), "/api/v1/buckets/logs/quota"];
  await button(page, "Set quota").click();
  await textbox(dialog, "Bucket").fill("logs");
  await textbox(dialog, "Quota").fill("1 GiB");
  expect(page, /ERR_FAILED/);
  // The server saves the quota, but the response is lost.
  await page.route(`**${path}`, async (route) => {
    if (route.request().method() !== "PUT") return route.continue();
    await call(page, "PUT", path, route.request().postDataJSON());
    return route.abort();
  });
  await button(dialog, "Save").click();
  await dialog.getByRole("alert").waitFor();
  await page.unroute(`**${path}`);
  await button(dialog, "Save").click();
  await dialog.getByText("already has a limit").waitFor();
  await button(dialog, "Cancel").click();

  await button(page, "Edit the limit of logs").click();
  await call(page, "PUT", path, { bytes: 5_000_000 });
  await button(dialog, "Save").click();
  await dialog.getByText("changed this setting").waitFor();
  assert.equal((await call(page, "GET", path)).bytes, 5_000_000);
  await button(dialog, "Remove the limit of logs").click();
  await call(page, "PUT", path, { bytes: 6_000_000 });
  await button(dialog, "Remove").click();
  await dialog.getByText("changed this setting").waitFor();
  assert.equal((await call(page, "GET", path)).bytes, 6_000_000);
  await page.reload();
  await button(page, "Remove the limit of logs").click();
  await button(dialog, "Remove").click();
  await becomes(async () => (await call(page, "GET", path)).bytes, null);
});

walk("a user is not deleted with more keys than the confirmation counted", async (open) => {
  const page = await openAs(open, ANNA);
  const user = { ...ANNA, name: "leaver" };
  await call(page, "POST", "/api/v1/users", user);
  await page.goto(`${CONSOLE}/users?user=leaver`);
  await button(page, "Delete leaver").click();
  await call(await openAs(open, user), "POST", "/api/v1/access-keys", {});
  await button(page.getByRole("dialog"), "Delete").click();
  await page.getByText("nothing was deleted").waitFor();
  assert.equal((await call(page, "GET", "/api/v1/users/leaver")).keys, 1);
});
