// The page of the standby site. A pair needs a second server, so the responses are made up here.

import assert from "node:assert/strict";

import { CONSOLE, ROOT, becomes, call, look, openAs, walk } from "./browser.mjs";

const SITE = "/api/v1/site";
const KEPT = "coffer-kept-1-a";

/** Opens the page at a site with these roles. Returns it, and the requests that it has posted. */
async function openPair(open, [here, there], fields, respond) {
  const page = await openAs(open, ROOT);
  const status = await call(page, "GET", SITE);
  status.pair = {
    this: { url: "https://a.example", role: here },
    other: { url: "https://b.example", role: there },
    lastContact: status.now,
    copy: "current",
    lagSeconds: 0,
    backlog: 0,
    pendingBuckets: 0,
    failedKeys: 0,
    failures: [],
    differentSettings: [],
    rehearsal: [],
    ...fields,
  };
  const posted = [];
  await page.route(/\/api\/v1\/site(\/|\?|$)/, (route) => {
    const request = route.request();
    const path = new URL(request.url()).pathname.slice(SITE.length);
    if (request.method() === "POST") posted.push([path, request.postDataJSON()]);
    return route.fulfill({ json: respond?.(path, posted) ?? status });
  });
  await page.goto(new URL("/site", CONSOLE).href);
  return { page, posted, dialog: page.getByRole("dialog") };
}

const press = (within, name) => within.getByRole("button", { name, exact: true }).click();

walk("a conflict can be resolved only once the sites are compared", async (open) => {
  const none = { count: 0, examples: [] };
  const onlyThere = { count: 2, examples: ["cat.jpg"] };
  const verification = {
    state: "running",
    repair: false,
    comparedVersions: 7,
    buckets: [],
    differentSettings: 0,
    settings: [],
    repairedVersions: 0,
    repairedSettings: 0,
  };
  const { page, posted, dialog } = await openPair(
    open,
    ["diverged", "primary"],
    { conflict: { id: "7-ab" }, differentSettings: ["s3.region"] },
    (path) => (path === "/verification" ? verification : undefined),
  );
  await page.getByText("other values of s3.region").waitFor();
  await look(page, "conflict");
  await press(page, "Compare and resolve");
  await dialog.getByText("Versions compared").waitFor();
  assert.ok(await dialog.getByRole("button", { name: "Make primary" }).isDisabled());
  verification.buckets = [{ name: "photos", onlyHere: none, onlyThere, different: none }];
  verification.state = "finished";
  await dialog.getByText("Versions in photos: 2, such as cat.jpg").waitFor();
  await press(dialog, "Make primary");
  await becomes(() => posted.at(-1), ["/resolve", { conflict: "7-ab" }]);
});

walk("a promotion shows the changes of the rehearsal that it discards", async (open) => {
  const rehearsal = [{ name: "trial", isNew: true, written: 3, removed: 0, changed: 0 }];
  const { page, posted, dialog } = await openPair(open, ["rehearsing", "primary"], { rehearsal });
  await press(page, "Promote this site");
  await dialog.getByText("trial (new)").waitFor();
  await press(dialog, "Promote");
  await becomes(() => posted.map(([path, body]) => [path, body.endRehearsal]), [["/promote", true]]);
});

walk("only the kept buckets of the preview are discarded", async (open) => {
  const counts = { versions: 4, bytes: 9, deletions: 0, attributes: 0, settings: 0, present: 0 };
  const pass = { ...counts, id: "1", running: false, kept: [KEPT], left: 0, failed: 0, items: [] };
  const { page, posted, dialog } = await openPair(
    open,
    ["primary", "standby"],
    {},
    (path, sent) =>
      path === "/put-back" ? { ...pass, dryRun: sent.at(-1)[1].dryRun } : undefined,
  );
  await press(page, "Discard kept changes");
  await dialog.getByText(KEPT).waitFor();
  await press(dialog, "Discard");
  await dialog.getByText("Done", { exact: true }).waitFor();
  assert.deepEqual(posted, [
    ["/put-back", { dryRun: true, discard: [] }],
    ["/put-back", { dryRun: false, discard: [KEPT] }],
  ]);
});
