/** Signs the JWT with which a buyer's browser calls the market (docs/build/access.md). For the shop's server only. */

export interface BuyerTokenOptions {
  /** The secret of an API key with the scope `checkout`. It begins with `bzk_`. */
  readonly secret: string;
  /** Your id for the buyer, with 1 to 128 characters in Unicode's form NFC. It becomes the `customer` of their holds. */
  readonly customer: string;
  /** How many seconds the token is valid. The default is 3,600, and the maximum is a day. */
  readonly expiresIn?: number;
}

const tokenLifetimeSecondsMax = 86_400;
const customerCharactersMax = 128;

/**
 * Sign a token with which a buyer's browser can call the market. The function sends no request. It rejects with a
 * `TypeError` if an option is invalid.
 */
export async function signBuyerToken({
  secret,
  customer,
  expiresIn = 3_600,
}: BuyerTokenOptions): Promise<string> {
  const [, keyId] = /^bzk_(\d+)_[\w-]+$/.exec(secret) ?? [];
  if (keyId === undefined)
    throw new TypeError(
      "secret must be an API key's secret, which begins with bzk_. `bazaar key add web --scope checkout` makes one.",
    );
  // Refuse a customer id that is not in Unicode's form NFC, instead of normalising it. Normalising could turn two of
  // the shop's accounts into one customer, who would share holds and orders.
  if (
    typeof customer !== "string" ||
    customer === "" ||
    [...customer].length > customerCharactersMax ||
    customer !== customer.normalize()
  )
    throw new TypeError(
      `customer must be a string of 1 to ${customerCharactersMax} characters in Unicode's form NFC, which customer.normalize() returns.`,
    );
  if (!Number.isInteger(expiresIn) || expiresIn < 1 || expiresIn > tokenLifetimeSecondsMax)
    throw new TypeError(
      `expiresIn must be an integer number of seconds from 1 to ${tokenLifetimeSecondsMax}.`,
    );
  return await signJwt(secret, keyId, { sub: customer, exp: Math.floor(Date.now() / 1_000) + expiresIn });
}

/** A JWT with HS256, in the compact form of RFC 7515, section 7.1. */
async function signJwt(secret: string, keyId: string, payload: object): Promise<string> {
  // Ask Node only for a global that is missing, as both are under jsdom. In Next.js's edge runtime,
  // `getBuiltinModule` exists, but throws.
  const subtle = globalThis.crypto?.subtle ?? process.getBuiltinModule("node:crypto").subtle;
  const utf8 = new (globalThis.TextEncoder ?? process.getBuiltinModule("node:util").TextEncoder)();
  const content = [{ alg: "HS256", kid: keyId }, payload]
    .map((part) => base64url(utf8.encode(JSON.stringify(part))))
    .join(".");
  const key = await subtle.importKey("raw", utf8.encode(secret), { name: "HMAC", hash: "SHA-256" }, false, [
    "sign",
  ]);
  const signature = await subtle.sign("HMAC", key, utf8.encode(content));
  return `${content}.${base64url(new Uint8Array(signature))}`;
}

function base64url(bytes: Uint8Array): string {
  return btoa(String.fromCharCode(...bytes))
    .replaceAll("+", "-")
    .replaceAll("/", "_")
    .replaceAll("=", "");
}
