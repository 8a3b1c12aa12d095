// Two-factor authentication: setting it up, signing in with it, and the reset.

import assert from "node:assert/strict";
import { createHmac } from "node:crypto";

import { ANNA, expect, go, look, openAs, secretField, signIn, walk } from "./browser.mjs";

/** What an authenticator app shows `ahead` time steps from now. */
function code(key, ahead) {
  const digits = [...key].map((letter) => "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567".indexOf(letter));
  const bits = digits.map((digit) => digit.toString(2).padStart(5, "0")).join("");
  const secret = Buffer.from(bits.match(/.{8}/g).map((byte) => Number.parseInt(byte, 2)));
  const step = Buffer.alloc(8);
  step.writeUInt32BE(Math.floor(Date.now() / 30_000) + ahead, 4);
  const digest = createHmac("sha1", secret).update(step).digest();
  return String((digest.readUInt32BE(digest[19] & 15) & 0x7fffffff) % 1e6).padStart(6, "0");
}

walk("a user sets up a second factor, and needs it until a reset", async (open) => {
  const page = await openAs(open, ANNA, "/buckets");
  expect(page, /status of 40[13]/);
  const dialog = page.getByRole("dialog", { name: "Two-factor authentication" });
  const field = page.getByRole("textbox", { name: "One-time code" });
  const otherTab = await page.context().newPage();
  await otherTab.goto(page.url());
  await otherTab.getByRole("link", { name: "photos" }).first().waitFor();
  await page.locator("button.avatar").click();
  await page.getByRole("menuitem", { name: "Two-factor authentication" }).click();
  await secretField(page, "Current password").fill(ANNA.password);
  await dialog.getByRole("button", { name: "Set up" }).click();
  await dialog.getByRole("img", { name: "QR code of the setup key" }).waitFor();
  const [key] = /[A-Z2-7]{32}/.exec(await dialog.textContent());
  await field.fill("12345");
  await dialog.getByRole("button", { name: "Turn on" }).click();
  await dialog.getByText(/code is incorrect/).waitFor();
  await look(page, "setup");
  await field.fill(code(key, 0));
  const refreshed = otherTab.waitForResponse("**/api/v1/me");
  await dialog.getByRole("button", { name: "Turn on" }).click();
  await dialog.waitFor({ state: "detached" });
  assert.ok((await (await refreshed).json()).hasTotp, "the other tab learns that codes are needed");
  await otherTab.close();

  await page.context().clearCookies();
  await go(page, `/users?user=${ANNA.name}`);
  await signIn(page, ANNA);
  await field.fill(code(key, 1));
  await field.press("Enter");
  await page.getByRole("button", { name: "Reset two-factor" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Turn off" }).click();
  await page.getByText("Set, with two-factor authentication").waitFor({ state: "detached" });
});
