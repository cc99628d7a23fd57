/** Checks the signature and the times of a buyer's token. This module is loaded on first use. */
import { errors, jwtVerify } from "jose";

/** How many seconds the shop's clock may be ahead of this machine's when it sets a token's not-before time (`nbf`). */
const clockToleranceSeconds = 60;

/** Verifies a buyer's token. Returns its payload, or a phrase that says what is wrong with it, such as "has expired". */
export async function verifyToken(
  token: string,
  secret: string,
  nowMs: number,
): Promise<Readonly<Record<string, unknown>> | string> {
  try {
    const options = { algorithms: ["HS256"], requiredClaims: ["exp", "sub"], currentDate: new Date(nowMs) };
    const { payload } = await jwtVerify(token, Buffer.from(secret), {
      ...options,
      clockTolerance: clockToleranceSeconds,
    });
    // Check the expiry again, because jose also applies the clock tolerance to `exp`, and would accept an expired
    // token.
    return Number(payload.exp) > Math.floor(nowMs / 1_000) ? payload : "has expired";
  } catch (error) {
    if (error instanceof errors.JWTExpired) return "has expired";
    if (error instanceof errors.JWTClaimValidationFailed)
      return `has a missing or wrong claim ${error.claim}`;
    if (error instanceof errors.JOSEAlgNotAllowed) return "is not signed with HS256";
    if (error instanceof errors.JWSSignatureVerificationFailed)
      return "is not signed with the secret of the key in its kid";
    if (error instanceof errors.JOSEError) return "is not a well-formed JWT";
    throw error;
  }
}
