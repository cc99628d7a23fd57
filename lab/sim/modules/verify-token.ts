/**
 * The simulator's stand-in for api/services/access/verify-token.ts, whose library verifies tokens on a thread pool. As in
 * production, the result arrives asynchronously, so the signing API key may be revoked meanwhile.
 */
import { createHmac } from "node:crypto";
import { currentMachine } from "./clock.ts";

const verifyMsMax = 2;

const encode = (part: object): string => Buffer.from(JSON.stringify(part)).toString("base64url");

const withSignature = (text: string, secret: string): string =>
  `${text}.${createHmac("sha256", secret).update(text).digest("base64url")}`;

/** Signs a JWT with HS256 for a simulated client. */
export function signToken(keyId: number, secret: string, claims: { sub: string; exp: number }): string {
  return withSignature(`${encode({ alg: "HS256", kid: String(keyId) })}.${encode(claims)}`, secret);
}

export async function verifyToken(
  token: string,
  secret: string,
  nowMs: number,
): Promise<Readonly<Record<string, unknown>> | string> {
  const machine = currentMachine();
  const { schedule } = machine;
  await new Promise<void>((resolve) => {
    schedule.runOn(machine, schedule.random() * verifyMsMax, "input", resolve);
  });
  const [head = "", body = ""] = token.split(".");
  if (token !== withSignature(`${head}.${body}`, secret))
    return "is not signed with the secret of the key in its kid";
  const claims: { readonly exp: number } = JSON.parse(Buffer.from(body, "base64url").toString());
  return claims.exp * 1_000 <= nowMs ? "has expired" : claims;
}
