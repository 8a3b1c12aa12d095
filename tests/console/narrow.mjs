// A user who may use one folder: the console shows only that, and what it offers works.

import assert from "node:assert/strict";

import { ANNA, CONSOLE, becomes, call, expect, go, heading, look, openAs, walk } from "./browser.mjs";
import { act, button, closeTray, confirmDelete, link, names } from "./listing.mjs";

const PASSWORD = "four blue lamps tonight";

const HOME = `\${aws:username}/*`;
const OWN_FOLDER = {
  Version: "2012-10-17",
  Statement: [
    {
      Effect: "Allow",
      Action: "s3:ListBucket",
      Resource: "arn:aws:s3:::photos",
      Condition: { StringLike: { "s3:prefix": HOME } },
    },
    {
      Effect: "Allow",
      Action: ["s3:GetObject", "s3:PutObject", "s3:DeleteObject"],
      Resource: `arn:aws:s3:::photos/${HOME}`,
    },
  ],
};

walk("a user with one folder lands there, and works there", async (open) => {
  const admin = await openAs(open, ANNA);
  await call(admin, "POST", "/api/v1/policies", { name: "own-folder", text: JSON.stringify(OWN_FOLDER) });
  const user = { name: "intern", password: PASSWORD };
  await call(admin, "POST", "/api/v1/users", { ...user, policies: ["own-folder"] });

  const page = await openAs(open, user);
  // The bucket as a whole is denied; then the folder opens.
  expect(page, /status of 403 .*\/api\/v1\/buckets\/photos(\/objects\?.*)?$/);
  await page.goto(CONSOLE);
  await heading(page, "photos");
  await page.getByText("No objects", { exact: true }).waitFor();
  assert.match(page.url(), /\/buckets\/photos\?prefix=intern%2F$/);
  const sections = page.getByRole("complementary", { name: "Sections" }).getByRole("link");
  assert.deepEqual(await sections.allInnerTexts(), ["Buckets", "Share links", "Jobs", "Connect", "Sessions", "Access keys", "Documentation"]);

  // A multipart upload first looks for an earlier attempt and for an existing object.
  expect(page, /status of 403 .*\/uploads\?.*$/);
  expect(page, /status of 404 .*\/s3\/photos\/intern%2Ffilm.mov$/);
  const file = { name: "notes.txt", mimeType: "text/plain", buffer: Buffer.from("first") };
  const film = { name: "film.mov", mimeType: "video/quicktime", buffer: Buffer.alloc(9 << 20, 7) };
  await page.getByLabel("Upload", { exact: true }).setInputFiles([file, film]);
  await heading(page, "Uploads finished");
  await page.getByText("2 of 2 done").waitFor();
  await closeTray(page, "Uploads");
  await link(page, "notes.txt").click();
  const panel = page.getByRole("complementary", { name: "notes.txt" });
  await panel.getByText("first").waitFor();
  await look(page, "object");
  await button(panel, "Edit text").click();
  await panel.locator("textarea").fill("second");
  await button(panel, "Save").click();
  await panel.locator("pre", { hasText: "second" }).first().waitFor();

  const dialog = page.getByRole("dialog");
  await button(panel, "Rename").click();
  await dialog.getByLabel("New name").fill("minutes.txt");
  await button(dialog, "Rename").click();
  await panel.waitFor({ state: "detached" });
  await becomes(() => names(page), ["film.mov", "minutes.txt"]);
  await page.getByRole("searchbox").fill("nutes");
  await becomes(() => names(page), ["minutes.txt"]);
  await page.getByRole("searchbox").fill("");
  await act(page, "Delete", "film.mov", "minutes.txt");
  await dialog.getByText("This bucket has no versioning.").waitFor();
  await confirmDelete(dialog);
  await page.getByText("No objects", { exact: true }).waitFor();
  assert.equal(await button(page, "Undo").count(), 0);
  await link(page, "View all").click();
  await becomes(() => page.locator(".jobs tbody tr").count(), 2);

  await go(page, "/buckets");
  await heading(page, "Buckets");
  await becomes(() => page.locator("tbody tr").count(), 1);
  assert.equal(await page.getByRole("button", { name: "Create bucket", disabled: false }).count(), 0);
  for (const path of ["/api/v1/users", "/api/v1/overview", "/s3/photos/harbour.jpg"]) {
    const headers = { "x-coffer-console": "1" };
    const answer = await page.request.get(new URL(path, page.url()).href, { headers });
    assert.equal(answer.status(), 403, path);
  }
});
