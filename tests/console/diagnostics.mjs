// Live requests, the speed test and the support bundle. The proxy check is in proxy.mjs.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";

import { ANNA, ROOT, TENANT, call, look, openAs, please, session, walk } from "./browser.mjs";

walk("a denied request appears alone, with the statement that denied it", async (open) => {
  const page = await openAs(open, ANNA, "/requests");
  const Statement = { Sid: "NoPhotos", Effect: "Deny", Action: "s3:GetObject", Resource: "arn:aws:s3:::photos/*" };
  const user = { name: "intern", password: "a long enough phrase" };
  await call(page, "POST", "/api/v1/policies", { name: "fence", text: JSON.stringify({ Statement }) });
  await call(page, "POST", "/api/v1/users", { ...user, policies: ["readonly", "fence"] });
  const [, send] = await session(open, user);
  await page.getByRole("combobox", { name: "Status" }).selectOption("4xx");
  await page.reload();
  await page.getByText("Recording").waitFor();

  await please("read 3");
  assert.equal(await send("GET", "/s3/photos/harbour.jpg"), 403);
  const rows = page.locator("tbody tr");
  await rows.getByText("Denied by statement “NoPhotos” of the policy fence.").waitFor();
  assert.equal(await rows.count(), 1);
  await look(page, "denied");
  await page.getByRole("button", { name: "Pause" }).click();
  await page.getByText("Paused").waitFor();
  await rows.getByRole("button", { name: "GetObject" }).click();
  await page.getByRole("dialog").getByText(/^[0-9A-F]{16}$/).waitFor();
});

walk("the speed test leaves nothing behind, and the bundle has no secret", async (open) => {
  const page = await openAs(open, ANNA, "/help");
  const buckets = async () => (await call(page, "GET", "/api/v1/buckets")).buckets.map((it) => it.name);
  const before = await buckets();
  await page.getByRole("button", { name: "Run speed test" }).click();
  await page.getByRole("row", { name: /^Drive .*B\/s.*B\/s/ }).waitFor();
  await page.getByRole("row", { name: /^S3 .*B\/s.*B\/s/ }).waitFor();
  assert.deepEqual(await buckets(), before);

  const saved = page.waitForEvent("download");
  await page.getByRole("button", { name: "Download bundle" }).click();
  const text = await readFile(await (await saved).path(), "utf8");
  const { overview, settings, speeds } = JSON.parse(text);
  assert.deepEqual([overview.state, settings.settings[0].key, speeds.length], ["serving", "drives", 2]);
  const [cookie] = await page.context().cookies();
  for (const secret of [ANNA.password, ROOT.password, TENANT.password, cookie.value]) assert.ok(!text.includes(secret));
});
