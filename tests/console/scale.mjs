// Many buckets, and a slow machine. Times are reported, not asserted: they depend on the machine.

import assert from "node:assert/strict";

import { ANNA, CONSOLE, becomes, go, heading, openAs, please, walk } from "./browser.mjs";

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

walk("5,000 buckets are paged, and a search finds the last", async (open) => {
  await please("buckets 5000");
  const page = await openAs(open, ANNA, "/connect");
  await page.locator("main h1").waitFor();
  await timed("the first rows", async () => {
    await go(page, "/buckets");
    await page.getByText("many-0000").waitFor();
  });
  const names = page.locator("tbody .name [data-server]");
  assert.equal(await names.count(), 100);
  for (const [link, first] of [
    ["Next page", "many-0098"], ["Next page", "many-0198"],
    ["Previous page", "many-0098"], ["Previous page", "backups"],
  ]) {
    await page.locator(".pages").getByText(link).click();
    await becomes(() => names.first().textContent(), first);
  }
  await timed("the search", async () => {
    await page.getByRole("searchbox").fill("4999");
    await becomes(() => names.allTextContents(), ["many-4999"]);
  });
  assert.match(page.url(), /find=4999/);
});
