// Sessions: who is signed in from where, and ending that at once.

import assert from "node:assert/strict";

import { ANNA, TENANT, expect, heading, look, openAs, signIn, until, walk } from "./browser.mjs";

const FIREFOX = "Mozilla/5.0 (X11; Linux x86_64; rv:146.0) Gecko/20100101 Firefox/146.0";
const END = "Revoke session: Firefox on Linux, 127.0.0.1";

walk("a session that is ended elsewhere shows the sign-in page within 6 seconds", async (open) => {
  const lost = await openAs(open, ANNA, "/sessions", { userAgent: FIREFOX });
  await heading(lost, "Sessions");

  const page = await openAs(open, ANNA, "/sessions");
  await heading(page, "Sessions");
  const end = page.getByRole("button", { name: END });
  await end.waitFor();
  await look(page, "list");

  await end.click();
  const dialog = page.getByRole("dialog", { name: "Revoke this session?" });
  const cancel = dialog.getByRole("button", { name: "Cancel" });
  await cancel.waitFor();
  assert.ok(await cancel.evaluate((button) => button === document.activeElement), "Cancel is safe");
  await look(page, "dialog");
  await page.keyboard.press("Enter");
  await dialog.waitFor({ state: "hidden" });
  assert.equal(await end.count(), 1, "it goes on after Cancel");

  expect(lost, /status of 401/);
  await end.click();
  await dialog.getByRole("button", { name: "Revoke session" }).click();
  const signedOut = lost.getByRole("heading", { name: "Sign in" });
  const took = await until("the sign-in page", () => signedOut.isVisible());
  console.log(`# out after ${(took / 1000).toFixed(1)} s`);
  await end.waitFor({ state: "detached" });

  // Whoever signs in again is back where they were.
  await signIn(lost, ANNA);
  await heading(lost, "Sessions");
});

walk("accounts do not see the sessions of others", async (open) => {
  const anna = await open("/sessions", { userAgent: FIREFOX });
  await signIn(anna, ANNA);
  await heading(anna, "Sessions");
  const page = await openAs(open, TENANT, "/sessions");
  await heading(page, "Sessions");
  const rows = page.getByRole("table").getByRole("row");
  await rows.nth(1).waitFor();
  const text = await page.getByRole("table").innerText();
  assert.ok(text.includes(TENANT.name) && !text.includes(ANNA.name), text);
});
