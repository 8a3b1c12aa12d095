// Creating and deleting buckets, and a bucket's Settings tab.

import assert from "node:assert/strict";

import { ANNA, CONSOLE, becomes, call, expect, go, heading, look, openAs, walk } from "./browser.mjs";
import { button, card } from "./listing.mjs";

walk("a directly loaded bucket is emptied and deleted", async (open) => {
  const page = await openAs(open, ANNA, "/buckets/backups?tab=settings");
  const dialog = page.getByRole("dialog");
  const confirmation = dialog.getByRole("textbox", { name: "Type backups to confirm" });
  await button(page, "Delete bucket").click();
  await dialog.getByText("The bucket is not empty").waitFor();
  await button(dialog, "Close").click();

  await button(page, "Empty bucket").click();
  await dialog.getByText("Objects: 1. Total size: 3.8 MiB.").waitFor();
  await confirmation.fill("backup");
  await button(dialog, "Empty bucket").click();
  await dialog.getByText("Enter exactly: backups").waitFor();
  assert.equal((await call(page, "GET", "/api/v1/buckets/backups")).content.objects, 1);
  await confirmation.fill("backups");
  await button(dialog, "Empty bucket").click();
  await card(page, "Empty or delete").getByText("The bucket is empty.").first().waitFor();

  // A refresh of the page can cross the deletion.
  expect(page, /status of 404 .*\/buckets\/backups/);
  await button(page, "Delete bucket").click();
  await confirmation.fill("backups");
  await button(dialog, "Delete bucket").click();
  await heading(page, "Buckets");
  await becomes(() => page.locator("tbody .name [data-server]").allTextContents(), ["logs", "photos"]);
});

walk("public access changes one statement of the policy", async (open) => {
  const page = await openAs(open, ANNA, "/buckets/logs?tab=settings");
  const [dialog, policy] = [page.getByRole("dialog"), card(page, "Bucket policy")];
  const anonymous = async (key) => (await fetch(`${process.env.AWS_ENDPOINT_URL}/logs/${key}`)).status;
  const stored = async () => (await page.request.get(`${CONSOLE}/s3/logs?policy`)).text();
  const redBadge = (within) => within.locator(".state.bad", { hasText: "Public" });
  const Statement = [{
    Sid: "KeepMe", Effect: "Deny", Principal: "*", Action: "s3:GetObject",
    Resource: "arn:aws:s3:::logs/2026-12-02.txt",
  }];
  const original = JSON.stringify({ Version: "2012-10-17", Statement }, null, 2);

  const editor = policy.getByRole("textbox", { name: "Policy" });
  await button(policy, "Edit policy").click();
  await editor.fill(original.replace("GetObject", "GetObjet"));
  await policy.getByText("did you mean").first().waitFor();
  await editor.fill(original);
  await button(policy, "Save").click();
  await button(policy, "Edit policy").waitFor();
  await policy.getByText("KeepMe").waitFor();

  // The button adds to the draft, and shows what it has added.
  await button(policy, "Edit policy").click();
  await button(policy, "Add public read statement").click();
  const sids = JSON.parse(await editor.inputValue()).Statement.map(({ Sid }) => Sid);
  assert.deepEqual(sids, ["KeepMe", "PublicRead"]);
  await policy.locator(".diff").getByText("PublicRead").waitFor();
  await button(policy, "Cancel").click();
  assert.equal(await anonymous("2026-12-01.txt"), 403);

  const toggle = page.getByRole("switch", { name: "Public read access" });
  await toggle.click();
  await dialog.getByText("PublicRead").waitFor();
  await button(dialog, "Make public").click();
  await redBadge(page.locator(".head")).waitFor();
  assert.deepEqual([await anonymous("2026-12-01.txt"), await anonymous("2026-12-02.txt")], [200, 403]);
  await card(page, "Who has access").getByRole("row", { name: "anna List, Read, Write, Delete" }).waitFor();
  await card(page, "Who has access").getByText("everyone (public access)").waitFor();
  await look(page, "public");
  await go(page, "/buckets?access=public");
  await redBadge(page.getByRole("row", { name: "logs" })).waitFor();
  assert.equal(await page.locator("tbody tr").count(), 1);

  await page.goBack();
  await toggle.click();
  await button(dialog, "Block public access").click();
  await page.getByText("public bucket policies are blocked").waitFor();
  assert.equal(await toggle.isChecked(), false);
  assert.equal(await anonymous("2026-12-01.txt"), 403);
  assert.equal(await stored(), original);

  // A public statement that the switch did not write is kept, and blocked.
  await button(policy, "Edit policy").click();
  await editor.fill(original.replace("Deny", "Allow"));
  await policy.getByRole("checkbox", { name: "Block public access" }).uncheck();
  await button(policy, "Save").click();
  await page.getByRole("switch", { checked: true }).waitFor();
  assert.equal(await anonymous("2026-12-02.txt"), 200);
  await toggle.click();
  await dialog.getByText("Other statements").waitFor();
  await button(dialog, "Block public access").click();
  await page.getByRole("switch", { checked: false }).waitFor();
  assert.equal(await anonymous("2026-12-02.txt"), 403);
  assert.match(await stored(), /KeepMe/);
});

walk("a bucket is created with versioning, and deleted from the list", async (open) => {
  const page = await openAs(open, ANNA, "/buckets");
  const dialog = page.getByRole("dialog");
  await button(page, "Create bucket").click();
  const name = dialog.getByRole("textbox", { name: "Bucket name" });
  await name.fill("A_b");
  await dialog.getByText(/Uppercase letters.*"_" is not allowed.*must begin and end/).waitFor();
  await name.fill("notes");
  await dialog.getByRole("checkbox", { name: "Enable versioning" }).check();
  await button(dialog, "Create").click();
  await heading(page, "notes");
  await go(page, "/buckets/notes?tab=settings");
  await card(page, "Versioning").getByText("Versioning: Enabled").waitFor();
  await button(page, "Suspend versioning").click();
  await dialog.getByText("Existing versions are kept.").waitFor();
  assert.equal((await call(page, "GET", "/api/v1/buckets/notes")).versioning, "enabled");
  await button(dialog, "Suspend versioning").click();
  await card(page, "Versioning").getByText("Versioning: Suspended").waitFor();

  await go(page, "/buckets");
  await page.getByRole("checkbox", { name: "Select notes" }).check();
  await page.getByRole("checkbox", { name: "Select photos" }).check();
  await look(page, "list");
  expect(page, /status of 409 /);
  await button(page, "Delete selected (2)").click();
  await dialog.getByRole("textbox", { name: "Type delete to confirm" }).fill("delete");
  await button(dialog, "Delete").click();
  await dialog.getByRole("alert").getByText(/1 of 2 could not be deleted.*photos/).waitFor();
  await button(dialog, "Cancel").click();
  await becomes(() => page.getByRole("link", { name: "notes" }).count(), 0);
  await page.getByRole("checkbox", { name: "Select photos", checked: true }).waitFor();
});
