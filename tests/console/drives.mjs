// Drives: one becomes three, one of them goes and is replaced, and another is drained.

import assert from "node:assert/strict";
import { mkdir, mkdtemp, rename } from "node:fs/promises";

import { ANNA, becomes, call, expect, heading, look, signIn, walk } from "./browser.mjs";

walk("drives are added, lost, replaced and drained", async (open) => {
  const folder = await mkdtemp(`${process.env.FOLDER}/drives-`);
  const page = await open("/cluster");
  await signIn(page, ANNA);
  const figure = (name) => page.getByRole("group", { name, exact: true }).locator(".value").innerText();
  await becomes(() => figure("Status"), "No redundancy");
  const dialog = page.getByRole("dialog");
  // Anchored, because a name also has the path and the free space, as in "…/drive 31 GiB free".
  const drive = (slot) => page.getByRole("button", { name: new RegExp(`^Drive ${slot} `) });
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
  const isSafe = () => becomes(() => figure("Drives that can fail"), "1");

  await page.getByRole("button", { name: "Add drive" }).click();
  expect(page, /status of 4\d\d .*\/drives$/);
  await add("nowhere");
  await dialog.getByText("create or mount it").waitFor();
  await dialog.getByRole("button", { name: "Cancel" }).click();
  await addNew("b");
  await isSafe();
  await becomes(() => objects("Full redundancy"), "5");

  // A mirror stores everything twice: raw and usable figures differ, and say which they are.
  const onDrivesPage = Number.parseFloat(await figure("Usable free space"));
  await page.getByRole("link", { name: "Overview" }).click();
  const capacity = page.getByRole("region", { name: "Capacity" });
  const usable = async () => Number.parseFloat(await capacity.locator(".fig").innerText());
  await capacity.getByText("Objects 10.5 MiB").waitFor();
  // Other tests write to the same file system meanwhile.
  assert.ok(Math.abs((await usable()) / onDrivesPage - 1) < 0.2, "both pages show the same figure");

  await rename(`${folder}/b`, `${folder}/away`);
  await heading(page, "Degraded: redundancy is reduced or not verified yet");
  await page.getByText(`Drive 1 (${folder}/b): offline.`).waitFor();
  await look(page, "overview");
  await page.getByRole("link", { name: "View nodes and drives" }).click();
  await drive(1).getByText("Offline", { exact: true }).waitFor();
  // A mirror has no other drive to rebuild on.
  await drive(1).getByText("Offline for less than a minute · No rebuild is scheduled").waitFor();
  await becomes(() => objects("No redundancy"), "5");
  await look(page, "one-missing");
  await addNew("c");
  await drive(1).waitFor({ state: "detached" });
  await addNew("d");
  await drive(3).getByText("Online").waitFor();
  await isSafe();

  const setPace = async (label) => {
    await page.getByRole("button", { name: "Set throttle" }).click();
    await dialog.getByLabel("Throttle", { exact: true }).selectOption({ label });
    await dialog.getByRole("button", { name: "Set throttle" }).click();
  };
  await page.getByText("Completed since startup").waitFor();
  await setPace("Paused");
  await page.getByText("Rebuild and rebalance are paused.").waitFor();

  const previewDrain = async () => {
    await drive(2).click();
    await dialog.getByRole("button", { name: "Preview drain" }).click();
    await dialog.getByText("1 now, 1 afterwards").waitFor();
    await dialog.getByRole("row", { name: `${folder}/d` }).getByText("MiB").waitFor();
  };
  await previewDrain();
  await look(page, "drain");
  await dialog.getByRole("button", { name: "Drain" }).click();
  await drive(2).getByText("Draining").click();
  await dialog.getByRole("button", { name: "Cancel drain" }).click();
  await drive(2).getByText("Online").waitFor();

  await setPace("100%");
  await page.getByText("Throttle: 100%").waitFor();
  await isSafe();
  await previewDrain();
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
  const [offlineSince, rebuildAt] = [Date.now() - 2 * 3_600_000, Date.now() + 5.5 * 3_600_000];
  const all = {
    drives: [
      drive(0, { slow: true, latencyMicros: 800_000 }),
      drive(1, { state: "hung", why: "it has not responded for 10 s", offlineSince, rebuildAt }),
      drive(2, { state: "catchingUp" }),
      drive(3, { leaving: true }),
    ],
    parity: 2, safe: false, usable: 2 ** 40, lacksRoom: false, lacksDrives: false, unchecked: false, pace: 33, history: [],
    writeTolerance: 0, sharedDevices: [], uncheckedBytes: 0, checkedBytes: 0, writesSlowed: false,
    lacksChanges: false, acceptsDrives: false,
    redundancy: { counted: true, full: tally(7), reduced: tally(3), lastCopy: tally(0), unreadable: tally(0) },
    moving: { done: 2 ** 30, expected: 2 ** 32, bytesPerSecond: 2 ** 20, secondsLeft: 3_072 },
  };
  // The largest cluster. Its last node has the troubled drives.
  const nodes = Array.from({ length: 7 }, (_, index) => ({
    id: `${index}`, address: `10.0.0.${index + 1}:9002`, zone: "abc"[index % 3], role: "voter", state: "up",
    version: "0.1.0", applied: 1, stored: 2 ** 44,
    drives: Array.from({ length: 12 }, (_, slot) => (index === 6 && all.drives[slot]) || drive(slot)),
  }));
  const cluster = { cluster: "c", epoch: 1, self: "0", leader: "0", healthy: false, tolerates: 1, nodes };
  await page.route("**/api/v1/nodes?*", (route) => route.fulfill({ json: cluster }));
  await page.route("**/api/v1/drives", (route) => route.fulfill({ json: all }));
  await page.route("**/api/v1/drives/cancel-drain", (route) => {
    all.drives.find((it) => it.path === route.request().postDataJSON().path).leaving = false;
    return route.fulfill({ status: 204 });
  });
  await page.goto(`${process.env.CONSOLE}/cluster`);
  await signIn(page, ANNA);
  const first = page.getByRole("region", { name: "Node 10." }).first();
  const card = (slot) => first.getByRole("button", { name: new RegExp(`^Drive ${slot} `) });
  for (const [slot, state] of ["Slow", "Unresponsive", "Rebuilding", "Draining"].entries()) {
    await card(slot).getByText(state, { exact: true }).waitFor();
  }
  await page.getByText(/MiB\/s, 51 min remaining/).waitFor();
  await look(page, "troubled");
  await card(1).getByText("Offline for 2 h · Rebuild starts in 5 h").waitFor({ state: "attached" });
  await card(1).click();
  await page.getByRole("dialog").getByText("Start of rebuild").waitFor();
  await page.keyboard.press("Escape");
  all.moving.done *= 2;
  await card(3).click();
  await page.getByRole("button", { name: "Cancel drain" }).click();
  await page.getByText("2.0 GiB of 4.0 GiB").waitFor();
  await card(3).getByText("Draining").waitFor({ state: "detached" });
});
