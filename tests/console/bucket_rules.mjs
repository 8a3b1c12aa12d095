// Lifecycle rules, CORS, websites, tags and ACLs, and copying them to a new bucket.

import assert from "node:assert/strict";

import { ANNA, CONSOLE, becomes, call, expect, go, heading, look, openAs, walk } from "./browser.mjs";
import { button, card, choose, count, link, put, refresh, textbox } from "./listing.mjs";

const settingsOf = (page, bucket) => call(page, "GET", `/api/v1/buckets/${bucket}/settings`);
const anonymous = async (path) => (await fetch(`${process.env.AWS_ENDPOINT_URL}/${path}`)).status;

/** Saves the form of a card, and waits until it has closed. */
async function save(scope) {
  await button(scope, "Save").click();
  await button(scope, "Save").waitFor({ state: "detached" });
}

walk("a lifecycle rule is previewed, saved and carried out", async (open) => {
  const page = await openAs(open, ANNA);
  for (const name of "abcdef") await put(page, "logs", `tmp/${name}`, "x".repeat(512));
  await page.goto(`${CONSOLE}/buckets/logs?tab=lifecycle`);
  const [rules, dialog] = [card(page, "Lifecycle rules"), page.getByRole("dialog")];
  const [json, days] = [textbox(rules, "JSON"), textbox(rules, "Expire after days")];
  await button(rules, "Edit rules").click();
  await button(rules, "Add rule").click();
  await textbox(rules, "Rule name").fill("temporary");
  await textbox(rules, "Prefix").fill("tmp/");
  await days.fill("7.5");
  await rules.getByText("Enter a whole number of at least 1.").waitFor();
  assert.equal(await days.getAttribute("aria-invalid"), "true");
  assert.equal(await button(rules, "Save").isDisabled(), true);
  // The JSON has the last valid input, here 1, so no button may leave the error behind.
  await days.clear();
  await days.pressSequentially("1,000");
  for (const name of ["Add rule", "Edit temporary"]) {
    await button(rules, name).click();
    await days.and(page.locator(":focus")).waitFor();
    assert.deepEqual([await days.inputValue(), await button(rules, "Save").isDisabled()], ["1,000", true]);
  }
  await textbox(rules, "Prefix").fill("tmp/*");
  await rules.getByText("wildcards are not supported").waitFor();
  for (const [typed, error] of [["/", "or leave the field empty"], ["s3://photos/tmp/", "a path in the bucket logs"]]) {
    await textbox(rules, "Prefix").fill(typed);
    await rules.getByText(error).waitFor();
  }
  await textbox(rules, "Prefix").fill(" s3://logs/tmp/ ");
  await rules.getByText("s3://logs/tmp/", { exact: true }).waitFor();
  await days.fill("7");
  await rules.getByText("For objects under tmp/: expire them 7 days after they are written.").waitFor();
  const rule = { id: "temporary", enabled: true, prefix: "tmp/", expireDays: 7 };
  assert.deepEqual(JSON.parse(await json.inputValue()), { rules: [rule] });

  await choose(rules, "Preview deletions due", "Within 30 days");
  await button(rules, "Preview").click();
  await rules.getByText("Would delete 6 versions, 3.0 KiB.").waitFor();
  assert.equal(await rules.locator("dd").last().textContent(), "tmp/a\ntmp/b\ntmp/c\ntmp/d\ntmp/e");
  await look(page, "lifecycle");

  // The form follows the JSON, and the server's objection finds its field.
  // This server's days last two seconds, so the first rule is due in more than 24 hours.
  await json.fill(JSON.stringify({ rules: [{ ...rule, expireDays: 50_000 }, { ...rule, prefix: "tmp/a" }] }));
  await becomes(() => days.inputValue(), "50000");
  await rules.getByText(/"temporary" and "temporary" can match the same objects/).waitFor();
  expect(page, /status of 400 .*\/lifecycle\/preview$/);
  await button(rules, "Save").click();
  await rules.getByRole("group", { name: "Entry 2" }).locator("[aria-invalid=true]").waitFor();
  await button(rules, "Remove temporary").last().click();
  await button(rules, "Add rule for incomplete uploads").click();
  await button(rules, "Save").click();
  const [soon, eventually] = [0, 1].map((index) => dialog.getByRole("status").nth(index));
  await soon.getByText("Would delete nothing.").waitFor();
  await dialog.getByText("Eventually, under the new and changed rules:").waitFor();
  await eventually.getByText("Would delete 6 versions, 3.0 KiB.").waitFor();
  await button(dialog, "Save rules").click();
  await button(rules, "Edit rules").waitFor();
  await rules.getByText("For all objects: abort incomplete uploads after 7 days.").waitFor();
  await go(page, "/buckets/logs?key=tmp/a");
  await page.getByText("by the lifecycle rule temporary").waitFor();

  await link(page, "Lifecycle").click();
  await button(rules, "Edit rules").click();
  await button(rules, "Edit temporary").click();
  await days.fill("1");
  await button(rules, "Save").click();
  for (const part of [soon, eventually]) await part.getByText("Would delete 6 versions, 3.0 KiB.").waitFor();
  await soon.getByText("expired objects cannot be restored").waitFor();
  assert.equal((await count(page, "logs", "tmp/")).objects, 6);
  await button(dialog, "Save rules").click();
  await becomes(async () => (await count(page, "logs", "tmp/")).objects, 0);
  await refresh(page);
  await card(page, "Progress").getByText("0 pending, 6 deleted").waitFor();
  assert.equal((await count(page, "logs", "")).objects, 2);

  await go(page, "/buckets/logs?tab=settings");
  await button(page, "Enable versioning").click();
  await button(page, "Suspend versioning").click();
  await dialog.getByText("Lifecycle rules expire objects in this bucket.").waitFor();
  await dialog.getByText("Would delete nothing.").waitFor();
});

