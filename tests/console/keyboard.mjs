// The console without a mouse.

import { ANNA, becomes, call, heading, look, signIn, walk } from "./browser.mjs";
import { must } from "./registry.mjs";

async function home(open) {
  const page = await open("/");
  await signIn(page, ANNA);
  await heading(page, "Healthy");
  return page;
}

walk("three letters lead to a bucket, a person or an action", async (open) => {
  const page = await home(open);
  const palette = page.getByRole("dialog", { name: "Search" });
  const find = async (letters) => {
    await page.keyboard.press("Control+k");
    await palette.waitFor();
    await page.keyboard.type(letters);
  };
  const go = async (letters, name) => {
    await find(letters);
    await page.keyboard.press("Enter");
    await heading(page, name);
    await page.locator(".palette").waitFor({ state: "detached" });
  };
  await go("pho", "photos");
  await go("lgs", "logs");
  await go("ann", "anna");
  await page.goBack();
  await heading(page, "logs");

  await find("");
  const first = async () => (await palette.getByRole("option").allInnerTexts()).slice(0, 4);
  await becomes(first, ["anna", "logs", "photos", "Overview"]);
  await look(page, "palette");
  await page.keyboard.press("Escape");
  await palette.waitFor({ state: "detached" });
  await call(page, "POST", "/api/v1/repositories", { name: "builds", format: "files" });
  await must("PUT", "/r/builds/greeter/1.0/file", { body: "hello" });
  await go("greet", "greeter");
  await go("doctor", "Diagnostics");
  await go("max_age", "Settings");
  await find("create bu");
  await page.keyboard.press("Enter");
  await page.getByRole("dialog", { name: "Create bucket" }).waitFor();
});

walk("keys lead to pages, through rows, and to the question before deleting", async (open) => {
  const page = await home(open);
  await page.getByRole("link", { name: "Skip to content" }).press("Enter");
  await page.locator("main:focus").waitFor();
  await page.keyboard.press("?");
  await page.getByRole("dialog", { name: "Keyboard" }).waitFor();
  await look(page, "help");
  await page.keyboard.press("Escape");
  await page.getByRole("dialog").waitFor({ state: "hidden" });
  await page.keyboard.type("gb");
  await page.getByRole("link", { name: "backups", exact: true }).press("ArrowDown");
  await page.keyboard.press("Enter");
  const first = page.getByRole("link", { name: "2026-12-01.txt" });
  await first.waitFor();
  await page.evaluate(() => document.activeElement.blur());
  await page.keyboard.press("ArrowDown");
  await page.locator("tbody a:focus").waitFor();
  await first.press("ArrowDown");
  await page.keyboard.press("Space");
  await page.getByText("1 selected").waitFor();
  await page.keyboard.press("Delete");
  await page.getByRole("dialog").getByText("2026-12-02.txt").waitFor();
  const asked = page.waitForEvent("filechooser");
  await page.keyboard.press("Escape");
  await page.getByRole("dialog").waitFor({ state: "hidden" });
  await page.keyboard.press("u");
  await asked;

  await page.getByRole("row", { name: "2026-12-01.txt" }).getByRole("button", { name: "More actions" }).press("Enter");
  await page.locator("[role=menuitem]:focus").waitFor();
  await look(page, "row-menu");
  await page.getByRole("menuitem", { name: "Delete" }).press("Enter");
  await page.getByRole("dialog").getByText("2026-12-01.txt").waitFor();
  await page.keyboard.press("Escape");

  await page.getByRole("button", { name: "Account" }).click();
  await page.getByRole("menuitem", { name: "Toggle compact rows" }).click();
  await page.reload();
  await becomes(async () => (await page.getByRole("row").nth(1).boundingBox()).height < 30, true);
});
