// What the root account oversees: the server's keys, and a bucket's quota and audit.

import assert from "node:assert/strict";

import { ANNA, call, go, look, openAs, until, walk } from "./browser.mjs";
import { choose, put, refresh } from "./listing.mjs";

/** Presses a button, runs `fill` on its dialog, and submits that. */
async function submit(page, name, fill) {
  const dialog = page.getByRole("dialog");
  await page.getByRole("button", { name }).click();
  await fill?.(dialog);
  await dialog.locator("[type=submit]").click();
  await dialog.waitFor({ state: "detached" });
}

walk("the store key and the signing key are rotated", async (open) => {
  const page = await openAs(open, ANNA, "/encryption");
  const status = () => call(page, "GET", "/api/v1/store-key");
  const { id } = await status();
  await page.getByText(`Store key ${id}`).waitFor();
  await submit(page, "Rotate the store key");
  assert.equal((await status()).previousId, id);
  await page.getByText("Copy the new key").waitFor();
  await look(page, "overlap");
  await until("nothing needs the previous key", async () => {
    const { outdatedSecrets, pendingNodes } = await status();
    return outdatedSecrets === 0 && pendingNodes.length === 0;
  });
  await submit(page, "Retire previous key");
  assert.equal((await status()).previousId, null);

  const { token } = await call(page, "POST", "/api/v1/tokens", { scope: "read" });
  const headers = { authorization: `Bearer ${token}` };
  const works = async () => (await fetch(new URL("/api/v1/me", page.url()), { headers })).ok;
  await submit(page, "Rotate the signing key");
  assert.equal(await works(), true);
  await submit(page, "Rotate the signing key", (dialog) => dialog.getByRole("combobox").selectOption("Immediately"));
  assert.equal(await works(), false);
});

walk("a bucket's settings have its quota and the audit of its writes", async (open) => {
  const page = await openAs(open, ANNA, "/buckets/photos?tab=settings");
  await submit(page, "Set quota", (dialog) => dialog.getByRole("textbox", { name: "Quota" }).fill("2 GiB"));
  await page.getByText("1.4 MiB of 2.0 GiB used.").waitFor();
  const audited = async () => (await call(page, "GET", "/api/v1/audit/status")).buckets;
  await submit(page, "Enable audit logging");
  assert.deepEqual(await audited(), ["photos"]);
  await submit(page, "Disable audit logging");
  assert.deepEqual(await audited(), []);
});

walk("a bucket's settings have its compression and what that saves", async (open) => {
  const page = await openAs(open, ANNA, "/buckets/photos?tab=settings");
  await page.getByText("Off (server default)").waitFor();
  await submit(page, "Edit compression", (dialog) => choose(dialog, "Objects to compress", "Unencrypted objects"));
  await put(page, "photos", "zeros.log", "0".repeat(1 << 20));
  await refresh(page);
  await page.getByText(/Saves .* of /).waitFor();
});

walk("an auditor finds the roles, reads a trust policy, and is offered no rotation", async (open) => {
  const admin = await openAs(open, ANNA);
  const auditor = { ...ANNA, name: "auditor" };
  await call(admin, "POST", "/api/v1/users", { ...auditor, policies: ["auditor"] });
  const Statement = { Effect: "Allow", Action: "sts:AssumeRole", Principal: { AWS: "*" } };
  const trustPolicy = JSON.stringify({ Version: "2012-10-17", Statement });
  await call(admin, "POST", "/api/v1/roles", { name: "nightly", trustPolicy });

  const page = await openAs(open, auditor, "/buckets");
  await page.getByRole("button", { name: "Search" }).click();
  await page.getByRole("dialog").getByRole("combobox").fill("roles");
  await page.keyboard.press("Enter");
  await page.getByRole("button", { name: "View: nightly" }).click();
  await page.getByRole("dialog").getByText("sts:AssumeRole").waitFor();
  await page.keyboard.press("Escape");
  await go(page, "/encryption");
  await page.getByText("No keys yet").waitFor();
  assert.equal(await page.getByRole("button", { name: "Rotate" }).count(), 0);
});
