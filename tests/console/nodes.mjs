// Nodes: a server without peers, and a cluster that loses a node and then its majority.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";

import { expect, go, heading, look, openAs, ROOT, signIn, walk } from "./browser.mjs";

walk("a server without peers lists itself", async (open) => {
  const page = await openAs(open, ROOT, "/nodes");
  await page.getByText("This server is not part of a cluster.").waitFor();
  const node = page.getByRole("region", { name: "This node" });
  await node.getByText("Online").waitFor();
  assert.equal(await node.getByRole("button").count(), 0);
});

walk("a node is away and removed, and the page works without a leader", async (open) => {
  const stdio = ["pipe", "pipe", "inherit"];
  const cluster = spawn(process.env.PYTHON, ["-B", "cluster/for_console.py"], { stdio });
  const exited = once(cluster, "exit");
  try {
    const [line] = await once(createInterface({ input: cluster.stdout }), "line");
    const { url, addresses, user } = JSON.parse(line);
    const page = await open(`${url}/nodes`);
    const node = (number) => page.getByRole("region", { name: `Node ${addresses[number]}` });
    const dialog = page.getByRole("dialog");
    await signIn(page, user);
    await page.getByText("Nodes that can fail without an outage: 1.").waitFor();
    await node(3).getByText("Online").waitFor();

    await node(3).getByRole("button", { name: "Drain" }).click();
    await dialog.getByText("without data loss: 2 now, 1 afterwards.").waitFor();
    await dialog.getByText("Estimated duration").waitFor();
    await dialog.getByRole("button", { name: "Cancel" }).click();
    await page.getByRole("button", { name: "Set speed limit" }).waitFor();
    await go(page, "/drives");
    await page.getByText(`These are the drives of node ${addresses[0]}.`).waitFor();
    await go(page, "/nodes");

    cluster.stdin.write("3\n");
    await node(3).getByText("Away", { exact: true }).waitFor();
    await look(page, "away");
    await page.getByRole("link", { name: "Overview" }).click();
    await heading(page, "Degraded: the cluster is not healthy");
    await page.getByRole("link", { name: "View nodes" }).first().click();
    await node(3).getByRole("button", { name: "Remove" }).click();
    await dialog.getByRole("button", { name: "Remove" }).click();
    await node(3).waitFor({ state: "detached" });

    expect(page, /status of 409 .*\/nodes\/drain$/);
    await node(2).getByRole("button", { name: "Drain" }).click();
    await page.getByRole("alert").getByText("three").waitFor();

    expect(page, /status of 503/);
    cluster.stdin.write("1\n2\n");
    await page.getByText("No leader.").waitFor();
    await page.reload();
    await node(2).getByText("Away", { exact: true }).waitFor();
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
