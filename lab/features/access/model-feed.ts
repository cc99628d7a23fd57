/** Checks the complete change feed: each change must have been authorised at its position, and must name the right author. */
import { type CallerIdentity, describeCall, type RecordedCall } from "./model-calls.ts";

/** The fields of a change in `GET /changes` that matter here. */
export interface FeedChange {
  readonly position: number;
  readonly kind: string;
  readonly by?: CallerIdentity;
  readonly key?: { readonly id: number; readonly status: string };
  readonly access?: { readonly kind: string; readonly hideSalesFigures?: boolean };
  readonly item?: { readonly name: string; readonly hidden?: boolean };
  readonly hold?: { readonly status: string };
  readonly order?: { readonly number: number };
}

/** Whether the market can make this change without a request, as when `up --access` changes the access mode. */
function needsNoAuthor({ kind, hold }: FeedChange): boolean {
  return kind === "item-restocked" || kind === "access-changed" || hold?.status === "expired";
}

/**
 * Finds a change that was made with an API key that was not active at that time, or by an anonymous caller while the
 * market required API keys.
 */
export function findUnauthorizedChange(feed: readonly FeedChange[]): string | undefined {
  const activeKeys = new Set<number>();
  let access = "open";
  for (const change of feed) {
    const { position, kind, by, key } = change;
    if (by?.keyId !== undefined && !activeKeys.has(by.keyId))
      return `a revoked key changed the market: ${kind} at position ${position} by ${JSON.stringify(by)}`;
    if (by === undefined && access !== "open" && !needsNoAuthor(change))
      return `a stranger changed a ${access} market: ${kind} at position ${position}`;
    access = change.access?.kind ?? access;
    if (key?.status === "active") activeKeys.add(key.id);
    else if (key !== undefined) activeKeys.delete(key.id);
  }
  return undefined;
}

const isSameAuthor = (a: CallerIdentity | undefined, b: CallerIdentity | undefined): boolean =>
  a?.key === b?.key && a?.keyId === b?.keyId && a?.buyer === b?.buyer;

/**
 * Returns a string that is equal for all attempts of one request. It includes the buyer, because each buyer has their
 * own idempotency keys; all other callers share one namespace.
 */
const requestIdentity = ({ by, idempotencyKey }: RecordedCall): string =>
  `${by?.buyer ?? ""}\n${idempotencyKey}`;

/** Finds an acknowledged change that the feed attributes to somebody who did not make it. */
export function findWrongAuthor(
  feed: readonly FeedChange[],
  calls: readonly RecordedCall[],
): string | undefined {
  const byPosition = Map.groupBy(feed, ({ position }): number | undefined => position);
  const placed = feed.filter(({ kind }) => kind === "order-placed");
  const byNumber = Map.groupBy(placed, ({ order }) => order?.number);
  const writes = calls.filter(({ method }) => method !== "GET");
  const attempts = Map.groupBy(writes, requestIdentity);
  for (const call of writes) {
    if (call.status !== 200) continue;
    const isBatch = call.url === "/orders/batch";
    const changes = isBatch
      ? call.shown?.flatMap(({ number }) => byNumber.get(number) ?? [])
      : byPosition.get(call.position);
    // If the reply was replayed or belongs to a batch, an earlier attempt of the request may have made the change,
    // possibly with another API key. So accept the author of any attempt.
    const authors = (isBatch || call.isReplayed === true
      ? attempts.get(requestIdentity(call))
      : undefined) ?? [call];
    const wrong = changes?.find((change) => !authors.some(({ by }) => isSameAuthor(by, change.by)));
    if (wrong !== undefined)
      return `the feed names the wrong author, ${JSON.stringify(wrong.by)}, at position ${wrong.position}: ${describeCall(call)}`;
  }
  return undefined;
}

/**
 * A change of the access mode. It took effect at some time between `sent` and `answered`, the times of the operator's
 * request and its reply.
 */
interface AccessChange {
  readonly kind: string;
  readonly hideSalesFigures?: boolean;
  readonly sent: number;
  readonly answered: number;
}

function findAccessChanges(
  feed: readonly FeedChange[],
  calls: readonly RecordedCall[],
): readonly AccessChange[] {
  const attempts = calls.filter(({ url }) => url === "/access");
  return feed.flatMap(({ access, position }) => {
    if (access === undefined) return [];
    const answer = attempts.find((call) => call.status === 200 && call.position === position);
    const own = attempts.filter((call) => call.idempotencyKey === answer?.idempotencyKey);
    const sent = answer === undefined ? 0 : Math.min(...own.map(({ start }) => start));
    return { ...access, sent, answered: answer?.end ?? Number.POSITIVE_INFINITY };
  });
}

/**
 * Finds an anonymous read that returned data although the market's access settings forbade that for the whole duration
 * of the read. Assumes that no anonymous read asks for `consistency=stale`.
 */
export function findForbiddenAnonymousRead(
  feed: readonly FeedChange[],
  calls: readonly RecordedCall[],
  hasToken = false,
): string | undefined {
  const changes = findAccessChanges(feed, calls);
  for (const call of calls) {
    const { by, method, status, start, end } = call;
    if (by !== undefined || method !== "GET" || status !== 200) continue;
    const known = changes.findLastIndex(({ answered }) => answered < start);
    if (known === -1) continue;
    const possible = changes.slice(known).filter(({ sent }) => sent <= end);
    if (possible.every(({ kind }) => kind === "private"))
      return `a stranger read a private market: ${describeCall(call)}`;
    if (
      call.hasFigures &&
      possible.every(
        ({ kind, hideSalesFigures }) => (kind !== "open" || hasToken || call.isProxied) && hideSalesFigures,
      )
    )
      return `a stranger read hidden sales figures: ${describeCall(call)}`;
  }
  return undefined;
}
