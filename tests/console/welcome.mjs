// From the link that a first start prints, or `coffer signin`, to the first object. The lines that
// the console shows are pasted into a shell as they are.

import assert from "node:assert/strict";

import {
  ANNA, CONSOLE, becomes, call, expect, heading, look, paste, please, secretField, walk,
} from "./browser.mjs";

const LINK = process.env.LINK;
/** What the issue promises, for a person; a test is faster. */
const LIMIT = 120_000;

walk("the link leads to the first object, and works once", async (open) => {
  const begun = performance.now();
  const page = await open();
  const answers = [];
  page.on("response", (answer) => {
    if (new URL(answer.url()).pathname.startsWith("/api/")) {
      answers.push(answer.text().catch(() => ""));
    }
  });
  await page.context().grantPermissions(["clipboard-read", "clipboard-write"], { origin: CONSOLE });
  await page.goto(LINK);
  await heading(page, "Sign in with this link?");
  await look(page, "link");
  await page.getByRole("button", { name: "Sign in" }).click();
  await heading(page, "Welcome");
  assert.equal(page.url(), `${CONSOLE}/welcome`, "the secret is not in the address any more");
  await look(page, "form");

  await page.getByRole("textbox", { name: "Username" }).fill(ANNA.name);
  const password = secretField(page, "Password");
  const bucket = page.getByRole("textbox", { name: "Bucket name" });
  const create = page.getByRole("button", { name: "Create", exact: true });
  // A problem stands at its field, and what was done before it is not done again.
  expect(page, /status of 400 .*\/api\/v1\/users$/);
  await password.fill("password1234");
  await bucket.fill("photos");
  await page.getByRole("checkbox", { name: "Enable versioning" }).check();
  await create.click();
  await page.getByText("the password is too common").waitFor();
  await look(page, "weak-password");
  await password.fill(ANNA.password);
  // The user is created, but the response is lost.
  expect(page, /ERR_FAILED|status of 409 .*\/api\/v1\/users$/);
  await page.route("**/api/v1/users", async (route) => {
    await call(page, "POST", "/api/v1/users", route.request().postDataJSON());
    await route.abort();
  }, { times: 1 });
  await create.click();
  await page.getByRole("alert").waitFor();
  await create.click();

  await heading(page, "Access key created");
  const region = page.getByRole("region", { name: "Shell commands" });
  await region.waitFor();
  await look(page, "key");
  await region.getByRole("button", { name: "Copy", exact: true }).click();
  const lines = await page.evaluate(() => navigator.clipboard.readText());
  const listed = await paste(lines);
  assert.match(listed, / hello\.txt$/m, listed);
  await assert.rejects(paste(`${lines}\naws s3 mb s3://another`), /AccessDenied/, "the key is limited to its bucket");
  const took = performance.now() - begun;
  console.log(`# from the link to the first object: ${(took / 1000).toFixed(1)} s`);
  assert.ok(took < LIMIT);

  await page.getByRole("group", { name: "Secret key" }).getByRole("button").click();
  const [, secret] = /AWS_SECRET_ACCESS_KEY=(\S+)/.exec(lines);
  await becomes(() => page.evaluate(() => navigator.clipboard.readText()), secret);

  await page.getByRole("link", { name: "Continue to the console" }).click();
  await heading(page, "Healthy");
  assert.equal((await call(page, "GET", "/api/v1/buckets/photos")).versioning, "enabled");
  await page.goBack();
  assert.ok(!(await page.content()).includes(secret), "the secret is shown once");
  const texts = await Promise.all(answers);
  assert.equal(texts.filter((text) => text.includes(secret)).length, 1, "one answer has it");
  await please(`never log ${secret}`);
  await please(`never log ${ANNA.password}`);

  const late = await open();
  expect(late, /status of 401 .*\/api\/v1\/session\/link$/);
  await late.goto(LINK);
  await late.getByRole("button", { name: "Sign in" }).click();
  await late.getByText("the link has already been used").waitFor();
  await late.getByText("coffer signin").first().waitFor();
  await look(late, "link-over");
});
