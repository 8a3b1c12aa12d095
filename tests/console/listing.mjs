// Steps in the object browser that several scripts share.

import assert from "node:assert/strict";

import { CONSOLE, call, until } from "./browser.mjs";

const HEADERS = { "x-coffer-console": "1" };

const objectUrl = (bucket, key) => `${CONSOLE}/s3/${bucket}/${encodeURIComponent(key)}`;

/** Stores an object through the page's session, with any more headers. */
export async function put(page, bucket, key, data, more = {}) {
  const headers = { ...HEADERS, ...more };
  const response = await page.request.put(objectUrl(bucket, key), { data, headers });
  assert.equal(response.status(), 200, key);
}

/** Reads an object as text. */
export async function get(page, bucket, key) {
  const response = await page.request.get(objectUrl(bucket, key), { headers: HEADERS });
  assert.equal(response.status(), 200, key);
  return response.text();
}

/** Counts the objects, versions and delete markers under a prefix. */
export function count(page, bucket, prefix, allVersions = false) {
  const request = { selection: { prefixes: [prefix] }, allVersions };
  return call(page, "POST", `/api/v1/buckets/${bucket}/count`, request);
}

/** Runs a job through the API, and returns it once it has ended. */
export async function runJob(page, bucket, request) {
  let job = await call(page, "POST", `/api/v1/buckets/${bucket}/jobs`, request);
  await until("the end of the job", async () => {
    job = await call(page, "GET", `/api/v1/jobs/${job.id}`);
    return job.status !== "running";
  });
  return job;
}

/** The names in the listing, in order. */
export const names = (page) => page.locator(".objects tbody bdi").allTextContents();

export const button = (scope, name) => scope.getByRole("button", { name, exact: true });

export const link = (scope, name) => scope.getByRole("link", { name, exact: true });

/** A card of a page, or a section of the object panel. */
export const card = (scope, name) => scope.getByRole("region", { name, exact: true });

export const textbox = (scope, name) => scope.getByRole("textbox", { name, exact: true });

/** Chooses the option with this label. */
export function choose(scope, name, label) {
  return scope.getByRole("combobox", { name, exact: true }).selectOption({ label });
}

/** Makes the console poll now, as when its tab is shown again. */
export function refresh(page) {
  return page.evaluate(() => dispatchEvent(new Event("visibilitychange")));
}

/** Selects rows, and presses a button of the selection bar. Returns the dialog that it may open. */
export async function act(page, action, ...rows) {
  for (const row of rows) await page.getByLabel(`Select ${row}`, { exact: true }).check();
  await button(page.getByRole("group", { name: "Selection" }), action).click();
  return page.getByRole("dialog");
}

/** Types the phrase that a permanent delete asks for, and presses the dialog's button. */
export async function confirmDelete(dialog, action = "Delete") {
  await dialog.getByLabel("To confirm").fill("permanently delete");
  await button(dialog, action).click();
}

/** Waits until the jobs tray shows a completed job whose line matches `pattern`. */
export function completed(page, pattern, status = "Succeeded") {
  const lines = page.getByRole("region", { name: "Jobs" }).getByRole("listitem");
  return lines.filter({ hasText: status }).filter({ hasText: pattern }).waitFor();
}

/** Closes a tray: "Jobs" or "Uploads". */
export function closeTray(page, name) {
  return button(page.getByRole("region", { name, exact: true }), "Close").click();
}
