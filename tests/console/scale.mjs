// Many buckets, and a slow machine. Times are reported, not asserted: they depend on the machine.

import assert from "node:assert/strict";

import { ANNA, CONSOLE, heading, please, signIn, walk } from "./browser.mjs";

async function timed(what, work) {
  const begun = performance.now();
  await work();
  console.log(`# ${what} after ${(performance.now() - begun).toFixed(0)} ms`);
}

walk("a first visit on a machine that is four times slower", async (open) => {
  const page = await open();
  const tools = await page.context().newCDPSession(page);
  await tools.send("Emulation.setCPUThrottlingRate", { rate: 4 });
  await timed("usable", async () => {
    await page.goto(CONSOLE);
    await heading(page, "Sign in");
  });
});

walk("of 5,000 buckets a page has 200, and a search finds the last", async (open) => {
  await please("buckets 5000");
  const page = await open("/connect");
  await signIn(page, ANNA);
  await heading(page, /^Signed in as/);
  await timed("the first rows", async () => {
    await page.getByRole("link", { name: "Buckets" }).click();
    await page.getByText("many-0000").waitFor();
  });
  assert.equal(await page.locator("tbody tr").count(), 200);
  await page.getByRole("searchbox").fill("many-4999");
  await page.getByRole("link", { name: "many-4999" }).waitFor();
});
