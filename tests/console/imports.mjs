// Targets, and the three steps of an import. The source is a mock with one good and one denied object.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";

import { ANNA, becomes, call, go, heading, look, openAs, secretField, walk } from "./browser.mjs";

function respond({ pathname, searchParams }) {
  const listed = (key) => `<Contents><Key>${key}</Key><Size>5</Size><ETag>e</ETag>
    <LastModified>2020-01-01T00:00:00Z</LastModified></Contents>`;
  if (pathname === "/hook") return [200, "thanks"];
  if (pathname === "/") {
    return [200, "<ListAllMyBucketsResult><Buckets><Bucket><Name>moved</Name></Bucket></Buckets></ListAllMyBucketsResult>"];
  }
  if (searchParams.has("list-type")) {
    return [200, `<ListBucketResult><IsTruncated>false</IsTruncated>${listed("&lt;b>bold")}${listed("good")}</ListBucketResult>`];
  }
  if (searchParams.size > 0) return [501, ""];
  return pathname === "/moved/good" ? [200, "hello"] : [403, "<Error><Code>AccessDenied</Code></Error>"];
}

walk("a target is created, imported from, changed and deleted", async (open) => {
  const source = createServer((request, response) => {
    const [status, body] = respond(new URL(request.url, "http://source"));
    response.writeHead(status, { connection: "close" }).end(body);
  });
  await once(source.listen(0, "127.0.0.1").unref(), "listening");
  const page = await openAs(open, ANNA, "/imports");
  const dialog = page.getByRole("dialog");
  const press = (name, within = page) => within.getByRole("button", { name, exact: true }).click();
  const submit = async (name) => {
    await press(name, dialog);
    await dialog.waitFor({ state: "detached" });
  };
  const save = async (result) => {
    await press("Save", dialog);
    await page.getByRole("dialog", { name: "Saved, and tested" }).getByText(result).waitFor();
    await submit("Close");
  };
  const figure = (name) => page.getByRole("group", { name, exact: true }).locator(".value").textContent();

  await press("Import buckets");
  await press("Create target", dialog);
  const values = { Name: "old", URL: `http://127.0.0.1:${source.address().port}`, "Access key": "KEY" };
  for (const [name, value] of Object.entries(values)) {
    await dialog.getByRole("textbox", { name, exact: true }).fill(value);
  }
  await secretField(page, "Secret key").fill("secret");
  await press("Save", dialog);
  await dialog.getByRole("checkbox", { name: "moved" }).check();
  await submit("Start dry run");
  await page.getByText("The data fits").waitFor();
  assert.ok(!JSON.stringify(await call(page, "GET", "/api/v1/buckets")).includes('"moved"'));
  await press("Start import");
  await heading(page, "Import from old");
  await page.getByRole("button", { name: "Run again" }).waitFor();
  await becomes(async () => [await figure("Copied"), await figure("Missing")], ["1", "1"]);
  await page.getByText("Affected: 1").click();
  await page.getByText("<b>bold").waitFor();
  await look(page, "report");

  await go(page, "/targets");
  await press("Edit target old");
  await dialog.getByRole("textbox", { name: "Access key" }).fill("OTHER");
  await save("The connection works.");
  await page.getByRole("cell", { name: "OTHER" }).waitFor();
  await page.getByRole("cell", { name: "Working" }).waitFor();
  await press("Test target old");
  await dialog.getByText("The connection works. Buckets: 1.").waitFor();
  await submit("Close");
  await press("Delete target old");
  await submit("Delete");
  await page.getByText("No targets yet.").waitFor();

  await press("Create target");
  await dialog.getByRole("textbox", { name: "Name", exact: true }).fill("hook");
  for (const [label, name] of [["kafka", "Topic"], ["nats", "Subject"], ["amqp", "Exchange"], ["webhook", "URL"]]) {
    await dialog.getByRole("combobox", { name: "Kind" }).selectOption({ label });
    await dialog.getByRole("textbox", { name }).first().waitFor();
  }
  await secretField(page, "Token").fill("token");
  await dialog.getByRole("textbox", { name: "URL", exact: true }).fill(`${values.URL}/hook`);
  await save("200 OK: thanks");
  await page.getByRole("cell", { name: "arn:coffer:sqs::hook:webhook" }).waitFor();
  // Saving the form unchanged must keep the hidden path and the token.
  await press("Edit target hook");
  await save("200 OK: thanks");
  assert.match(JSON.stringify(await call(page, "GET", "/api/v1/targets/hook")), /"hasToken":true/);
  await press("Send test to hook");
  await dialog.getByText("200 OK: thanks").waitFor();
  await submit("Close");
  await go(page, "/imports");
  await press("Import buckets");
  await dialog.getByRole("button", { name: "Create target" }).waitFor();
});

walk("packages are imported from Nexus", async (open) => {
  const asset = { path: "/tool/1/a.txt", fileSize: 5, lastModified: "2020-01-01T00:00:00Z" };
  const documents = {
    "/service/rest/v1/repositories": JSON.stringify([{ name: "Old_Files", format: "raw", type: "hosted" }]),
    "/service/rest/v1/assets": JSON.stringify({ items: [asset] }),
    "/repository/Old_Files/tool/1/a.txt": "hello",
  };
  const source = createServer((request, response) => {
    const body = documents[new URL(request.url, "http://source").pathname];
    response.writeHead(body ? 200 : 404, { connection: "close" }).end(body);
  });
  await once(source.listen(0, "127.0.0.1").unref(), "listening");
  const page = await openAs(open, ANNA, "/imports");
  const dialog = page.getByRole("dialog");
  const press = (name, within = page) => within.getByRole("button", { name, exact: true }).click();

  await press("Create target");
  await dialog.getByRole("combobox").selectOption({ label: "registry" });
  const values = { Name: "nexus", URL: `http://127.0.0.1:${source.address().port}` };
  for (const [name, value] of Object.entries(values)) {
    await dialog.getByRole("textbox", { name, exact: true }).fill(value);
  }
  await press("Save", dialog);
  await page.getByRole("dialog", { name: "Saved, and tested" }).getByText("Nexus").waitFor();
  await press("Close", dialog);
  await dialog.waitFor({ state: "detached" });

  await press("Import packages");
  await dialog.getByRole("combobox").waitFor();
  await press("Next");
  await press("Start dry run", dialog);
  await page.getByText("Old_Files (files hosted)").waitFor();
  await press("Start import");
  await heading(page, "Import from nexus");
  await page.getByRole("button", { name: "Run again" }).waitFor();
  const figure = (name) => page.getByRole("group", { name, exact: true }).locator(".value").textContent();
  await becomes(async () => [await figure("Copied"), await figure("Missing")], ["1", "0"]);
  assert.ok(JSON.stringify(await call(page, "GET", "/api/v1/repositories")).includes("/repository/Old_Files"));
});
