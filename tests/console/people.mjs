// Users and groups: who gets in, and what they may do. Two administrators at once lose nothing.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";

import {
  ANNA, becomes, call, expect, go, heading, look, openAs, paste, secretField, session, until, walk,
} from "./browser.mjs";

const FIRST = "four blue lamps tonight";
const SECOND = "seven green boats at dawn";

/** Opens a page as a signed-in user. */
function at(open, path, who = ANNA) {
  return openAs(open, who, path);
}

walk("a user gets folders in one dialog, and the grants are edited later", async (open) => {
  const page = await at(open, "/users");
  await page.getByRole("button", { name: "Create user" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByRole("textbox", { name: "Username" }).fill("editor");
  await secretField(dialog, "Password").fill(FIRST);
  await dialog.getByRole("checkbox", { name: "Create an access key" }).check();
  await dialog.getByText("the user has no permissions").waitFor();
  await dialog.getByRole("checkbox", { name: "Write", exact: true }).check();
  await dialog.getByRole("button", { name: "Create", exact: true }).click();
  await dialog.getByText("Enter a bucket name").waitFor();
  await dialog.getByRole("combobox", { name: "Bucket" }).fill("fotos");
  await dialog.getByText("Bucket fotos was not found.").waitFor();
  for (const [number, prefix] of [[1, "2026/"], [2, "drafts/"]]) {
    if (number > 1) await dialog.getByRole("button", { name: "Add bucket" }).click();
    const grant = dialog.getByRole("group", { name: `Grant ${number}` });
    await grant.getByRole("combobox", { name: "Bucket" }).fill("photos");
    await grant.getByRole("textbox", { name: "Folder" }).fill(prefix);
    await grant.getByRole("checkbox", { name: "Write" }).check();
    await grant.getByRole("checkbox", { name: "Share", checked: true }).waitFor();
  }
  await look(page, "new");
  await dialog.getByRole("button", { name: "Create", exact: true }).click();
  const key = page.getByRole("region", { name: "Access key created" });
  assert.match(await paste(await key.locator("pre").innerText()), / hello\.txt$/m);
  await key.getByRole("button", { name: "Done" }).click();

  // Both folders can be reached, although the bucket itself cannot be listed.
  const editor = await at(open, "/buckets", { name: "editor", password: FIRST });
  expect(editor, /status of 403/);
  await editor.getByRole("link", { name: "photos" }).click();
  await editor.getByRole("link", { name: "drafts" }).waitFor();
  await editor.getByRole("link", { name: "2026" }).click();
  await editor.getByRole("link", { name: "bridge.jpg" }).waitFor();
  await go(editor, "/keys");
  await editor.getByRole("link", { name: "Create access key" }).click();
  await editor.getByRole("dialog").getByRole("button", { name: "Create" }).click();
  await editor.getByRole("region", { name: "Shell commands" }).getByText("ls s3://photos/").waitFor();
  await editor.close();

  await page.getByRole("link", { name: "editor", exact: true }).click();
  await page.getByRole("button", { name: "Edit editor" }).click();
  await dialog.getByRole("checkbox", { name: "Write" }).first().uncheck();
  await dialog.getByRole("checkbox", { name: "Share" }).first().uncheck();
  await dialog.getByRole("button", { name: "Save" }).click();
  await page.getByRole("row", { name: /photos 2026\/ Read, List$/ }).waitFor();
  await look(page, "user");
  const [, ask] = await session(open, { name: "editor", password: FIRST });
  assert.equal(await ask("PUT", "/s3/photos/2026%2Fnew.txt", "new"), 403);
  assert.equal(await ask("PUT", "/s3/photos/drafts%2Fnew.txt", "new"), 200);
  await page.getByRole("button", { name: "Disable" }).click();
  await dialog.getByRole("button", { name: "Disable" }).click();
  await page.getByText("Disabled").waitFor();
  assert.ok([401, 403].includes(await ask("GET", "/s3/photos/drafts%2Fnew.txt")));

  // An export brings a deleted user back, with the grants and still disabled.
  await page.getByRole("link", { name: "All users" }).click();
  const download = page.waitForEvent("download");
  await page.getByRole("button", { name: "Export" }).click();
  const file = await (await download).path();
  const before = await call(page, "GET", "/api/v1/iam-export");
  await call(page, "DELETE", "/api/v1/users/editor");
  await page.getByRole("button", { name: "Import", exact: true }).click();
  await dialog.getByLabel("Export file").setInputFiles(file);
  await dialog.getByText("users: 1, groups: 0, policies: 1").waitFor();
  await dialog.getByRole("button", { name: "Import" }).click();
  await dialog.waitFor({ state: "detached" });
  assert.deepEqual(await call(page, "GET", "/api/v1/iam-export"), before);
});

const MINIO_EXPORT = `
import json, sys, zipfile
account = {"parent": "boss", "secretKey": "a-secret-from-minio", "status": "on"}
with zipfile.ZipFile(sys.stdout.buffer, "w") as archive:
    archive.writestr("svcaccts.json", json.dumps({"moved": account}))
    for name in "policies users groups user_mappings group_mappings".split():
        archive.writestr(name + ".json", "{}")`;

walk("an export of MinIO is previewed and imported", async (open) => {
  const page = await at(open, "/users");
  const dialog = page.getByRole("dialog");
  const buffer = execFileSync("python3", ["-c", MINIO_EXPORT]);
  const file = { name: "iam.zip", mimeType: "application/zip", buffer };
  await page.getByRole("button", { name: "Import from MinIO" }).click();
  await dialog.getByLabel("Export file").setInputFiles(file);
  await dialog.getByText("user/boss: owns service accounts").waitFor();
  await dialog.getByLabel("MinIO root user").fill("boss");
  await page.keyboard.press("Tab");
  await dialog.getByText("users: 1, groups: 0, policies: 1, access keys: 1").waitFor();
  await look(page, "minio-import");
  await dialog.getByRole("button", { name: "Import" }).click();
  await page.getByRole("row", { name: /minio-root/ }).waitFor();
  await call(page, "DELETE", "/api/v1/users/minio-root");
  await call(page, "DELETE", "/api/v1/policies/minio-root");
});

walk("a user gets policies from a group, is changed by two, locked and deleted", async (open) => {
  const page = await at(open, "/users");
  await heading(page, "Users");
  await page.getByRole("link", { name: "Groups" }).click();
  await page.getByText("No groups yet.").waitFor();
  await page.getByRole("button", { name: "Create group" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByRole("textbox", { name: "Name" }).fill("devs");
  await dialog.getByRole("checkbox", { name: /^readonly/ }).check();
  await dialog.getByRole("button", { name: "Create" }).click();
  await page.getByRole("row", { name: /devs.*readonly/ }).waitFor();
  await look(page, "groups");

  await go(page, "/users");
  await page.getByRole("button", { name: "Create user" }).click();
  const name = dialog.getByRole("textbox", { name: "Username" });
  await name.fill("team member");
  await secretField(dialog, "Password").fill(FIRST);
  await dialog.getByRole("checkbox", { name: "devs" }).check();
  await dialog.getByRole("button", { name: "Create" }).click();
  await dialog.locator(".wrong", { hasText: "user name" }).waitFor();
  await name.fill("member");
  await dialog.getByRole("button", { name: "Create" }).click();
  const member = page.getByRole("row", { name: /member/ });
  await member.getByText("readonly via group devs").waitFor();
  await member.getByText("Active").waitFor();

  // Another administrator disables the user while this form is open. What was chosen here stays.
  await member.getByRole("button", { name: "Edit member" }).click();
  await dialog.getByRole("checkbox", { name: /^auditor/ }).check();
  const disabled = { active: false, groups: ["devs"], policies: [] };
  await call(page, "PUT", "/api/v1/users/member", disabled);
  expect(page, /status of 409 .*\/users\/member$/);
  await dialog.getByRole("button", { name: "Save" }).click();
  const now = dialog.getByRole("region", { name: "Current version" });
  await now.getByText("Disabled").waitFor();
  await look(page, "meanwhile");
  assert.ok(await dialog.getByRole("checkbox", { name: /^auditor/ }).isChecked());
  await dialog.getByRole("checkbox", { name: /^Active/ }).uncheck();
  await dialog.getByRole("button", { name: "Save" }).click();
  await member.getByText("Disabled").waitFor();
  await member.getByText("auditor").waitFor();

  const [locked] = await session(open, { name: "member", password: FIRST });
  assert.ok([401, 403].includes(locked), `somebody who is locked out signs in: ${locked}`);

  await member.getByRole("button", { name: "Delete member" }).click();
  const question = page.getByRole("dialog", { name: "Delete member?" });
  const cancel = question.getByRole("button", { name: "Cancel" });
  await cancel.waitFor();
  assert.ok(await cancel.evaluate((button) => button === document.activeElement), "Cancel is safe");
  await question.getByRole("button", { name: "Delete" }).click();
  await member.waitFor({ state: "detached" });
});

walk("somebody gets a password, and then chooses another", async (open) => {
  const page = await at(open, "/buckets");
  await heading(page, "Buckets");
  const body = { name: "reader", password: FIRST, policies: [] };
  await call(page, "POST", "/api/v1/users", body);
  await page.getByRole("link", { name: "Users" }).click();
  await page.getByRole("button", { name: "Set password of reader" }).click();
  const set = page.getByRole("dialog", { name: "Set password of reader" });
  await secretField(set, "New password").fill(SECOND);
  await set.getByRole("button", { name: "Save" }).click();
  await set.waitFor({ state: "detached" });

  const reader = await at(open, "/", { name: "reader", password: SECOND });
  await heading(reader, "Buckets");
  await reader.getByText("You do not have access to any bucket.").waitFor();
  await reader.getByRole("button", { name: "Account" }).click();
  await reader.keyboard.press("ArrowDown");
  await reader.keyboard.press("ArrowUp");
  await reader.keyboard.press("Enter");
  const own = reader.getByRole("dialog", { name: "Change password" });
  expect(reader, /status of 40[03] .*\/me\/password$/);
  await secretField(own, "Current password").fill(FIRST);
  await secretField(own, "New password").fill(FIRST);
  await own.getByRole("button", { name: "Save" }).click();
  await own.locator(".wrong", { hasText: "current password is wrong" }).waitFor();
  await look(reader, "own-password");
  await secretField(own, "Current password").fill(SECOND);
  await own.getByRole("button", { name: "Save" }).click();
  await reader.getByRole("dialog", { name: "Password changed" }).waitFor();

  assert.equal((await session(open, { name: "reader", password: FIRST }))[0], 200);
  assert.equal((await session(open, { name: "reader", password: SECOND }))[0], 401);
});

walk("users are found by a part of their names, and by their group", async (open) => {
  const page = await at(open, "/users");
  await heading(page, "Users");
  await call(page, "POST", "/api/v1/groups", { name: "artists", policies: [] });
  const users = { designer: ["artists"], developer: [], painter: ["artists"] };
  for (const [name, groups] of Object.entries(users)) {
    await call(page, "POST", "/api/v1/users", { name, groups, policies: [] });
  }
  const rows = page.getByRole("table").getByRole("row");
  await page.getByRole("searchbox", { name: "Search users" }).fill("VELOP ");
  // The first row has the names of the columns.
  await until("developer alone", async () => (await rows.count()) === 2);
  assert.match(page.url(), /find=VELOP/);
  await page.getByRole("link", { name: "Groups" }).click();
  await page.getByRole("link", { name: "Members of artists: 2" }).click();
  await page.getByText("Members of artists").waitFor();
  await page.getByRole("row", { name: /painter/ }).waitFor();
  await becomes(() => rows.count(), 3);
  await page.getByRole("link", { name: "Show all" }).click();
  await page.getByRole("row", { name: /developer/ }).waitFor();

  for (const name of ["developer", "designer"]) await page.getByLabel(`Select ${name}`).check();
  await page.getByRole("button", { name: "Add to group" }).click();
  await page.getByRole("dialog").getByRole("combobox", { name: "Group" }).selectOption("artists");
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByRole("row", { name: /developer.*artists/ }).waitFor();
});
