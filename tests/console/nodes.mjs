// Nodes: a server without peers, and a cluster that loses a node and then its majority.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { rename } from "node:fs/promises";
import { createInterface } from "node:readline";

import { call, expect, go, heading, look, openAs, ROOT, signIn, until, walk } from "./browser.mjs";

walk("a server without peers lists itself", async (open) => {
  const page = await openAs(open, ROOT, "/cluster");
  await page.getByText("Not part of a cluster").waitFor();
  const node = page.getByRole("region", { name: "This node" });
  await node.getByText("Online").waitFor();
  assert.equal(await node.getByRole("button", { name: "Drain" }).count(), 0);

  // These states pass too quickly in a real cluster.
  const json = await call(page, "GET", "/api/v1/nodes?details=true");
  const [member] = json.nodes;
  const changes = [{ slow: true }, { state: "failed" }, { state: "catchingUp", damaged: 1 }];
  member.drives = changes.map((change) => ({ ...member.drives[0], ...change }));
  member.state = "joining";
  await page.route("**/api/v1/nodes?*", (route) => route.fulfill({ json }));
  for (const text of ["Joining", "Slow", "Failed", "Corrupted", "receiving the metadata"]) {
    await node.getByText(text).waitFor();
  }
});

walk("a node is offline and removed, and the page works without a leader", async (open) => {
  const stdio = ["pipe", "pipe", "inherit"];
  const cluster = spawn(process.env.PYTHON, ["-B", "cluster/for_console.py"], { stdio });
  const exited = once(cluster, "exit");
  try {
    const [line] = await once(createInterface({ input: cluster.stdout }), "line");
    const { url, addresses, user, spare } = JSON.parse(line);
    const page = await open(`${url}/cluster`);
    const node = (number) => page.getByRole("region", { name: `Node ${addresses[number]}` });
    const dialog = page.getByRole("dialog");
    await signIn(page, user);
    await page.getByRole("group", { name: "Nodes that can fail" }).getByText("1", { exact: true }).waitFor();
    await node(3).getByText("Online").waitFor();

    await page.getByRole("button", { name: "Start scrub" }).click();
    await page.getByText("Last full scrub").waitFor();
    await page.getByRole("button", { name: "Change parity" }).click();
    await dialog.getByLabel("Parity shards").fill("2");
    await dialog.getByRole("button", { name: "Preview" }).click();
    await dialog.getByText("2+2, holds").waitFor();
    await dialog.getByRole("button", { name: "Change parity" }).click();
    await dialog.waitFor({ state: "detached" });

    await node(3).getByRole("button", { name: "Drain" }).click();
    await dialog.getByText("without data loss: 2 now, 1 afterwards.").waitFor();
    await dialog.getByText("Estimated duration").waitFor();
    await dialog.getByRole("button", { name: "Cancel" }).click();
    await page.getByRole("button", { name: "Set throttle" }).waitFor();

    // The page is served by node 0, and changes the drives of another.
    await page.getByRole("button", { name: "Add drive" }).click();
    await dialog.getByLabel("Node").selectOption({ label: addresses[3] });
    await dialog.getByLabel("Path").fill(spare);
    await dialog.getByRole("button", { name: "Add drive" }).click();
    await node(3).getByRole("button", { name: "Drive 1 Online" }).waitFor();
    const { entries } = await call(page, "GET", "/api/v1/audit?action=AddDrive");
    assert.ok(JSON.stringify(entries).includes(addresses[3]), "the audit log names the node");
    await rename(spare, `${spare}-unplugged`);
    await go(page, "/");
    await page.getByText(`Drive 1 of node ${addresses[3]}: offline.`).waitFor();
    await page.getByRole("link", { name: "View nodes and drives" }).click();

    cluster.stdin.write("3\n");
    await node(3).locator("header").getByText("Offline", { exact: true }).waitFor();
    await page.getByText(`Node ${addresses[3]} is offline. Since`).waitFor();
    await look(page, "away");
    await page.getByRole("button", { name: "Add node" }).click();
    const peers = (await dialog.locator("pre").textContent()).match(/127\.0\.0\.1:\d+/g);
    assert.deepEqual(peers.sort(), addresses.slice(0, 3).sort());
    await dialog.getByRole("button", { name: "Close" }).click();
    await page.getByRole("region", { name: "Redundancy" }).waitFor();
    await page.getByRole("link", { name: "Overview" }).click();
    await heading(page, "Degraded: the cluster is not healthy");
    await page.getByRole("link", { name: "View nodes" }).click();
    const { id } = (await call(page, "GET", "/api/v1/nodes")).nodes.find((it) => it.address === addresses[3]);
    const remove = async () => {
      await node(3).getByRole("button", { name: "Remove" }).click();
      await dialog.getByRole("button", { name: "Remove" }).click();
      await node(3).waitFor({ state: "detached" });
    };
    await remove();
    await page.getByRole("button", { name: "Add node" }).click();
    await dialog.getByRole("button", { name: "Readmit a former node" }).click();
    await dialog.getByRole("textbox", { name: "ID", exact: true }).fill(id);
    await dialog.getByRole("textbox", { name: "Cluster address" }).fill(addresses[3]);
    await dialog.getByRole("button", { name: "Readmit a former node" }).click();
    await remove();

    expect(page, /status of 409 .*\/nodes\/drain$/);
    await page.setViewportSize({ width: 800, height: 400 });
    await page.getByRole("button", { name: "Drain" }).last().click();
    const error = page.getByRole("alert").getByText("three");
    await until("the error is in view", async () => (await error.boundingBox()).y > 0);

    expect(page, /status of 503/);
    cluster.stdin.write("1\n2\n");
    await page.getByText(/^No leader\./).waitFor();
    await page.reload();
    await node(2).getByText("Offline", { exact: true }).waitFor();
    await page.getByText("Unknown while the cluster has no leader.").waitFor();
    await go(page, "/");
    await heading(page, "Unavailable: this node is not ready");
    await go(page, "/users");
    await page.getByText("cannot reach a majority").first().waitFor();
    await page.goto("about:blank");
  } finally {
    cluster.stdin.end();
  }
  assert.deepEqual(await exited, [0, null]);
});
