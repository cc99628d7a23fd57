/** Reads the change feed for a webhook, to deliver its changes or to count them. */
import { comparePlaces, type Place, progressOf } from "../../../features/webhooks/progress.ts";
import type { WebhookRow } from "../../../features/webhooks/tables.ts";
import { type Position, position } from "../../../lib/units.ts";
import type { Renderer } from "../../../market/changes/renderer.ts";
import { requestTimeouts } from "../../../protocol/request-deadlines.ts";
import { type ChangePage, type RenderedChange, renderChanges } from "../../http/pages/render-change-page.ts";
import { freshnessAt, type ReadServices } from "../../http/reads/read-services.ts";
import type { ReplicaClient } from "../../http/services/replica-client.ts";
import { isWanted } from "./event-types.ts";
import { webhookLimits } from "./limits.ts";

type FeedSource = Pick<ReadServices, "renderer" | "now"> & {
  readonly replicas: Pick<ReplicaClient, "askList">;
};

/** Reads a page of changes from a state that includes the position `atLeast`. */
export function readFeedPage(
  { replicas, now }: FeedSource,
  after: Position,
  atLeast: Position,
  limit: number = webhookLimits.page,
): Promise<ChangePage | undefined> {
  const withinMs = requestTimeouts.readDeadlineMs;
  const query = { kind: "changes", after, limit, withinMs } as const;
  return new Promise((resolve) => {
    replicas.askList(query, freshnessAt(atLeast), now() + withinMs, (found) => {
      const isPage = found.kind === "rows" && found.next !== undefined;
      resolve(isPage ? { rows: found.rows, next: position(found.next as number) } : undefined);
    });
  });
}

/** Yields the changes of a page with their places. A page has all changes of each of its positions. */
export function* placedChanges(
  renderer: Renderer,
  rows: Uint8Array,
): Generator<readonly [RenderedChange, Place]> {
  let place: Place | undefined;
  for (const change of renderChanges(renderer, rows)) {
    const { position: at } = change.row;
    place = { position: at, index: place?.position === at ? place.index + 1 : 0 };
    yield [change, place];
  }
}

/**
 * Visits the changes from `first` up to the position `last`, until `visit` returns true. Resolves to false if it has
 * given up: after about `limit` changes, or because no replica answers.
 */
async function scanFeed(
  source: FeedSource,
  [first, last]: readonly [Place, Position],
  limit: number,
  visit: (change: RenderedChange) => boolean,
): Promise<boolean> {
  for (let [after, seen] = [position(first.position - 1), 0]; after < last;) {
    const page = seen < limit && (await readFeedPage(source, after, last));
    if (!page) return false;
    for (const [change, place] of placedChanges(source.renderer, page.rows)) {
      seen++;
      if (comparePlaces(first, place) <= 0 && place.position <= last && visit(change)) return true;
    }
    after = page.next;
  }
  return true;
}

/** Counts the changes that a webhook lacked when it was removed. */
export async function countDropped(
  source: FeedSource,
  webhook: WebhookRow,
  removed: Position,
): Promise<{ readonly dropped: number; readonly countIncomplete?: true }> {
  const { next, pending } = progressOf(webhook);
  let dropped = pending.length;
  const isComplete = await scanFeed(source, [next, removed], webhookLimits.countedChanges, (change) => {
    if (isWanted(webhook.options ?? {}, change)) dropped++;
    return false;
  });
  return { dropped, ...(!isComplete && { countIncomplete: true }) };
}

/**
 * Returns the age of the oldest change that a webhook lacks, in seconds, or undefined if no replica answers.
 * Failing changes count too. `now` has the market's position.
 */
export async function secondsBehind(
  source: FeedSource,
  webhook: WebhookRow,
  now: { readonly position: Position; readonly at: number },
): Promise<number | undefined> {
  const [{ next, pending }, { options = {} }] = [progressOf(webhook), webhook];
  const first = pending[0]?.place ?? next;
  let last: RenderedChange | undefined;
  const isComplete = await scanFeed(
    source,
    [first, now.position],
    webhookLimits.searchedChanges,
    (change) => {
      last = change;
      return isWanted(options, change);
    },
  );
  if (isComplete && (last === undefined || !isWanted(options, last))) return 0;
  return last && Math.max(0, Math.floor((now.at - last.row.at) / 1_000));
}
