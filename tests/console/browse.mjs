// The object browser acts on exactly what it shows, and offers only what can work.

import assert from "node:assert/strict";

import { ANNA, becomes, call, expect, go, openAs, walk } from "./browser.mjs";
import { act, button, completed, confirmDelete, count, link, names, put, refresh } from "./listing.mjs";

const policy = (...Statement) => JSON.stringify({ Version: "2012-10-17", Statement });

walk("a delete waits for its count, and keeps deselected and later objects", async (open) => {
  const page = await openAs(open, ANNA, "/buckets/logs?prefix=work/");
  for (const name of ["a", "b", "c", "kept/d"]) await put(page, "logs", `work/${name}`, "x");
  await refresh(page);
  const bar = page.getByRole("group", { name: "Selection" });
  await page.getByLabel("Select a", { exact: true }).check();
  await button(bar, "Select all under this prefix").click();
  await page.getByLabel("Select b", { exact: true }).uncheck();
  await page.getByLabel("Select kept/", { exact: true }).uncheck();
  await bar.getByText("All but 2 selected: 2 objects, 2 B").waitFor();

  expect(page, /ERR_FAILED .*\/count$/);
  await page.route("**/logs/count", (route) => route.abort());
  const dialog = await act(page, "Delete");
  await dialog.getByText("Count unavailable").waitFor();
  assert.ok(await button(dialog, "Delete").isDisabled());
  await page.unroute("**/logs/count");
  await dialog.getByText("2 objects, 2 B").waitFor();
  await put(await openAs(open, ANNA), "logs", "work/later", "x");
  await confirmDelete(dialog);
  await completed(page, "Skipped: work/later", "Partly done");
  await becomes(() => names(page), ["kept/", "b", "later"]);
});

walk("a move reads a pasted destination and says that it is public; a rename does not merge", async (open) => {
  const page = await openAs(open, ANNA);
  const block = { blockPublicAcls: false, ignorePublicAcls: false, blockPublicPolicy: false, restrictPublicBuckets: false };
  await call(page, "POST", "/api/v1/buckets", { name: "site" });
  await call(page, "PUT", "/api/v1/buckets/site/public-access-block", { block });
  await call(page, "PUT", "/s3/site?policy", policy(
    { Effect: "Allow", Principal: "*", Action: "s3:GetObject", Resource: "arn:aws:s3:::site/*" },
  ));
  for (const key of ["drafts/a", "final/a"]) await put(page, "backups", key, key);
  const browser = await openAs(open, ANNA, "/buckets/backups");

  const dialog = await act(browser, "Rename", "drafts/");
  await dialog.getByLabel("New name").fill("final");
  await button(dialog, "Rename").click();
  await dialog.getByText("A folder with this name already exists.").waitFor();
  await button(dialog, "Cancel").click();

  await act(browser, "Move");
  await dialog.getByLabel("Destination folder").fill("../up");
  await button(dialog, "Move").click();
  await dialog.locator("#destination-folder[aria-invalid=true]").waitFor();
  const slow = Promise.withResolvers();
  await browser.route(/\/api\/v1\/buckets\?.*prefix=site/, (route) => slow.promise.then(() => route.continue()));
  await dialog.getByLabel("Destination folder").fill(" s3://site/www ");
  await dialog.getByText("s3://site/www/", { exact: true }).waitFor();
  await becomes(() => button(dialog, "Move").isDisabled(), true);
  slow.resolve();
  await dialog.getByText("The destination bucket is public.").waitFor();
  await button(dialog, "Move").click();
  await completed(browser, "1 of 1 done");
  assert.equal((await count(page, "site", "www/drafts/a")).objects, 1);
});

walk("a search matches names in any composition, and a sorted listing stays current", async (open) => {
  const page = await openAs(open, ANNA, "/buckets/photos?recursive=yes&match=start&sort=size");
  const decomposed = "trip/E\u0301te\u0301.txt";
  for (const key of [decomposed, "\u00e9t\u00e9/other.txt"]) await put(page, "photos", key, "xx");
  await page.getByRole("searchbox").fill("\u00e9t\u00e9 ");
  await becomes(() => names(page), [decomposed]);
  await put(page, "photos", "z/\u00e9t\u00e9", "x");
  await refresh(page);
  await becomes(() => names(page), ["z/\u00e9t\u00e9", decomposed]);
});

walk("a user who may list one prefix is led there, and is offered nothing that fails", async (open) => {
  const admin = await openAs(open, ANNA);
  await put(admin, "logs", "pub/a.txt", "x");
  const text = policy(
    {
      Effect: "Allow", Action: "s3:ListBucket", Resource: "arn:aws:s3:::logs",
      Condition: { StringLike: { "s3:prefix": "pub/*" } },
    },
    { Effect: "Allow", Action: "s3:GetObject", Resource: "arn:aws:s3:::logs/*" },
    { Effect: "Deny", Action: "coffer:CreateShare", Resource: "arn:aws:s3:::logs/pub/*" },
  );
  await call(admin, "POST", "/api/v1/policies", { name: "pub", text });
  const user = { name: "guest", password: "four blue lamps tonight" };
  await call(admin, "POST", "/api/v1/users", { ...user, policies: ["pub"] });
  const page = await openAs(open, user, "/buckets");
  expect(page, /status of 403 .*\/api\/v1\/buckets\/logs(\/objects\?.*)?$/);
  await go(page, "/buckets/logs");
  await link(page, "a.txt").click();
  const panel = page.getByRole("complementary", { name: "a.txt" });
  await panel.getByRole("button", { name: "Share", exact: true, disabled: true }).waitFor();
  await becomes(() => page.locator(".bucket-tabs a").allInnerTexts(), ["Objects"]);
  await becomes(() => panel.locator(".tabs a").allInnerTexts(), ["Details"]);
});
