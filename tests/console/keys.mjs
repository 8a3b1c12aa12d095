// Access keys: one for a part of a bucket, its secret that is shown once, and keys that the console
// cannot change.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";

import {
  ANNA, ROOT, becomes, look, paste, please, session, openAs, walk,
} from "./browser.mjs";

walk("a key for one folder reads and lists there, and nothing else", async (open) => {
  const page = await openAs(open, ANNA, "/connect");
  await page.getByRole("link", { name: "Create access key" }).click();
  const dialog = page.getByRole("dialog", { name: "Create access key" });
  await dialog.getByRole("textbox", { name: "Description" }).fill("the slide show");
  await dialog.getByRole("combobox", { name: "Permissions" }).selectOption({ index: 1 });
  await dialog.getByRole("combobox", { name: "Bucket", exact: true }).fill("photos");
  await dialog.getByRole("textbox", { name: "Folder" }).fill("2026/");
  await dialog.getByRole("combobox", { name: "Expires" }).selectOption("in 30 days");
  await look(page, "new");
  await dialog.getByRole("button", { name: "Create" }).click();

  const made = page.getByRole("region", { name: "Access key created" });
  const lines = await made.locator("pre").innerText();
  await look(page, "secret");
  assert.match(await paste(lines), / bridge\.jpg$/m);
  const [, id] = /AWS_ACCESS_KEY_ID=(\S+)/.exec(lines);
  const [, secret] = /AWS_SECRET_ACCESS_KEY=(\S+)/.exec(lines);
  await made.getByRole("group", { name: "Secret key" }).getByText(secret).waitFor();
  await made.getByText(/^This key expires on \d{4}-/).waitFor();
  const [file] = await Promise.all([
    page.waitForEvent("download"), made.getByRole("button", { name: "Download .csv file" }).click(),
  ]);
  const [, record] = (await readFile(await file.path(), "utf8")).split("\n");
  assert.deepEqual(record.split(",").slice(0, 2), [id, secret]);
  await made.getByRole("button", { name: "Done" }).click();
  const row = page.getByRole("row", { name: new RegExp(id) });
  await row.getByText("the slide show").waitFor();
  await row.getByText("photos/2026/ (Read, List)").waitFor();
  await row.getByText("in 29 days").waitFor();
  await page.reload();
  await row.waitFor();
  assert.ok(!(await page.content()).includes(secret), "the secret is shown once");
  await please(`never log ${secret}`);

  const key = { name: id, password: secret };
  const [status, ask] = await session(open, key);
  assert.equal(status, 200);
  assert.equal(await ask("GET", "/s3/photos/2026%2Fbridge.jpg"), 200);
  assert.equal(await ask("GET", "/s3/photos/harbour.jpg"), 403);
  assert.equal(await ask("PUT", "/s3/photos/2026%2Fnew.txt", "new"), 403);
  assert.equal(await ask("GET", "/api/v1/buckets/photos/objects?prefix="), 403);

  await row.getByRole("button", { name: `Deactivate ${id}` }).click();
  await row.getByText("Inactive").waitFor();
  const [locked] = await session(open, key);
  assert.ok([401, 403].includes(locked), `a locked key signs in: ${locked}`);
  await row.getByRole("button", { name: `Activate ${id}` }).click();
  await row.getByText("Active", { exact: true }).waitFor();

  await row.getByRole("button", { name: `Edit ${id}` }).click();
  const change = page.getByRole("dialog", { name: `Edit ${id}` });
  const policy = change.getByRole("textbox", { name: "Policy" });
  // With nothing ticked, the text still allows List.
  for (const name of ["Read", "List"]) await change.getByRole("checkbox", { name }).uncheck();
  await becomes(() => change.getByRole("button", { name: "Save" }).isDisabled(), true);
  await policy.fill((await policy.inputValue()).replace("Allow", "Alow"));
  await change.getByText(/^Line \d+, column \d+:/).waitFor();
  assert.ok(await change.getByRole("button", { name: "Save" }).isDisabled());
  await policy.fill("");
  await change.getByText(/^Line \d+, column \d+:/).waitFor({ state: "detached" });
  await look(page, "change");
  await change.getByRole("button", { name: "Save" }).click();
  await row.getByText("Same as owner").waitFor();

  await row.getByRole("button", { name: `Rotate ${id}` }).click();
  await page.getByRole("combobox", { name: "Old key expires" }).selectOption("in 1 h");
  await page.getByRole("dialog").getByRole("button", { name: "Rotate" }).click();
  const rotated = await made.locator("pre").innerText();
  await made.getByText(/^This key expires on \d{4}-/).waitFor();
  const [name, password] = [...rotated.matchAll(/_(?:ID|KEY)=(\S+)/g)].map((found) => found[1]);
  await made.getByRole("button", { name: "Done" }).click();
  await row.getByText(/in (\d+ min|1 h)/).waitFor();
  await page.getByRole("row", { name: new RegExp(`${name}.*Never.*in 29 days`) }).waitFor();
  await look(page, "list");
  for (const both of [key, { name, password }]) assert.equal((await session(open, both))[0], 200);

  await row.getByRole("button", { name: `Delete ${id}` }).click();
  await page.getByRole("dialog").getByText("the slide show").waitFor();
  await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
  await row.waitFor({ state: "detached" });
});

walk("the root key says so, and offers nothing", async (open) => {
  const page = await openAs(open, ANNA, "/keys");
  const row = page.getByRole("row", { name: new RegExp(ROOT.name) });
  await row.getByText("Root key").waitFor();
  assert.equal(await row.getByRole("button").count(), 0);
});
