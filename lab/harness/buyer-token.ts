/**
 * Signs and verifies buyers' tokens (docs/build/access.md#exact-rules). Load generators sign them, and the benchmark's comparison servers
 * verify them. This uses `node:crypto` directly, which is several times as fast as a library based on Web Crypto.
 */
import { createHmac } from "node:crypto";
import { isSameSignature } from "../../src/lib/hmac.ts";

const encodeJwtPart = (part: object): string => Buffer.from(JSON.stringify(part)).toString("base64url");

const decodeJwtPart = (part: string): Readonly<Record<string, unknown>> =>
  JSON.parse(Buffer.from(part, "base64url").toString()) as Record<string, unknown>;

const hmacSignature = (signed: string, secret: string): string =>
  createHmac("sha256", secret).update(signed).digest("base64url");

/** Signs a buyer's token. `secret` is an API key's secret, of the form `bzk_<id>_…`. */
export function createBuyerToken(secret: string, customer: string, expiresAtMs: number): string {
  const header = encodeJwtPart({ alg: "HS256", kid: secret.split("_")[1] });
  const signed = `${header}.${encodeJwtPart({ sub: customer, exp: Math.floor(expiresAtMs / 1_000) })}`;
  return `${signed}.${hmacSignature(signed, secret)}`;
}

/**
 * Verifies a buyer's token and returns its customer id, or `undefined` if the token is not signed with this secret or
 * has expired.
 */
export function verifyBuyerToken(token: string, secret: string, nowMs: number): string | undefined {
  const [header = "", claims = "", given = ""] = token.split(".");
  if (!isSameSignature(given, hmacSignature(`${header}.${claims}`, secret))) return undefined;
  const { sub, exp } = decodeJwtPart(claims);
  const isValid = decodeJwtPart(header).alg === "HS256" && typeof exp === "number" && exp * 1_000 > nowMs;
  return isValid && typeof sub === "string" ? sub : undefined;
}
