// The access log and the inventories of a bucket.

import { ANNA, CONSOLE, call, look, openAs, walk } from "./browser.mjs";
import { button, card, choose, put, textbox } from "./listing.mjs";

walk("an access log and an inventory are configured, report their state, and are removed", async (open) => {
  const page = await openAs(open, ANNA);
  for (const name of ["watched", "lists", "trail"]) await call(page, "POST", "/api/v1/buckets", { name });
  await page.goto(`${CONSOLE}/buckets/watched?tab=settings`);
  const [log, inventories] = [card(page, "Access log"), card(page, "Inventories")];

  await button(log, "Edit access log").click();
  await textbox(log, "Destination bucket").fill("trail");
  await choose(log, "Key format", "Partitioned by event time");
  await button(log, "Save").click();
  await log.getByText("trail/").waitFor();
  await call(page, "PUT", "/api/v1/buckets/trail/quota", { bytes: 1 });
  await put(page, "watched", "a", "text");

  await button(inventories, "Edit inventories").click();
  await textbox(inventories, "Inventory ID").fill("weekly");
  await textbox(inventories, "Destination bucket").fill("lists");
  await choose(inventories, "Schedule", "Weekly");
  await log.getByText("Delivery failed").waitFor();
  await look(page, "bucket-reports");
  await call(page, "DELETE", "/api/v1/buckets/trail/quota");
  await button(inventories, "Save").click();
  await inventories.getByText("manifest.json").waitFor();

  await button(inventories, "Edit inventories").click();
  await button(inventories, "Delete inventory").click();
  await inventories.getByText("No inventories.").waitFor();
  await button(log, "Edit access log").click();
  await button(log, "Stop logging").click();
  await log.getByText("Requests are not logged.").waitFor();
});
