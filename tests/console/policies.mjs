// Policies: written with the mistakes shown meanwhile, by two people at once, and tried.

import assert from "node:assert/strict";

import { ANNA, becomes, call, expect, go, heading, look, openAs, walk } from "./browser.mjs";

/** Signs in, and goes to a page. */
async function at(open, path) {
  const page = await openAs(open, ANNA, path);
  await heading(page, "Policies");
  return page;
}

walk("a policy is written, and the second of two people sees both versions", async (open) => {
  const page = await at(open, "/policies");
  await page.getByText(/Account ID: \d{12}/).waitFor();
  await page.getByRole("link", { name: "Create policy" }).click();
  const editor = page.getByRole("main");
  await editor.getByRole("textbox", { name: "Name" }).fill("own-folder");
  const draft = editor.getByRole("textbox", { name: "Policy" });

  // The form and the text follow each other.
  const bucket = editor.getByRole("combobox", { name: "Bucket", exact: true });
  // The text still has the last valid input, which is the whole bucket. It must not be saved.
  await bucket.fill("logs");
  await bucket.fill("logs/../reports");
  await becomes(() => editor.getByRole("button", { name: "Create" }).isDisabled(), true);
  await bucket.fill("logs/reports");
  await becomes(async () => (await draft.inputValue()).includes(":::logs/reports/*"), true);
  await bucket.fill("logs");
  await becomes(async () => (await draft.inputValue()).includes(":::logs/*"), true);
  const example = (await draft.inputValue()).replaceAll("logs", "photos");
  await draft.fill(example);
  await becomes(() => bucket.inputValue(), "photos");
  await draft.fill(example.replace('"s3:DeleteObject"', '"kms:Decrypt"'));
  await editor.getByText(/ignored unknown action "kms:Decrypt"/).waitFor();
  await draft.fill(example.replace('"Allow"', '"Alow"'));
  await editor.getByText("did you mean").waitFor();
  await editor.getByText(/^Line \d+, column \d+:/).waitFor();
  await look(page, "mistake");
  await draft.fill(example);
  await editor.getByText("did you mean").waitFor({ state: "detached" });
  await editor.getByRole("button", { name: "Create" }).click();
  await heading(page, "own-folder");

  // An action is written where the cursor is.
  const text = page.getByRole("textbox", { name: "Policy" });
  const save = page.getByRole("button", { name: "Save", exact: true });
  assert.ok(await save.isDisabled(), "there is nothing to save");
  await text.fill(example.replace('"2012-10-17",', '"2012-10-17"'));
  await page.getByText(/^Line 3, column 3:/).waitFor();
  assert.ok(await save.isDisabled(), "a missing comma cannot be saved");
  const asked = page.waitForEvent("dialog").then((question) => question.dismiss());
  await go(page, "/users");
  await asked;
  await text.fill(example);
  await text.evaluate((area) => {
    const at = area.value.indexOf('"s3:DeleteObject"');
    area.setSelectionRange(at, at + '"s3:DeleteObject"'.length);
  });
  const insert = page.getByRole("combobox", { name: "Insert action or resource" });
  await insert.fill("s3:GetBucketLocation");
  await page.keyboard.press("Enter");
  const mine = example.replace('"s3:DeleteObject"', '"s3:GetBucketLocation"');
  await becomes(() => text.inputValue(), mine);

  const theirs = example.replace('"Sid": "Read"', '"Sid": "Theirs"');
  await call(page, "PUT", "/api/v1/policies/own-folder", { text: theirs });
  expect(page, /status of 409 .*\/policies\/own-folder$/);
  const review = page.getByRole("dialog", { name: "Review changes" });
  await save.click();
  await review.locator("del", { hasText: "s3:DeleteObject" }).waitFor();
  await look(page, "review");
  await review.getByRole("button", { name: "Save changes" }).click();
  const now = page.getByRole("region", { name: "Current version" });
  await now.getByText('"Sid": "Theirs"').waitFor();
  assert.equal(await text.inputValue(), mine, "nothing is lost");
  await look(page, "both");
  await call(page, "POST", "/api/v1/groups", { name: "painters", policies: ["own-folder"] });
  await save.click();
  await review.locator("del", { hasText: "Theirs" }).waitFor();
  await review.getByRole("button", { name: "Save changes" }).click();
  await page.getByRole("status").getByText("Saved").waitFor();
  assert.equal((await call(page, "GET", "/api/v1/policies/own-folder")).text, mine);

  const versions = page.getByRole("region", { name: "History" }).getByRole("button");
  await becomes(() => versions.count(), 2);
  await versions.last().click();
  await page.getByRole("dialog").locator("ins", { hasText: "s3:GetBucketLocation" }).waitFor();
  await page.getByRole("button", { name: "Load into editor" }).click();
  await becomes(() => text.inputValue(), example);

  // It cannot be deleted while somebody has it.
  await page.getByRole("region", { name: "Attached to" }).getByText("painters").waitFor();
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

walk("a built-in policy is read, and copied", async (open) => {
  const page = await at(open, "/policies");
  await page.getByRole("link", { name: "readonly" }).click();
  await heading(page, "readonly");
  await page.getByText("ListAndRead").waitFor();
  assert.equal(await page.getByRole("textbox").count(), 0);
  await page.getByRole("link", { name: "Duplicate" }).click();
  const editor = page.getByRole("main");
  assert.match(await editor.getByRole("textbox", { name: "Policy" }).inputValue(), /ListAndRead/);
  expect(page, /status of 409 .*\/policies$/);
  await editor.getByRole("textbox", { name: "Name" }).fill("readonly");
  await editor.getByRole("button", { name: "Create" }).click();
  await editor.locator(".wrong").first().waitFor();
  await editor.getByRole("textbox", { name: "Name" }).fill("readonly-2");
  await editor.getByRole("button", { name: "Create" }).click();
  await heading(page, "readonly-2");
});

walk("a trial names the statement that decides", async (open) => {
  const page = await at(open, "/policies");
  await call(page, "POST", "/api/v1/groups", { name: "devs", policies: ["readonly"] });
  await call(page, "POST", "/api/v1/users", { name: "designer", groups: ["devs"], policies: [] });
  const trial = page.getByRole("region", { name: "Policy simulator" });
  const who = trial.getByRole("textbox", { name: "Username or access key" });
  const does = trial.getByRole("combobox", { name: "Action" });
  await who.fill("designer");
  await does.fill("s3:GetObject");
  await trial.getByRole("textbox", { name: "Resource" }).fill("photos/harbour.jpg");
  const ask = trial.getByRole("button", { name: "Simulate" });
  await ask.click();
  const said = "Allowed by statement “ListAndRead” of the policy readonly, via group devs.";
  await trial.getByText(said).waitFor();
  await look(page, "trial");
  await does.fill("s3:PutObject");
  await ask.click();
  await trial.getByText("Denied: no statement allows it.").waitFor();
  const deny = { Sid: "NoUploads", Effect: "Deny", Action: "s3:PutObject", Resource: "*" };
  const text = JSON.stringify({ Statement: deny });
  await call(page, "POST", "/api/v1/policies", { name: "frozen", text });
  await call(page, "PUT", "/api/v1/groups/devs", { policies: ["readonly", "frozen"] });
  await ask.click();
  await trial.getByText("Denied by statement “NoUploads” of the policy frozen").waitFor();
  await who.fill("");
  await does.fill("s3:GetObject");
  await ask.click();
  await trial.getByText("Denied: no statement allows it.").waitFor();
});