walk("CORS, a website and tags are saved, but never over what was not read", async (open) => {
  const page = await openAs(open, ANNA, "/buckets/photos?tab=settings");
  const [cors, website, tags] = ["CORS", "Static website", "Tags"].map((name) => card(page, name));
  await button(cors, "Edit CORS rules").click();
  await button(cors, "Add rule for browser uploads").click();
  await textbox(cors, "Allowed origins").fill("https://app.example.com/");
  await cors.getByText("No browser sends the origin").waitFor();
  await textbox(cors, "Allowed origins").fill("https://app.example.com");
  await save(cors);
  await cors.getByText("Pages from https://app.example.com may send GET, HEAD, PUT, POST.").waitFor();
  await button(website, "Edit website").click();
  await textbox(website, "Error document").fill("404.html");
  await save(website);
  await website.getByText("No website is served until").waitFor();

  await button(tags, "Edit tags").click();
  await button(tags, "Add tag").click();
  await textbox(tags, "Key 1").fill("team");
  await textbox(tags, "Value 1").fill("web");
  const theirs = [{ key: "theirs", value: "1" }];
  await call(page, "PUT", "/api/v1/buckets/photos/tags", { tags: theirs });
  await button(tags, "Save").click();
  await card(tags, "Current version").getByText("theirs").waitFor();

  const problem = { type: "", code: "", title: "", status: 500, detail: "the drive failed", requestId: "" };
  expect(page, /status of 500 .*\/settings$/);
  await page.route("**/buckets/photos/settings", (route) => route.fulfill({ status: 500, json: problem }));
  await button(tags, "Save").click();
  await tags.getByText("The drive failed.").waitFor();
  await refresh(page);
  await cors.getByText("Failed to load").waitFor();
  assert.deepEqual(await cors.getByRole("button").allTextContents(), ["Retry"]);
  assert.deepEqual((await settingsOf(page, "photos")).tags, theirs);
  await page.unrouteAll();
  await save(tags);

  await go(page, "/buckets");
  await button(page, "Create bucket").click();
  const dialog = page.getByRole("dialog");
  await textbox(dialog, "Bucket name").fill("twin");
  await dialog.getByLabel("Copy settings from").fill("photos");
  await button(dialog, "Create").click();
  await heading(page, "twin");
  const twin = await settingsOf(page, "twin");
  assert.deepEqual(twin.tags, [{ key: "team", value: "web" }]);
  assert.deepEqual(twin.website, { indexDocument: "index.html", errorDocument: "404.html" });
  assert.deepEqual(twin.cors[0].exposeHeaders, ["ETag"]);
});

walk("ACLs make a bucket and an object public, and survive a text edit", async (open) => {
  const page = await openAs(open, ANNA, "/buckets/backups?tab=settings");
  const [ownership, block, acl] = ["Object ownership", "Block Public Access", "Bucket ACL"]
    .map((name) => card(page, name));
  await button(acl, "Edit ACL").and(page.locator(":disabled")).waitFor();
  await button(ownership, "Edit ownership").click();
  await choose(ownership, "Object ownership", "ACLs enabled: bucket owner preferred");
  await save(ownership);
  await button(block, "Edit Block Public Access").click();
  for (const name of ["Reject new public ACLs", "Ignore existing public ACLs"]) {
    await block.getByRole("checkbox", { name }).uncheck();
  }
  await save(block);
  await page.getByText("ACLs are enabled and can make individual objects public").waitFor();
  await becomes(() => page.locator(".head .state").allTextContents(), ["Objects can be public"]);
  assert.equal(await anonymous("backups"), 403);
  await button(acl, "Edit ACL").click();
  await button(acl, "Add public read").click();
  await save(acl);
  await page.getByText("This bucket is public: its ACL").waitFor();
  await page.locator(".head .state.bad", { hasText: "Public" }).waitFor();
  await card(page, "Who has access").getByText("grants access to the public").waitFor();
  assert.equal(await anonymous("backups"), 200);

  const encrypted = { "content-type": "text/plain", "x-amz-server-side-encryption": "aws:kms" };
  await put(page, "backups", "note.txt", "first", encrypted);
  await go(page, "/buckets/backups?key=note.txt");
  const [panel, dialog] = [page.getByRole("complementary", { name: "note.txt" }), page.getByRole("dialog")];
  await button(panel, "Edit tags").click();
  await button(dialog, "Add tag").click();
  await textbox(dialog, "Key 1").fill("a=b +ü");
  await save(dialog);
  await card(panel, "Tags").getByText("a=b +ü").waitFor();
  await link(panel, "Access").click();
  await button(panel, "Edit ACL").click();
  await button(dialog, "Add public read").click();
  assert.equal(await anonymous("backups/note.txt"), 403);
  await save(dialog);
  await card(panel, "Object ACL").getByText("Anyone, without signing in").waitFor();

  await button(panel, "Edit text").click();
  await textbox(panel, "Content").fill("second");
  await save(panel);
  await panel.locator("pre", { hasText: "second" }).waitFor();
  const details = await call(page, "GET", "/api/v1/buckets/backups/object?key=note.txt");
  assert.deepEqual([details.tags, details.encryption.mode], [[{ key: "a=b +ü", value: "" }], "sseKms"]);
  assert.equal(await anonymous("backups/note.txt"), 200);
  await button(panel, "Rename").click();
  await dialog.getByText("ACLs are not carried over").waitFor();
});
