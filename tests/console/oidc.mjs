// A user of a real OpenID Connect provider, from the first sign-in to the removal.
// `tests/clients/oidc/sign_in.py` starts the server.

import assert from "node:assert/strict";
import { generateKeyPairSync } from "node:crypto";
import { createRequire } from "node:module";
import { join } from "node:path";

import { CONSOLE, expect, go, heading, look, paste, signIn, until, walk } from "./browser.mjs";

const { CLIENT_SECRET, ISSUER, OIDC_PROVIDER, USER_PASSWORD } = process.env;
const require = createRequire(join(OIDC_PROVIDER, "package.json"));
const groups = new Map([["anna", ["staff"]], ["guest", []]]);

async function startProvider() {
  const { default: Provider } = await import(require.resolve("oidc-provider"));
  const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const provider = new Provider(ISSUER, {
    clients: [{
      client_id: "coffer",
      client_secret: CLIENT_SECRET,
      redirect_uris: [`${CONSOLE}/api/v1/sso/oidc/callback`],
      grant_types: ["authorization_code", "refresh_token"],
      id_token_signed_response_alg: "ES256",
    }],
    jwks: { keys: [privateKey.export({ format: "jwk" })] },
    claims: { profile: ["preferred_username"], groups: ["groups"] },
    pkce: { required: () => true },
    rotateRefreshToken: true,
    findAccount(_context, sub) {
      const claims = () => ({ sub, preferred_username: sub, groups: groups.get(sub) });
      return groups.has(sub) ? { accountId: sub, claims } : undefined;
    },
  });
  // Its pages would load a font from the internet.
  provider.use(async (context, next) => {
    await next();
    if (typeof context.body === "string") {
      context.body = context.body.replace(/@import .*?\);/g, "");
    }
  });
  // Nothing of it may keep the process alive, or the `after` hooks never run.
  const listener = provider.listen(new URL(ISSUER).port, "127.0.0.1").unref();
  return listener.on("connection", (socket) => socket.unref());
}

async function signInAtProvider(page, name) {
  expect(page, /status of 40[13]|favicon|autocomplete/);
  await page.getByRole("link", { name: "Sign in with SSO" }).click();
  await page.getByPlaceholder("Enter any login").fill(name);
  await page.getByPlaceholder("and password").fill("any");
  await page.getByRole("button", { name: "Sign-in" }).click();
  await page.getByRole("button", { name: "Continue" }).click();
}

walk("a user gets the policies of her groups until she is removed", async (open) => {
  const server = await startProvider();
  const page = await open("/buckets");
  await page.getByRole("link", { name: "Sign in with GitHub" }).waitFor();
  await look(page, "providers");
  await signInAtProvider(page, "anna");
  await page.getByRole("link", { name: "photos" }).first().waitFor();

  await go(page, "/connect");
  await page.getByRole("link", { name: "Create access key" }).click();
  const dialog = page.getByRole("dialog", { name: "Create access key" });
  await dialog.getByRole("textbox", { name: "Description" }).fill("laptop");
  await dialog.getByRole("button", { name: "Create" }).click();
  const created = page.getByRole("region", { name: "Access key created" });
  const lines = (await created.locator("pre").textContent()).match(/^export .*/gm).join("\n");
  const write = () => paste(`${lines}\naws s3 rm s3://photos/a`);
  assert.match(await paste(`${lines}\naws s3 ls`), /photos/);
  await assert.rejects(write(), /AccessDenied/);
  groups.set("anna", ["writers"]);
  await until("her new group counts", () => write().then(() => true, () => false));

  groups.delete("anna");
  await heading(page, "Sign in");
  await assert.rejects(write(), /InvalidAccessKeyId/);

  const other = await open("/");
  await signInAtProvider(other, "guest");
  await heading(other, "Sign-in failed");
  await look(other, "rejected");
  server.close().closeAllConnections();
  await other.getByRole("link", { name: "Back to sign-in" }).click();
  await signIn(other, { name: "local", password: USER_PASSWORD });
  await other.getByRole("link", { name: "Buckets", exact: true }).first().waitFor();
});
