// What package tools send: archives, and requests to the S3 port.

import assert from "node:assert/strict";
import { gzipSync } from "node:zlib";

import { ROOT } from "./browser.mjs";

/** Calls the S3 port as a package tool does. */
export async function ask(method, path, { body, type, token = `${ROOT.name}:${ROOT.password}` } = {}) {
  const headers = { authorization: `Bearer ${token}`, ...(type && { "content-type": type }) };
  const response = await fetch(new URL(path, process.env.ENDPOINT), { method, headers, body });
  const { ok, status } = response;
  return { ok, status, headers: response.headers, text: await response.text() };
}

/** The same for a request that has to succeed. */
export async function must(method, path, options) {
  const response = await ask(method, path, options);
  assert.ok(response.ok, `${method} ${path}: ${response.status} ${response.text}`);
  return response;
}

/** A compressed tar archive of contents by path. */
export function archive(files) {
  return gzipSync(Buffer.concat([...Object.entries(files).flatMap(tarEntry), Buffer.alloc(1024)]));
}

function tarEntry([path, content]) {
  const [head, bytes] = [Buffer.alloc(512), Buffer.from(content)];
  const octal = (number, digits) => number.toString(8).padStart(digits, "0");
  const fields = [
    [0, path],
    [100, "0000644"],
    [108, "0000000"],
    [116, "0000000"],
    [124, octal(bytes.length, 11)],
    [136, octal(0, 11)],
    [148, "        "],
    [156, "0"],
    [257, "ustar\x0000"],
  ];
  for (const [at, field] of fields) head.write(field, at);
  const checksum = head.reduce((sum, byte) => sum + byte);
  head.write(`${octal(checksum, 6)}\0`, 148);
  return [head, bytes, Buffer.alloc(-bytes.length & 511)];
}

/** A Zig package. `dependency` is a release, as the API returns it. */
export function zigArchive(name, version, { readme = "", dependency, data = "" } = {}) {
  // The fingerprint starts with the CRC-32 of the name, which gzip writes into its trailer.
  const checksum = gzipSync(name).subarray(-8).readUInt32LE().toString(16);
  const needs =
    dependency && `.base = .{ .url = "${dependency.tarball_url}", .hash = "${dependency.zig_hash}" }`;
  return archive({
    "package/build.zig.zon": `.{ .name = .${name}, .version = "${version}", .paths = .{""},
      .fingerprint = 0x${checksum}12345678, .dependencies = .{ ${needs ?? ""} } }`,
    "package/build.zig": 'pub fn build(_: *@import("std").Build) void {}',
    "package/README.md": readme,
    "package/data": data,
  });
}

/** Publishes a version of `owner/repo` with the root key, and returns the release. */
export async function publishZig(repository, name, version, { readme, dependency, ...metadata } = {}) {
  const body = new FormData();
  body.append("metadata", JSON.stringify({ name, ...metadata }));
  body.append("package", new Blob([zigArchive(name.split("/")[1], version, { readme, dependency })]));
  return JSON.parse((await must("POST", `/r/${repository}/api/v1/packages`, { body })).text);
}
