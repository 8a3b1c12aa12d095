// Users and groups: who gets in, and what they may do. Two administrators at once lose nothing.

import assert from "node:assert/strict";

import {
  ANNA, becomes, call, expect, heading, look, secretField, session, signIn, until, walk,
} from "./browser.mjs";

const FIRST = "four blue lamps tonight";
const SECOND = "seven green boats at dawn";

/** Signs somebody in, and goes to a page. */
async function at(open, path, who = ANNA) {
  const page = await open(path);
  await signIn(page, who);
  return page;
}

walk("a user gets policies from a group, is changed by two, locked and deleted", async (open) => {
  const page = await at(open, "/people");
  await heading(page, "People");
  await page.getByRole("link", { name: "Groups" }).click();
  await page.getByText("There is no group yet.").waitFor();
  await page.getByRole("button", { name: "New group" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByRole("textbox", { name: "Name" }).fill("devs");
  await dialog.getByRole("checkbox", { name: /^readonly/ }).check();
  await dialog.getByRole("button", { name: "Create" }).click();
  await page.getByRole("row", { name: /devs.*readonly/ }).waitFor();
  await look(page, "groups");

  await page.getByRole("link", { name: "Users" }).click();
  await page.getByRole("button", { name: "New user" }).click();
  const name = dialog.getByRole("textbox", { name: "Name" });
  await name.fill("bert smith");
  await secretField(dialog, "Password").fill(FIRST);
  await dialog.getByRole("checkbox", { name: "devs" }).check();
  await dialog.getByRole("button", { name: "Create" }).click();
  await dialog.locator(".wrong", { hasText: "user name" }).waitFor();
  await name.fill("bert");
  await look(page, "new");
  await dialog.getByRole("button", { name: "Create" }).click();
  const bert = page.getByRole("row", { name: /^bert/ });
  await bert.getByText("readonly from group devs").waitFor();
  await bert.getByText("Active").waitFor();

  // Somebody else locks him while this form is open. What was chosen here stays.
  await bert.getByRole("button", { name: "Change bert" }).click();
  await dialog.getByRole("checkbox", { name: /^auditor/ }).check();
  await call(page, "PUT", "/api/v1/users/bert", { active: false, groups: ["devs"], policies: [] });
  expect(page, /status of 409 .*\/users\/bert$/);
  await dialog.getByRole("button", { name: "Save" }).click();
  const now = dialog.getByRole("region", { name: "What it is now" });
  await now.getByText("Locked").waitFor();
  await look(page, "meanwhile");
  assert.ok(await dialog.getByRole("checkbox", { name: /^auditor/ }).isChecked());
  await dialog.getByRole("checkbox", { name: /^Active/ }).uncheck();
  await dialog.getByRole("button", { name: "Save" }).click();
  await bert.getByText("Locked").waitFor();
  await bert.getByText("auditor").waitFor();

  const [locked] = await session(open, { name: "bert", password: FIRST });
  assert.ok([401, 403].includes(locked), `somebody who is locked out signs in: ${locked}`);

  await bert.getByRole("button", { name: "Delete bert" }).click();
  const question = page.getByRole("dialog", { name: "Delete bert?" });
  const cancel = question.getByRole("button", { name: "Cancel" });
  await cancel.waitFor();
  assert.ok(await cancel.evaluate((button) => button === document.activeElement), "Cancel is safe");
  await question.getByRole("button", { name: "Delete" }).click();
  await bert.waitFor({ state: "detached" });
});

walk("somebody gets a password, and then chooses another", async (open) => {
  const page = await at(open, "/buckets");
  await heading(page, "Buckets");
  const body = { name: "carl", password: FIRST, policies: ["readonly"] };
  await call(page, "POST", "/api/v1/users", body);
  await page.getByRole("link", { name: "People" }).click();
  await page.getByRole("button", { name: "Set password of carl" }).click();
  const set = page.getByRole("dialog", { name: "Set password of carl" });
  await secretField(set, "New password").fill(SECOND);
  await set.getByRole("button", { name: "Save" }).click();
  await set.waitFor({ state: "detached" });

  const carl = await at(open, "/buckets", { name: "carl", password: SECOND });
  await heading(carl, "Buckets");
  await carl.getByRole("button", { name: "Account" }).click();
  await carl.keyboard.press("ArrowDown");
  await carl.keyboard.press("ArrowUp");
  await carl.keyboard.press("Enter");
  const own = carl.getByRole("dialog", { name: "Change password" });
  expect(carl, /status of 40[03] .*\/me\/password$/);
  await secretField(own, "Current password").fill(FIRST);
  await secretField(own, "New password").fill(FIRST);
  await own.getByRole("button", { name: "Save" }).click();
  await own.locator(".wrong", { hasText: "current password is wrong" }).waitFor();
  await look(carl, "own-password");
  await secretField(own, "Current password").fill(SECOND);
  await own.getByRole("button", { name: "Save" }).click();
  await carl.getByRole("dialog", { name: "Your password is changed" }).waitFor();

  assert.equal((await session(open, { name: "carl", password: FIRST }))[0], 200);
  assert.equal((await session(open, { name: "carl", password: SECOND }))[0], 401);
});

walk("users are found by how their names begin, and by their group", async (open) => {
  const page = await at(open, "/people");
  await heading(page, "People");
  await call(page, "POST", "/api/v1/groups", { name: "artists", policies: [] });
  for (const [name, groups] of [["dora", ["artists"]], ["dirk", []], ["emil", ["artists"]]]) {
    await call(page, "POST", "/api/v1/users", { name, groups, policies: [] });
  }
  const rows = page.getByRole("table").getByRole("row");
  await page.getByRole("searchbox", { name: "Find a user" }).fill("d");
  // The first row has the names of the columns.
  await until("dora and dirk alone", async () => (await rows.count()) === 3);
  assert.match(page.url(), /find=d/);
  await page.getByRole("link", { name: "Groups" }).click();
  await page.getByRole("link", { name: "Members of artists: 2" }).click();
  await page.getByText("In the group artists").waitFor();
  await page.getByRole("row", { name: /^emil/ }).waitFor();
  await becomes(() => rows.count(), 3);
  await page.getByRole("link", { name: "Show all" }).click();
  await page.getByRole("row", { name: /^dirk/ }).waitFor();
});
