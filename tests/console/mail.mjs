// Alerts by mail, through a real SMTP server. `tests/clients/events/mail.py` starts Mailpit and the
// server.

import assert from "node:assert/strict";

import { ANNA, look, openAs, please, walk } from "./browser.mjs";
import { button } from "./listing.mjs";

const RECIPIENTS = ["ops@example.com", "oncall@example.com"];
/** Mailpit accepts only the domain of the others. */
const REJECTED = "ops@example.org";

async function mailpit(path) {
  const response = await fetch(`${process.env.MAILPIT_URL}/api/v1/${path}`);
  assert.equal(response.status, 200, path);
  return response.json();
}

/** Fails unless each recipient has this many test messages, and nobody else has any. */
async function assertReceived(count) {
  const { messages } = await mailpit("messages");
  const tests = messages.filter(({ Subject }) => /test/i.test(Subject));
  assert.deepEqual(
    tests.flatMap(({ To }) => To.map(({ Address }) => Address)).sort(),
    RECIPIENTS.flatMap((address) => Array(count).fill(address)).sort(),
  );
  const { From, Text, Username } = await mailpit(`message/${tests[0].ID}`);
  assert.deepEqual([From.Address, Username], ["coffer@example.com", "coffer"]);
  assert.match(Text, /test/i);
}

walk("recipients get a test message, and a relay that fails is reported", async (open) => {
  const page = await openAs(open, ANNA, "/alerts");
  const dialog = page.getByRole("dialog");
  const accepted = (address) => dialog.getByText(`${address}: it accepted a test message`);
  const alert = (address) => page.getByText(`Alerts cannot be sent to ${address}`);
  const save = async (addresses) => {
    await button(page, "Configure").click();
    await dialog.getByRole("textbox", { name: "Mail addresses" }).fill(addresses.join(", "));
    await button(dialog, "Save").click();
  };
  const close = async () => {
    await page.keyboard.press("Escape");
    await dialog.waitFor({ state: "detached" });
  };

  await save(RECIPIENTS);
  for (const address of RECIPIENTS) await accepted(address).waitFor();
  await assertReceived(1);
  await close();

  await please("stop the relay");
  await button(page, "Send test").click();
  for (const address of RECIPIENTS) {
    await dialog.getByText(new RegExp(`${address}: .*refused`, "i")).waitFor();
    assert.equal(await accepted(address).count(), 0);
  }
  await look(page, "stopped");
  await close();
  for (const address of RECIPIENTS) await alert(address).waitFor();

  await please("start the relay");
  await button(page, "Send test").click();
  for (const address of RECIPIENTS) await accepted(address).waitFor();
  await assertReceived(2);
  await close();
  for (const address of RECIPIENTS) await alert(address).waitFor({ state: "detached" });

  await save([...RECIPIENTS, REJECTED]);
  await dialog.getByText(new RegExp(`${REJECTED}: .*550`)).waitFor();
  await assertReceived(2);
  await close();
  await alert(REJECTED).waitFor();
});
