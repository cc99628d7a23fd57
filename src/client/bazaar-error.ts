/** Distinguishes Bazaar's own errors from those of a proxy, which may have forwarded the request. */

/**
 * The `reason` values that Bazaar sends with status 503. A 503 with any other reason is assumed to come from a gateway,
 * whose JSON may have the same fields. Gateways also send 503 for a lost reply, so that request may have had an effect.
 */
const bazaar503Reasons: readonly string[] = ["unavailable", "hold-unloaded"];

/**
 * Whether an error reply came from Bazaar itself, and not from a proxy. `error` is the `error` field of the reply's
 * body.
 */
export function isBazaarError(error: unknown, status: number): boolean {
  const { code, reason } = Object(error) as { readonly code?: unknown; readonly reason?: unknown };
  return (
    code === status && typeof reason === "string" && (status !== 503 || bazaar503Reasons.includes(reason))
  );
}
