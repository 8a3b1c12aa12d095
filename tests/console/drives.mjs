// Drives: one becomes three, one of them goes and is replaced, and another is drained.

import assert from "node:assert/strict";
import { mkdir, mkdtemp, rename } from "node:fs/promises";

import { ANNA, becomes, call, expect, heading, look, signIn, walk } from "./browser.mjs";

walk("drives are added, lost, replaced and drained", async (open) => {
  const folder = await mkdtemp(`${process.env.FOLDER}/drives-`);
  const page = await open("/drives");
  await signIn(page, ANNA);
  await page.getByText("No redundancy.").waitFor();
  const dialog = page.getByRole("dialog");
  const drive = (slot) => page.getByRole("region", { name: `Drive ${slot}` });
  const objects = (level) => page.getByRole("row", { name: level }).getByRole("cell").nth(1).innerText();
  const add = async (name) => {
    await dialog.getByLabel("Path").fill(`${folder}/${name}`);
    await dialog.getByRole("button", { name: "Add drive" }).click();
  };
  const addNew = async (name) => {
    await mkdir(`${folder}/${name}`);
    await page.getByRole("button", { name: "Add drive" }).click();
    await add(name);
    await dialog.waitFor({ state: "detached" });
  };
  const isSafe = () => page.getByText("Drives that can fail without data loss: 1.").waitFor();

  await page.getByRole("button", { name: "Add drive" }).click();
  expect(page, /status of 4\d\d .*\/drives$/);
  await add("nowhere");
  await dialog.getByText("create or mount it").waitFor();
  await dialog.getByRole("button", { name: "Cancel" }).click();
  await addNew("b");
  await isSafe();
  await becomes(() => objects("Full redundancy"), "5");

  // A mirror stores everything twice: raw and usable figures differ, and say which they are.
  const usable = async () =>
    Number(/Usable free space: ([\d.]+)/.exec(await page.getByRole("main").innerText())[1]);
  const onDrivesPage = await usable();
  await page.getByRole("link", { name: "Overview" }).click();
  const capacity = page.getByRole("region", { name: "Raw capacity" });
  await capacity.getByText("Data and parity 10.5 MiB").waitFor();
  // Other tests write to the same file system meanwhile.
  assert.ok(Math.abs((await usable()) / onDrivesPage - 1) < 0.2, "both pages show the same figure");

  await rename(`${folder}/b`, `${folder}/away`);
  await heading(page, "Degraded: redundancy is reduced");
  await page.getByText(`${folder}/b`).waitFor();
  await page.getByRole("link", { name: "View drives" }).click();
  await drive(1).getByText("Offline", { exact: true }).waitFor();
  await becomes(() => objects("No redundancy"), "5");
  await look(page, "one-missing");
  await addNew("c");
  await drive(1).waitFor({ state: "detached" });
  await addNew("d");
  await drive(3).getByText("Online").waitFor();
  await isSafe();

  const setPace = async (label) => {
    await page.getByRole("button", { name: "Set speed limit" }).click();
    await dialog.getByLabel("Speed limit", { exact: true }).selectOption({ label });
    await dialog.getByRole("button", { name: "Set speed limit" }).click();
  };
  await page.getByRole("columnheader", { name: "Completed since startup" }).waitFor();
  await setPace("Paused");
  await page.getByText("Rebuild and rebalance are paused.").waitFor();
  await setPace("100%");
  await page.getByText("Speed limit: 100%").waitFor();

  await page.getByRole("button", { name: `Drain ${folder}/c` }).click();
  await dialog.getByText("1 now, 1 afterwards").waitFor();
  await dialog.getByRole("row", { name: `${folder}/d` }).getByText("MiB").waitFor();
  await look(page, "drain");
  await dialog.getByRole("button", { name: "Drain" }).click();
  await drive(2).waitFor({ state: "detached" });
  assert.equal((await call(page, "GET", "/api/v1/drives")).drives.length, 2);

  await page.getByRole("button", { name: "Start scrub" }).click();
  await page.getByText("Last full scrub").waitFor();
});

// Real drives do not stay in these states for long enough.
walk("slow, healing and leaving drives are told without colour, and a drain is cancelled", async (open) => {
  const page = await open();
  const drive = (slot, more) => ({
    slot, path: `/mnt/${slot}`, state: "inService", why: null, leaving: false, slow: false,
    total: 2 ** 63, available: 2 ** 62, stored: 2 ** 61, damaged: 0, latencyMicros: 900, ...more,
  });
  const tally = (objects) => ({ objects, extents: objects, bytes: objects * 2 ** 20 });
  const all = {
    drives: [
      drive(0, { slow: true, latencyMicros: 800_000 }),
      drive(1, { state: "hung", why: "it has not responded for 10 s" }),
      drive(2, { state: "catchingUp" }),
      drive(3, { leaving: true }),
    ],
    parity: 2, safe: false, usable: 2 ** 40, lacksRoom: false, lacksDrives: false, unchecked: true, pace: 33, history: [],
    redundancy: { counted: true, full: tally(7), reduced: tally(3), lastCopy: tally(0), unreadable: tally(0) },
    moving: { done: 2 ** 30, expected: 2 ** 32, bytesPerSecond: 2 ** 20, secondsLeft: 3_072 },
  };
  await page.route("**/api/v1/drives", (route) => route.fulfill({ json: all }));
  await page.route("**/api/v1/drives/cancel-drain", (route) => {
    all.drives.find((it) => it.path === route.request().postDataJSON().path).leaving = false;
    return route.fulfill({ status: 204 });
  });
  await page.goto(`${process.env.CONSOLE}/drives`);
  await signIn(page, ANNA);
  const card = (slot) => page.getByRole("region", { name: `Drive ${slot}` });
  for (const [slot, state] of ["Slow", "Unresponsive", "Rebuilding", "Draining"].entries()) {
    await card(slot).getByText(state, { exact: true }).waitFor();
  }
  await page.getByText(/MiB\/s, 51 min remaining/).waitFor();
  const verifying = page.getByText("Verifying the indexes after startup.");
  await verifying.waitFor();
  await look(page, "troubled");
  all.unchecked = false;
  await page.getByRole("button", { name: "Cancel drain of /mnt/3" }).click();
  await card(3).getByText("Draining").waitFor({ state: "detached" });
  await verifying.waitFor({ state: "detached" });
});
