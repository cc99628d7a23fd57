/** Helpers that create API keys and buyer tokens for tests with real processes. */
import assert from "node:assert/strict";
import { SignJWT, UnsecuredJWT } from "jose";
import { type Answer, call } from "../../lab/harness/http.ts";
import type { Market } from "../../lab/harness/market.ts";

export interface TestApiKey {
  readonly id: number;
  readonly secret: string;
}

/** Runs a subcommand that must succeed. Returns its standard output. */
export async function stdoutOf(
  market: Market,
  subcommand: string,
  ...words: readonly string[]
): Promise<string> {
  const { code, stdout, stderr } = await market.run(subcommand, ...words);
  assert.equal(code, 0, `${subcommand} ${words.join(" ")}: ${stdout}${stderr}`);
  return stdout;
}

export async function addKey(market: Market, name: string): Promise<TestApiKey> {
  return JSON.parse(await stdoutOf(market, "key", "add", name, "--scope", "checkout", "--json"));
}

/** Signs a buyer's JWT for customer `sub` with an API key. The token expires `expiresIn` seconds from now. */
export function signBuyerToken({ id, secret }: TestApiKey, sub: string, expiresIn = 600): Promise<string> {
  return new SignJWT({ sub, exp: Math.floor(Date.now() / 1_000) + expiresIn })
    .setProtectedHeader({ alg: "HS256", kid: `${id}` })
    .sign(Buffer.from(secret));
}

/** Summarises a response as its HTTP status, plus the error reason if any: `200` or `401 invalid-token`. */
export function statusAndReason({ status, body }: Answer): string {
  return status < 400 ? `${status}` : `${status} ${JSON.parse(body).error.reason}`;
}

/** Tries to hold one unit of the item FishCo, and returns the outcome. */
export function tryHoldWithToken(url: string, token: string): Promise<string> {
  return call(`${url}/holds`, { body: { name: "FishCo", quantity: 1 }, token }).then(statusAndReason);
}

/**
 * Builds credentials that every front-end must refuse, keyed by a description of what is wrong with them. The caller
 * must revoke the API key passed as `revoked`.
 */
export async function makeInvalidTokens(
  valid: TestApiKey,
  revoked: TestApiKey,
): Promise<Readonly<Record<string, string>>> {
  const unsigned = new UnsecuredJWT({ sub: "trudy" }).setExpirationTime("10m").encode();
  const naming = Buffer.from(JSON.stringify({ alg: "none", kid: `${valid.id}` })).toString("base64url");
  const foreign = { id: valid.id, secret: `bzk_${valid.id}_${"A".repeat(43)}` };
  return {
    expired: await signBuyerToken(valid, "trudy", -300),
    unsigned,
    "unsigned, naming a key": unsigned.replace(/^[^.]+/, naming),
    "signed by another market's key": await signBuyerToken(foreign, "trudy"),
    "another market's key": foreign.secret,
    "signed by a revoked key": await signBuyerToken(revoked, "trudy"),
    "a revoked key": revoked.secret,
  };
}

/**
 * Asserts that each front-end refuses all of `tokens`, but accepts a hold with a buyer token signed by the `valid` key.
 */
export async function assertOnlyValidTokenAccepted(
  urls: readonly string[],
  valid: TestApiKey,
  tokens: Readonly<Record<string, string>>,
): Promise<void> {
  const atFrontend = async (url: string): Promise<void> => {
    for (const [what, token] of Object.entries(tokens))
      assert.equal(await tryHoldWithToken(url, token), "401 invalid-token", `${what}, at ${url}`);
    assert.equal(await tryHoldWithToken(url, await signBuyerToken(valid, `buyer at ${url}`)), "200");
  };
  await Promise.all(urls.map(atFrontend));
}
