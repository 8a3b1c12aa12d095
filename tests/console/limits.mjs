// Limits: setting and removing a quota and a rate limit, and seeing who is throttled.

import assert from "node:assert/strict";

import { ANNA, call, look, openAs, until, walk } from "./browser.mjs";

walk("a quota and a rate limit are set, take effect and are removed", async (open) => {
  const page = await openAs(open, ANNA, "/limits");
  const submit = async (form, values) => {
    await page.getByRole("button", { name: form }).click();
    for (const [name, value] of Object.entries(values)) {
      await page.getByRole("textbox", { name, exact: true }).fill(value);
    }
    await page.getByRole("button", { name: "Save" }).click();
  };
  const subject = `user:${ANNA.name}`;
  await submit("Set quota", { Bucket: "photos", Quota: "2 GiB" });
  await page.getByRole("row", { name: /photos.*GiB/ }).waitFor();
  await submit("Set rate limit", { Principal: subject, "Bytes per second": "5 MB" });
  const unlimited = page.getByRole("row", { name: /user:.*Unlimited/ });
  await unlimited.waitFor();
  await submit(`Edit the limit of ${subject}`, { "Requests per second": "1" });
  await unlimited.waitFor({ state: "detached" });
  const { rates } = await call(page, "GET", "/api/v1/limits");
  assert.deepEqual(rates, [{ subject, requestsPerSecond: 1, bytesPerSecond: 5_000_000 }]);
  await page.getByRole("button", { name: `Edit the limit of ${subject}` }).click();
  await call(page, "PUT", "/api/v1/limits/rates", { ...rates[0], bytesPerSecond: 6_000_000 });
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByText(/changed this setting while you were editing it/).waitFor();
  await page.getByRole("button", { name: "Cancel" }).click();
  await submit("Edit the limit of photos", { Quota: "1 MiB" });
  await page.getByRole("row", { name: /photos.*Full/ }).waitFor();

  await until("a request is throttled", async () => {
    const url = new URL("/s3/photos/none", page.url()).href;
    const response = await page.request.get(url, { headers: { "x-coffer-console": "1" } });
    return response.status() === 503;
  });
  await page.getByRole("region", { name: "Throttled" }).getByText(subject).waitFor();
  await look(page, "limits-set");

  for (const name of ["photos", subject]) {
    const button = page.getByRole("button", { name: `Remove the limit of ${name}` });
    await button.click();
    await page.getByRole("dialog").getByRole("button", { name: "Remove" }).click();
    await button.waitFor({ state: "detached" });
  }
});
