// Policies: written with the mistakes shown meanwhile, by two people at once, and tried.

import assert from "node:assert/strict";

import { ANNA, becomes, call, expect, heading, look, signIn, walk } from "./browser.mjs";

/** Signs in, and goes to a page. */
async function at(open, path) {
  const page = await open(path);
  await signIn(page, ANNA);
  await heading(page, "Policies");
  return page;
}

walk("a policy is written, and the second of two people sees both versions", async (open) => {
  const page = await at(open, "/policies");
  await page.getByText(/is \d{12}\./).waitFor();
  await page.getByRole("button", { name: "New policy" }).click();
  const dialog = page.getByRole("dialog", { name: "New policy" });
  await dialog.getByRole("textbox", { name: "Name" }).fill("own-folder");
  const draft = dialog.getByRole("textbox", { name: "Policy" });
  const example = await draft.inputValue();
  await draft.fill(example.replace('"s3:DeleteObject"', '"kms:Decrypt"'));
  await dialog.getByText(/ignored unknown action "kms:Decrypt"/).waitFor();
  await draft.fill(example.replace('"Allow"', '"Alow"'));
  await dialog.getByText("did you mean").waitFor();
  await dialog.getByText(/^Line \d+, column \d+:/).waitFor();
  await look(page, "mistake");
  await draft.fill(example);
  await dialog.getByText("did you mean").waitFor({ state: "detached" });
  await dialog.getByRole("button", { name: "Create" }).click();
  await heading(page, "own-folder");

  // An action is written where the cursor is.
  const text = page.getByRole("textbox", { name: "Policy" });
  const save = page.getByRole("button", { name: "Save" });
  assert.ok(await save.isDisabled(), "there is nothing to save");
  await text.evaluate((area) => {
    const at = area.value.indexOf('"s3:DeleteObject"');
    area.setSelectionRange(at, at + '"s3:DeleteObject"'.length);
  });
  await page.getByRole("combobox", { name: "Insert an action" }).fill("s3:GetBucketLocation");
  await page.keyboard.press("Enter");
  const mine = example.replace('"s3:DeleteObject"', '"s3:GetBucketLocation"');
  await becomes(() => text.inputValue(), mine);

  const theirs = example.replace('"Sid": "Read"', '"Sid": "Theirs"');
  await call(page, "PUT", "/api/v1/policies/own-folder", { text: theirs });
  expect(page, /status of 409 .*\/policies\/own-folder$/);
  await save.click();
  const now = page.getByRole("region", { name: "What it is now" });
  await now.getByText('"Sid": "Theirs"').waitFor();
  assert.equal(await text.inputValue(), mine, "nothing is lost");
  await look(page, "both");
  await call(page, "POST", "/api/v1/groups", { name: "painters", policies: ["own-folder"] });
  await save.click();
  await page.getByRole("status").getByText("Saved").waitFor();
  assert.equal((await call(page, "GET", "/api/v1/policies/own-folder")).text, mine);

  // It cannot be deleted while somebody has it.
  await page.getByRole("region", { name: "Who has it" }).getByText("painters").waitFor();
  await page.getByRole("button", { name: "Delete" }).click();
  await dialogOf(page).getByRole("button", { name: "Delete" }).click();
  await page.getByRole("alert").filter({ hasText: /painters|attached/ }).waitFor();
  await call(page, "DELETE", "/api/v1/groups/painters");
  // The page may refresh the policy between its deletion and the navigation.
  expect(page, /status of 404 .*\/policies\/own-folder$/);
  await page.getByRole("button", { name: "Delete" }).click();
  await dialogOf(page).getByRole("button", { name: "Delete" }).click();
  await heading(page, "Policies");
  await page.getByRole("link", { name: "readonly" }).waitFor();
  await becomes(() => page.getByRole("link", { name: "own-folder" }).count(), 0);
});

/** The question about deleting. */
function dialogOf(page) {
  return page.getByRole("dialog", { name: "Delete own-folder?" });
}

walk("a ready policy is read, and copied", async (open) => {
  const page = await at(open, "/policies");
  await page.getByRole("link", { name: "readonly" }).click();
  await heading(page, "readonly");
  await page.getByText("ListAndRead").waitFor();
  assert.equal(await page.getByRole("textbox").count(), 0);
  await page.getByRole("button", { name: "Copy as a new policy" }).click();
  const dialog = page.getByRole("dialog", { name: "New policy" });
  assert.match(await dialog.getByRole("textbox", { name: "Policy" }).inputValue(), /ListAndRead/);
  expect(page, /status of 409 .*\/policies$/);
  await dialog.getByRole("textbox", { name: "Name" }).fill("readonly");
  await dialog.getByRole("button", { name: "Create" }).click();
  await dialog.locator(".wrong").first().waitFor();
  await dialog.getByRole("textbox", { name: "Name" }).fill("readonly-2");
  await dialog.getByRole("button", { name: "Create" }).click();
  await heading(page, "readonly-2");
});

walk("a trial names the statement that decides", async (open) => {
  const page = await at(open, "/policies");
  await call(page, "POST", "/api/v1/groups", { name: "devs", policies: ["readonly"] });
  await call(page, "POST", "/api/v1/users", { name: "dora", groups: ["devs"], policies: [] });
  const trial = page.getByRole("region", { name: "Try it" });
  const who = trial.getByRole("textbox", { name: "User or access key" });
  const does = trial.getByRole("combobox", { name: "Action" });
  await who.fill("dora");
  await does.fill("s3:GetObject");
  await trial.getByRole("textbox", { name: "Bucket or object" }).fill("photos/harbour.jpg");
  const ask = trial.getByRole("button", { name: "Try it" });
  await ask.click();
  const said = "Allowed by statement “ListAndRead” of the policy readonly, from the group devs.";
  await trial.getByText(said).waitFor();
  await look(page, "trial");
  await does.fill("s3:PutObject");
  await ask.click();
  await trial.getByText("Denied: nothing allows it.").waitFor();
  await who.fill("");
  await does.fill("s3:GetObject");
  await ask.click();
  await trial.getByText("Denied: nothing allows it.").waitFor();
});
