/** Distinguishes Bazaar's own errors from those of a proxy, which may have forwarded the request. */

/**
 * The reasons that Bazaar gives with status 503. A 503 with any other reason is treated as a gateway's: its JSON may
 * have the same fields, and 503 is its usual status for a lost reply.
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
