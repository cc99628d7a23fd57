/**
 * The simulator's stand-in for api/services/access/verify-token.ts, whose library verifies tokens on a thread pool. As in
 * production, the result arrives asynchronously, so the signing API key may be revoked meanwhile.
 */
import { createHmac } from "node:crypto";
import { simulateDelay } from "./clock.ts";

const verifyMsMax = 2;

export async function verifyToken(
  token: string,
  secret: string,
  nowMs: number,
): Promise<Readonly<Record<string, unknown>> | string> {
  await simulateDelay(verifyMsMax);
  const [head = "", body = "", signature] = token.split(".");
  if (signature !== createHmac("sha256", secret).update(`${head}.${body}`).digest("base64url"))
    return "is not signed with the secret of the key in its kid";
  const payload: { readonly exp: number } = JSON.parse(Buffer.from(body, "base64url").toString());
  return payload.exp * 1_000 <= nowMs ? "has expired" : payload;
}
