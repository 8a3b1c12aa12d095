// Imports, targets and backups when state changes behind the page, or a step fails.

import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer } from "node:http";
import { tmpdir } from "node:os";

import { ANNA, CONSOLE, becomes, call, expect, go, heading, openAs, until, walk } from "./browser.mjs";

/** A store with the object `moved/good`. It accepts the access key `KEY`, and can be made to hang. */
async function mockStore() {
  const store = { hangs: false };
  const respond = ({ pathname, searchParams }, authorization) => {
    if (!authorization.includes("KEY/")) return [403, "<Error><Code>InvalidAccessKeyId</Code></Error>"];
    if (pathname === "/") {
      return [200, "<ListAllMyBucketsResult><Buckets><Bucket><Name>moved</Name></Bucket></Buckets></ListAllMyBucketsResult>"];
    }
    if (searchParams.has("list-type")) {
      const object = `<Contents><Key>good</Key><Size>5</Size><ETag>e</ETag>
        <LastModified>2020-01-01T00:00:00Z</LastModified></Contents>`;
      const contents = pathname.startsWith("/moved") ? object : "";
      return [200, `<ListBucketResult><IsTruncated>false</IsTruncated>${contents}</ListBucketResult>`];
    }
    return searchParams.size > 0 ? [501, ""] : [200, "hello"];
  };
  const server = createServer((request, response) => {
    if (store.hangs) return;
    const [status, body] = respond(new URL(request.url, "http://store"), request.headers.authorization ?? "");
    response.writeHead(status, { connection: "close" }).end(body);
  });
  server.on("connection", (socket) => socket.unref());
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return Object.assign(store, { url: `http://127.0.0.1:${server.address().port}` });
}

/** Lets the server handle a request, and drops its response. */
async function loseResponse(route) {
  await route.fetch();
  await route.abort();
}

function controls(page) {
  const dialog = page.getByRole("dialog");
  const press = (name, within = page) => within.getByRole("button", { name, exact: true }).click();
  const send = async (fields, name) => {
    for (const [label, text] of Object.entries(fields)) {
      await dialog.getByLabel(label, { exact: true }).fill(text);
    }
    await press(name, dialog);
  };
  return { dialog, press, send, closed: () => dialog.waitFor({ state: "detached" }) };
}

walk("an import deletes only what its dry run has shown, and admits what it does not know", async (open) => {
  const store = await mockStore();
  const page = await openAs(open, ANNA, "/imports");
  const { dialog, press, send, closed } = controls(page);
  const figure = (name) => page.getByRole("group", { name, exact: true }).locator(".value").textContent();

  await press("Import buckets");
  await press("Create target", dialog);
  await send({ Name: "old", URL: store.url, "Access key": "TYPO", "Secret key": "secret" }, "Save");
  await dialog.getByText("The test failed.").waitFor();
  await send({ "Access key": "KEY", "Secret key": "secret" }, "Save");
  await dialog.getByRole("checkbox", { name: "moved" }).check();
  await press("Start dry run", dialog);
  await press("Start import");
  await page.getByRole("button", { name: "Run again" }).waitFor();

  await press("Edit options");
  assert.ok(await dialog.getByRole("checkbox", { name: "moved", exact: true }).isChecked());
  await dialog.getByRole("checkbox", { name: /^The source wins/ }).check();
  await press("Start dry run", dialog);
  await press("Start import");
  await dialog.getByText("Versions to delete permanently: 0.").waitFor();
  const [late, headers] = [`${CONSOLE}/s3/moved/late`, { "x-coffer-console": "1" }];
  assert.equal((await page.request.put(late, { headers, data: "late" })).status(), 200);
  await press("Start import", dialog);
  await page.getByText("the preview did not show its removal").first().waitFor();
  assert.equal((await page.request.get(late, { headers })).status(), 200);

  store.hangs = true;
  await press("Start dry run");
  await press("Stop");
  await becomes(() => figure("Missing"), "Unknown");
  await page.getByText("Unknown whether all data will fit").waitFor();
  assert.equal(await page.getByRole("button", { name: "Start import" }).count(), 0);
  store.hangs = false;

  await go(page, "/targets");
  await press("Edit target old");
  await call(page, "PUT", "/api/v1/targets/old", { region: "elsewhere" });
  await press("Save", dialog);
  await dialog.getByText("else changed this setting").waitFor();
  await press("Cancel", dialog);
  await closed();
  assert.equal((await call(page, "GET", "/api/v1/targets/old")).region, "elsewhere");
});

