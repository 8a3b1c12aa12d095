// Roles and bearer tokens, from their creation to their end.

import assert from "node:assert/strict";

import { ANNA, look, openAs, walk } from "./browser.mjs";

walk("a role is created, changed and deleted", async (open) => {
  const page = await openAs(open, ANNA, "/users");
  await page.getByRole("link", { name: "Roles" }).click();
  await page.getByRole("button", { name: "Create role" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByRole("textbox", { name: "Name" }).fill("nightly");
  await dialog.getByRole("checkbox", { name: /^readonly/ }).check();
  await dialog.getByRole("combobox", { name: "Longest session" }).selectOption("2 h");
  await look(page, "new");
  await dialog.getByRole("button", { name: "Create" }).click();
  const row = page.getByRole("row", { name: /nightly/ });
  await row.getByText("readonly").waitFor();

  await row.getByRole("button", { name: "Edit nightly" }).click();
  await dialog.getByText(/:role\/nightly$/).waitFor();
  assert.equal(await dialog.locator("option:checked").textContent(), "2 h");
  await dialog.getByRole("textbox", { name: "Description" }).fill("reports");
  await dialog.getByRole("button", { name: "Save" }).click();
  await row.getByText("reports").waitFor();
  await look(page, "list");

  for (const name of ["Revoke sessions", "Delete"]) {
    await row.getByRole("button", { name }).click();
    const [response] = await Promise.all([
      page.waitForResponse((it) => it.request().method() === "DELETE"),
      dialog.getByRole("button", { name }).click(),
    ]);
    assert.equal(response.status(), 204);
  }
  await row.waitFor({ state: "detached" });
});

walk("a token is shown once, and works until it is revoked", async (open) => {
  const page = await openAs(open, ANNA, "/keys");
  await page.getByRole("link", { name: "Tokens" }).click();
  await page.getByRole("button", { name: "Create token" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByRole("textbox", { name: "Description" }).fill("dashboard");
  await dialog.getByRole("button", { name: "Create" }).click();
  const token = await page.getByRole("group", { name: "Token" }).locator("code").textContent();
  const headers = { authorization: `Bearer ${token}` };
  const status = async () => (await fetch(new URL("/api/v1/me", page.url()), { headers })).status;
  assert.equal(await status(), 200);
  const row = page.getByRole("row", { name: /dashboard/ });
  await row.waitFor();
  await look(page, "token");
  await row.getByRole("button", { name: "Revoke" }).click();
  await dialog.getByRole("button", { name: "Revoke" }).click();
  await row.waitFor({ state: "detached" });
  assert.equal(await status(), 401);
  assert.ok(await page.getByText(token).isVisible(), "another dialog must not hide the new token");
});
