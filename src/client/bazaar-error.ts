/** Distinguishes Bazaar's own errors from those of a proxy, which may have forwarded the request. */

/**
 * A gateway's JSON may have the same fields, and 503 is its usual status for a lost reply. So a 503 counts as Bazaar's
 * own only with one of these reasons.
 */
const reasonsOf503: readonly string[] = ["unavailable", "hold-unloaded"];

/** `error` is the `error` field of the reply's body. */
export function isBazaarError(error: unknown, status: number): boolean {
  const { code, reason } = Object(error) as { readonly code?: unknown; readonly reason?: unknown };
  return code === status && typeof reason === "string" && (status !== 503 || reasonsOf503.includes(reason));
}