walk("a typing error in a backup form changes nothing", async (open) => {
  const [store, folder] = [await mockStore(), await mkdtemp(`${tmpdir()}/backups-`)];
  const page = await openAs(open, ANNA);
  const { dialog, press, send, closed } = controls(page);
  const state = () => call(page, "GET", "/api/v1/backups/state");
  const idle = () => until("the job", async () => (await state()).jobs[0].state !== "running");
  const reopen = async () => {
    await closed();
    await idle();
    await go(page, "/targets");
    await heading(page, "Targets");
    await go(page, "/backups");
  };
  const [passphrase, typo] = ["twelve letters or more", "twelve lettres or more"];
  for (const name of ["first", "second"]) {
    await call(page, "POST", "/api/v1/backups", { target: `${folder}/${name}`, passphrase });
    await idle();
  }
  await page.goto(`${CONSOLE}/backups`);
  await heading(page, `Backups in ${folder}/first`);
  const restores = page.getByRole("button", { name: "Restore from backup 1" });
  await becomes(() => restores.count(), 2);

  await press("Create backup");
  await send({ Passphrase: typo, "Repeat the passphrase": passphrase }, "Create backup");
  await dialog.getByText("The passphrases do not match.").waitFor();
  await send({ "Repeat the passphrase": typo }, "Create backup");
  await reopen();
  await page.getByText("or use “Replace the last passphrase”").first().waitFor();
  assert.equal((await call(page, "GET", "/api/v1/backups")).backups.length, 1);

  await restores.first().click();
  await dialog.getByLabel("Bucket", { exact: true }).selectOption({ label: "photos" });
  await send({ Prefix: "s3://photos/nothing/", "Restore as": "nothing" }, "Restore");
  await reopen();
  await page.getByText("No objects match in backup 1").first().waitFor();
  assert.ok(!JSON.stringify(await call(page, "GET", "/api/v1/buckets")).includes('"nothing"'));

  await press("S3 endpoint");
  expect(page, /status of 409/);
  await send({ Endpoint: store.url, "Access key": "TYPO", "Secret key": "secret", Bucket: "far" }, "Test and save");
  await dialog.getByText("were not saved").waitFor();
  assert.equal((await state()).remote, null);
  await send({ "Access key": "KEY" }, "Test and save");
  await page.getByRole("group", { name: "Target", exact: true }).getByText(store.url).waitFor();
  await press("S3 endpoint");
  assert.equal(await dialog.getByLabel("Access key", { exact: true }).inputValue(), "KEY");
  await rm(folder, { recursive: true });
});

walk("a restricted operator is offered no changes, and is told of a lost response", async (open) => {
  const admin = await openAs(open, ANNA);
  const user = { name: "watcher", password: ANNA.password };
  const Action = ["coffer:GetOverview", "coffer:ListTiers", "coffer:TraceRequests"];
  const text = JSON.stringify({ Version: "2012-10-17", Statement: [{ Effect: "Allow", Action, Resource: "*" }] });
  await call(admin, "POST", "/api/v1/policies", { name: "watches", text });
  await call(admin, "POST", "/api/v1/users", { ...user, policies: ["watches"] });

  const page = await openAs(open, user, "/tiers");
  const main = page.getByRole("main");
  await main.getByText("No tiers yet.").waitFor();
  assert.equal(await main.getByRole("button", { name: "Create tier" }).count(), 0);
  await go(page, "/cluster");
  await heading(page, "Background work");
  assert.equal(await main.getByRole("button", { name: "Start scrub" }).count(), 0);
  assert.equal(await main.getByRole("link", { name: "Unreadable objects" }).count(), 0);

  await go(page, "/requests?prefix=s3://photos/traced");
  await main.getByText("Read as").waitFor();
  await main.getByText("Recording", { exact: true }).waitFor();
  await admin.request.get(`${CONSOLE}/s3/photos/traced.txt`, { headers: { "x-coffer-console": "1" } });
  await main.getByRole("row", { name: /traced\.txt/ }).waitFor();
  expect(page, /ERR_FAILED/);
  await page.route("**/api/v1/diagnostics/trace", loseResponse, { times: 1 });
  await main.getByText("With interruptions").waitFor();
});

walk("a move from MinIO is finished, although the response is lost", async (open) => {
  const folder = await mkdtemp(`${tmpdir()}/minio-`);
  const free = createServer().listen(0, "127.0.0.1");
  await once(free, "listening");
  const address = `127.0.0.1:${free.address().port}`;
  await once(free.close(), "close");
  const settings = { url: `http://${address}`, accessKey: "minio-root", secret: "minio-secret" };
  const env = {
    HOME: folder, MINIO_BROWSER: "off", MINIO_UPDATE: "off",
    MINIO_ROOT_USER: settings.accessKey, MINIO_ROOT_PASSWORD: settings.secret,
  };
  const minio = spawn(process.env.MINIO, ["server", "--address", address, `${folder}/data`], { env, stdio: "ignore" });
  const exited = once(minio, "exit");
  const mc = (...words) => {
    const MC_HOST_old = `http://${settings.accessKey}:${settings.secret}@${address}`;
    execFileSync(process.env.MC, words, { env: { HOME: folder, MC_HOST_old }, input: "hello" });
  };
  try {
    await until("MinIO", () => fetch(`${settings.url}/minio/health/cluster`).then((it) => it.ok, () => false));
    mc("mb", "old/lake");
    const page = await openAs(open, ANNA);
    const { dialog, press } = controls(page);
    await call(page, "POST", "/api/v1/targets", { name: "minio", kind: "s3", settings });
    await call(page, "POST", "/api/v1/imports", { target: "minio", options: { minio: true } });
    await page.goto(`${CONSOLE}/imports`);
    await page.getByRole("button", { name: "Finish the move…" }).waitFor();
    mc("pipe", "old/lake/last");
    await press("Finish the move…");
    await press("Finish the move");
    await dialog.getByText("Versions to delete permanently: 0.").waitFor();

    expect(page, /ERR_FAILED/);
    await page.route("**/api/v1/imports", (route) =>
      route.request().method() === "POST" ? loseResponse(route) : route.continue());
    await press("Finish the move", dialog);
    await dialog.getByText("Cannot reach the server").waitFor();
    await press("Cancel", dialog);
    await page.getByText("The move is finished.").waitFor();
    assert.equal(await page.getByRole("button", { name: "Finish the move" }).count(), 0);
    const last = await page.request.get(`${CONSOLE}/s3/lake/last`, { headers: { "x-coffer-console": "1" } });
    assert.equal(await last.text(), "hello");
  } finally {
    minio.kill("SIGKILL");
    await exited;
    await rm(folder, { recursive: true });
  }
});
