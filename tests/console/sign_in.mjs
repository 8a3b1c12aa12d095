// Signing in: with a password, with an access key, and with everything that can go wrong.

import assert from "node:assert/strict";

import { ANNA, ROOT, expect, heading, look, secretField, signIn, walk } from "./browser.mjs";

const WRONG = /status of 401 .*\/api\/v1\/session$/;

walk("a wrong password is explained, and the right one leads on", async (open) => {
  const page = await open("/sessions");
  await heading(page, "Sign in");
  await look(page, "empty");
  expect(page, WRONG);
  await signIn(page, { name: ANNA.name, password: "not the password" });
  const alert = page.getByRole("alert").filter({ hasText: "incorrect" });
  await alert.waitFor();
  const said = await alert.innerText();
  assert.match(said, /incorrect username or password/i);
  assert.match(said, /coffer signin/, "what to do when the password is lost");
  await look(page, "wrong");
  await signIn(page, ANNA);
  await heading(page, "Sessions");
  assert.equal(new URL(page.url()).pathname, "/sessions");
  await page.reload();
  await heading(page, "Sessions");
});

walk("a link cannot lead to another site after signing in", async (open) => {
  for (const to of ["//evil.test/", "https://evil.test/", "/\\evil.test/", "javascript:alert(1)"]) {
    const page = await open(`/signin?to=${encodeURIComponent(to)}`);
    await signIn(page, ANNA);
    await page.getByRole("navigation", { name: "Main" }).waitFor();
    assert.equal(new URL(page.url()).host, new URL(process.env.CONSOLE).host, to);
  }
});

walk("an access key signs in, by the keyboard alone", async (open) => {
  const page = await open("/signin");
  await page.getByRole("textbox", { name: "Username or access key" }).focus();
  await page.keyboard.type(ROOT.name);
  await page.keyboard.press("Tab");
  await page.keyboard.type(ROOT.password);
  await page.keyboard.press("Enter");
  await page.getByRole("navigation", { name: "Main" }).waitFor();
  const cookies = await page.context().cookies();
  assert.equal(cookies.length, 1);
  assert.ok(cookies[0].httpOnly && cookies[0].sameSite === "Strict" && cookies[0].expires === -1);
});

walk("who stays signed in has a cookie that outlives the browser", async (open) => {
  const page = await open("/signin");
  await page.getByRole("checkbox", { name: "Stay signed in for 30 days" }).check();
  await signIn(page, ANNA);
  await page.getByRole("navigation", { name: "Main" }).waitFor();
  const [cookie] = await page.context().cookies();
  const days = (cookie.expires - Date.now() / 1000) / 86_400;
  assert.ok(days > 29.9 && days <= 30, `${days} days`);
});

walk("Caps Lock is told while the password is typed", async (open) => {
  const page = await open("/signin");
  const field = secretField(page, "Password or secret key");
  const notice = page.getByRole("status").filter({ hasText: "Caps Lock is on" });
  await field.focus();
  assert.equal(await notice.count(), 0);
  // Chromium has no key for it in tests, so the event says it.
  for (const modifierCapsLock of [true, false]) {
    for (const type of ["keydown", "keyup"]) {
      await field.dispatchEvent(type, { key: "A", modifierCapsLock });
    }
    await notice.waitFor({ state: modifierCapsLock ? "visible" : "hidden" });
  }
});

walk("the 11th wrong password within a minute has to wait, and others do not", async (open) => {
  const page = await open("/signin");
  expect(page, WRONG);
  expect(page, /status of 429 .*\/api\/v1\/session$/);
  const statuses = [];
  for (let attempt = 0; attempt < 11; attempt += 1) {
    const answer = page.waitForResponse((answer) => answer.request().method() === "POST");
    await signIn(page, { name: "bert", password: `wrong password ${attempt}` });
    statuses.push((await answer).status());
  }
  assert.deepEqual(statuses, [...Array(10).fill(401), 429]);
  await page.getByRole("alert").filter({ hasText: "too many" }).waitFor();
  await signIn(page, ANNA);
  await page.getByRole("navigation", { name: "Main" }).waitFor();
});
