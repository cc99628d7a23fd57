/**
 * A synchronous fast path that verifies ordinary buyers' tokens (JWTs). The `jose` library verifies on a thread pool,
 * which took half of a front-end's time during a load peak, where every buyer brings a new token. The fast path never
 * refuses a token: whatever it cannot accept is passed on to `jose`.
 */

import { type Hmac, isSameSignature } from "../../../lib/hmac.ts";
import { type Fields, isFields } from "../../http/schemas/reader.ts";

const decoder = new TextDecoder("utf-8", { fatal: true });

/** Decodes the header or the payload of a JWT. Returns `undefined` unless that part is a JSON object. */
function readTokenPart(part: string): Fields | undefined {
  try {
    const value: unknown = JSON.parse(decoder.decode(Buffer.from(part, "base64url")));
    return isFields(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

let lastHeader = { part: "", fields: readTokenPart("") };

/** Parses a token's header. All tokens of a shop have the same header, so the last result is cached. */
export function readTokenHeader(part: string): Fields | undefined {
  if (part !== lastHeader.part) lastHeader = { part, fields: readTokenPart(part) };
  return lastHeader.fields;
}

/**
 * Returns the payload of a JWT that is unexpired, is correctly signed with HS256 (RFC 7515, 5.2), and has neither `crit`
 * nor `nbf`. Otherwise returns undefined. `token` must be three base64url parts, separated by dots.
 */
export function tryVerifyOrdinaryToken(token: string, sign: Hmac, nowMs: number): Fields | undefined {
  const [head = "", body = "", signature = ""] = token.split(".");
  if (!isSameSignature(signature, sign(`${head}.${body}`, "base64url"))) return undefined;
  const [header, payload] = [readTokenHeader(head), readTokenPart(body)];
  if (header?.alg !== "HS256" || "crit" in header || payload === undefined || "nbf" in payload)
    return undefined;
  const { exp, iat = 0, sub } = payload;
  const isValid =
    typeof exp === "number" && exp * 1_000 > nowMs && typeof iat === "number" && sub !== undefined;
  return isValid ? payload : undefined;
}
