/**
 * Checks the front-ends' authentication and authorisation from the clients' requests and replies. It follows
 * docs/build/access.md#exact-rules, and imports no production code.
 *
 * No front-end may accept an API key, or tokens signed with it, in a request that began after the key's revocation was
 * answered. Expired tokens must be refused, and valid credentials never. A buyer may access only their own holds and
 * orders.
 */

/** A caller's identity, in the format of the change feed's `by` field. The operator has no `keyId`. */
export interface CallerIdentity {
  readonly key: string;
  readonly keyId?: number;
  readonly buyer?: string;
}

/** One attempt of a request. Times are in virtual milliseconds. */
export interface RecordedCall {
  /** The caller's identity, or `undefined` for an anonymous caller. */
  readonly by: CallerIdentity | undefined;
  /** The state of a buyer's token, by the front-end's clock. `doubtful`: it expired during the call, or the clock jumped. */
  readonly token?: "valid" | "expired" | "doubtful" | undefined;
  /**
   * Whether this call read items with a token, while the front-end considered the market open to everyone. Such a
   * front-end may ignore the token.
   */
  readonly isOpenRead?: boolean;
  readonly method: string;
  readonly url: string;
  readonly idempotencyKey?: string | undefined;
  readonly start: number;
  readonly end: number;
  /** Absent if there was no reply. */
  readonly status?: number;
  readonly reason?: string | undefined;
  /** Whether the call was refused with a 429 because its sender had sent too many wrong credentials. */
  readonly isSlowed?: boolean;
  readonly position?: number | undefined;
  readonly isReplayed?: boolean;
  /** Whether the reply says how much of an item was sold. */
  readonly hasFigures?: boolean;
  readonly hasHiddenItem?: boolean;
  /** Whether the request has a proxy's header. */
  readonly isProxied?: boolean;
  /** Whether the request's body names the item that the operator hides from time to time. */
  readonly asksForDraft?: boolean;
  /** The orders and holds in the reply. Only orders have a number. */
  readonly shown?: readonly { readonly number?: number; readonly id?: unknown; readonly customer?: string }[];
}

export function describeCall({ by, method, url, start, status, reason = "" }: RecordedCall): string {
  const caller = by === undefined ? "a stranger" : JSON.stringify(by);
  return `${method} ${url} by ${caller}, sent at ${start.toFixed(1)} ms, was answered ${status} ${reason}`.trim();
}

/**
 * Whether the reply shows that the front-end accepted the credentials. A refusal with the reason `unauthorized` counts
 * too. For a caller with an API key, it can only come from a replica, so the front-end must have forwarded the request.
 */
function wereCredentialsAccepted({ status, reason }: RecordedCall): boolean {
  return (
    status !== undefined && status !== 503 && reason !== "invalid-token" && reason !== "too-many-requests"
  );
}

interface Revocation {
  readonly sent: number;
  readonly answered: number;
}

const notRevoked: Revocation = { sent: Number.POSITIVE_INFINITY, answered: Number.POSITIVE_INFINITY };

/** Finds when each API key's revocation was first sent and first answered. The result is keyed by the API key's id. */
function findRevocations(calls: readonly RecordedCall[]): ReadonlyMap<number | undefined, Revocation> {
  const revocations = new Map<number, Revocation>();
  for (const { method, url, start, end, status } of calls) {
    if (method !== "DELETE" || !url.startsWith("/keys/")) continue;
    const id = Number(url.slice("/keys/".length));
    const { sent, answered } = revocations.get(id) ?? notRevoked;
    revocations.set(id, {
      sent: Math.min(sent, start),
      answered: status === 200 ? Math.min(answered, end) : answered,
    });
  }
  return revocations;
}

function findCredentialViolation(call: RecordedCall, { sent, answered }: Revocation): string | undefined {
  const { by, token = "valid", start, end, status } = call;
  if (by === undefined || (call.isOpenRead === true && status === 200)) return undefined;
  if (wereCredentialsAccepted(call) && start > answered)
    return `a key was accepted after its revocation was answered at ${answered.toFixed(1)} ms`;
  if (wereCredentialsAccepted(call) && token === "expired") return "an expired token was accepted";
  const isRefused = status === 401 || call.isSlowed === true;
  return isRefused && token === "valid" && end < sent ? "valid credentials were refused" : undefined;
}

/**
 * Checks that a buyer's call revealed no hold or order of another customer. `owners` maps each hold's URL path to its
 * customer.
 */
function findOwnershipViolation(
  call: RecordedCall,
  owners: ReadonlyMap<string, string | undefined>,
): string | undefined {
  const { by: { buyer } = {}, url, status = 0, shown = [] } = call;
  if (buyer === undefined) return undefined;
  if (shown.some(({ customer }) => customer !== buyer)) return "a buyer saw another's hold or order";
  const isForeign = owners.has(url) && owners.get(url) !== buyer;
  const tellsOfIt = wereCredentialsAccepted(call) && ![401, 404, 504].includes(status);
  return isForeign && tellsOfIt ? "a buyer reached another's hold" : undefined;
}

/** Describes the first call that was answered wrongly, or returns `undefined` if there is none. */
export function findWronglyAnsweredCall(calls: readonly RecordedCall[]): string | undefined {
  const revocations = findRevocations(calls);
  const owners = new Map<string, string | undefined>();
  for (const { url, by, shown: [hold] = [] } of calls)
    if (url === "/holds" && hold !== undefined) owners.set(`/holds/${String(hold.id)}`, by?.buyer);
  for (const call of calls) {
    const problem =
      findCredentialViolation(call, revocations.get(call.by?.keyId) ?? notRevoked) ??
      findOwnershipViolation(call, owners);
    if (problem !== undefined) return `${problem}: ${describeCall(call)}`;
  }
  return undefined;
}
