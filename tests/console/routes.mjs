// The pages of the console behind the sign-in page: name of its pictures, path, heading.

export const ROUTES = [
  ["overview", "/", "Everything is served and safe to restart"],
  ["buckets", "/buckets", "Buckets"],
  ["bucket", "/buckets/photos", "photos"],
  ["packages", "/packages", "Packages"],
  ["package", "/packages/tools/greeter", "greeter"],
  ["connect", "/connect", /^Signed in as /],
  ["people", "/people", "People"],
  ["keys", "/keys", "Access keys"],
  ["policies", "/policies", "Policies"],
  ["policy", "/policies/readonly", "readonly"],
  ["sessions", "/sessions", "Sessions"],
  ["metrics", "/traffic", "Metrics"],
  ["audit", "/audit", "Audit"],
  ["drives", "/drives", "Drives"],
  ["backups", "/backups", "Backups"],
  ["settings", "/settings", "Settings"],
  ["welcome", "/welcome", "Welcome"],
  ["gallery", "/gallery", /./],
  ["not-found", "/no/such/page", /./],
];
