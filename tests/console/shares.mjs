// Share links: created in the console, used by a recipient without an account, and revoked.

import assert from "node:assert/strict";

import {
  ANNA, call, expect, go, heading, look, openAs, secretField, until, walk,
} from "./browser.mjs";

const PASSWORD = "a password for recipients";
const SHARES = "/api/v1/buckets/photos/shares";

async function download(page, linkName) {
  const started = page.waitForEvent("download");
  await page.getByRole("link", { name: linkName, exact: true }).click();
  const file = await started;
  assert.equal(await file.failure(), null);
  return file.suggestedFilename();
}

/** Returns the link that was just created, and closes its dialog. */
async function takeLink(owner) {
  const created = owner.getByRole("dialog", { name: "Link created" });
  const link = await created.locator("pre").textContent();
  await created.getByRole("button", { name: "Close" }).click();
  await created.waitFor({ state: "detached" });
  return link;
}

async function presign(owner) {
  await call(owner, "POST", "/api/v1/access-keys", {});
  await owner.getByRole("complementary").getByRole("button", { name: "Share", exact: true }).click();
  await owner.getByRole("button", { name: /presigned URL/ }).click();
  await heading(owner, "Presigned URL (not revocable)");
  assert.equal((await owner.request.get(await takeLink(owner))).status(), 200);
}

/** Fills in the Share dialog for a file, and returns the link. */
async function shareFile(owner) {
  const panel = owner.getByRole("complementary");
  const share = panel.getByRole("button", { name: "Share", exact: true });
  await share.click();
  const form = owner.getByRole("dialog", { name: "Share harbour.jpg" });
  await form.getByLabel("Expires after").selectOption({ label: "1 day" });
  await form.getByLabel("Password (optional)").fill(PASSWORD);
  assert.ok(await form.getByRole("button", { name: /presigned URL/ }).isDisabled());
  await form.getByLabel("Download limit").fill("two");
  await form.getByRole("button", { name: "Create link" }).click();
  await form.getByText("Enter a whole number").waitFor();
  await form.getByLabel("Download limit").fill("2");
  await look(owner, "dialog");
  await form.getByRole("button", { name: "Create link" }).click();

  const created = owner.getByRole("dialog", { name: "Link created" });
  await created.getByRole("img", { name: "QR code of the link" }).waitFor();
  await created.getByText("This link uses a private address").waitFor();
  await look(owner, "created");
  const link = await takeLink(owner);
  await until("the focus is back", () => share.evaluate((it) => it === document.activeElement));
  return link;
}

async function useFolderLinks(owner, recipient) {
  await go(owner, "/buckets/photos");
  await owner.getByRole("row", { name: /2026/ }).getByRole("checkbox").check();
  await owner.getByRole("button", { name: "Share", exact: true }).click();
  const form = owner.getByRole("dialog", { name: "Share 2026" });
  await form.getByLabel("Recipients can").selectOption({ label: "Upload files only" });
  await form.getByLabel("File limit").fill("1");
  await form.getByRole("button", { name: "Create link" }).click();
  await recipient.goto(await takeLink(owner));
  const file = (name) => ({ name, mimeType: "text/plain", buffer: Buffer.from("hello") });
  await recipient.getByLabel("Choose files").setInputFiles([file("<b>note #1.txt"), file("2.txt")]);
  await recipient.getByText("Uploaded", { exact: true }).waitFor();
  await recipient.getByText("This link has reached its upload limit.").waitFor();
  await look(recipient, "upload");

  await recipient.goto((await call(owner, "POST", SHARES, { kind: "folder", key: "" })).url);
  await recipient.getByRole("link", { name: "2026/" }).click();
  await recipient.getByRole("link", { name: "<b>note #1.txt" }).waitFor();
  await look(recipient, "folder");
  assert.equal(await download(recipient, "Download all as zip"), "2026.zip");
}

walk("a link works in another browser until it is revoked", async (open) => {
  const owner = await openAs(open, ANNA, "/buckets/photos?key=harbour.jpg");
  const link = await shareFile(owner);
  await presign(owner);

  const recipient = await open();
  expect(recipient, /status of (401|403|410)/);
  await recipient.goto(link);
  await secretField(recipient, "Password").fill("wrong");
  await recipient.keyboard.press("Enter");
  await recipient.getByText("The password is incorrect.").waitFor();
  await look(recipient, "password");
  await secretField(recipient, "Password").fill(PASSWORD);
  await recipient.keyboard.press("Enter");
  await heading(recipient, "harbour.jpg");
  assert.equal(await download(recipient, "Download"), "harbour.jpg");
  await recipient.getByText("1 download left").waitFor();
  assert.equal((await recipient.reload()).status(), 200);
  await useFolderLinks(owner, recipient);

  await go(owner, "/shares");
  await owner.getByRole("cell", { name: "Downloads: 1 of 2", exact: true }).waitFor();
  const listed = await owner.content();
  assert.ok(!listed.includes(link.split("/s/")[1]) && !listed.includes(PASSWORD));
  await look(owner, "list");
  const auditor = { name: "auditor", password: PASSWORD };
  await call(owner, "POST", "/api/v1/users", { ...auditor, policies: ["auditor"] });
  const audit = await openAs(open, auditor, "/shares");
  await audit.getByRole("button", { name: "Revoke", exact: true, disabled: true }).first().waitFor();
  const revoke = owner.getByRole("button", { name: "Revoke the link to photos/harbour.jpg" });
  await revoke.click();
  await owner.getByRole("dialog").getByRole("button", { name: "Revoke link" }).click();
  await revoke.waitFor({ state: "detached" });
  assert.equal((await recipient.goto(link)).status(), 403);
  await recipient.getByText("This link was revoked").waitFor();
});
