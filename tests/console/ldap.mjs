// A directory user, from the first sign-in to the removal. `tests/clients/iam/directory.py` starts
// OpenLDAP and the server.

import assert from "node:assert/strict";

import { ANNA, expect, go, heading, look, openAs, paste, signIn, walk } from "./browser.mjs";

walk("a user gets the policies of her groups until she is removed", async (open) => {
  const page = await open("/buckets");
  expect(page, /status of 401/);
  await signIn(page, ANNA);
  await page.getByRole("link", { name: "photos" }).first().waitFor();

  await go(page, "/connect");
  await page.getByRole("link", { name: "Create access key" }).click();
  const dialog = page.getByRole("dialog", { name: "Create access key" });
  await dialog.getByRole("textbox", { name: "Description" }).fill("laptop");
  await dialog.getByRole("button", { name: "Create" }).click();
  const created = page.getByRole("region", { name: "Access key created" });
  const lines = (await created.locator("pre").textContent()).match(/^export .*/gm).join("\n");
  assert.match(await paste(`${lines}\naws s3 ls`), /photos/);
  await assert.rejects(paste(`${lines}\naws s3 rm s3://photos/a`), /AccessDenied/);

  const admin = await openAs(open, { ...ANNA, name: "boss" }, "/users?user=anna");
  await admin.getByRole("row", { name: "readonly Identity provider" }).waitFor();
  await admin.getByText("Managed by ldap").waitFor();
  await look(admin, "user");
  await admin.getByRole("button", { name: "Delete" }).click();
  await admin.getByText("The next sign-in creates this user again.").waitFor();
  await admin.keyboard.press("Escape");

  await paste(process.env.REMOVE_USER);
  await heading(page, "Sign in");
  await assert.rejects(paste(`${lines}\naws s3 ls`), /InvalidAccessKeyId/);
  await signIn(page, ANNA);
  await page.getByText(/incorrect username or password/i).waitFor();
  await admin.getByText("Suspended").waitFor();
});
