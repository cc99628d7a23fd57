/** Reads the change feed for a webhook, to deliver its changes or to count them. */
import { type Position, position } from "../../../lib/units.ts";
import { requestTimeouts } from "../../../protocol/request-deadlines.ts";
import { type ChangePage, renderChanges } from "../../http/pages/render-change-page.ts";
import { freshnessAt, type ReadServices } from "../../http/reads/read-services.ts";
import type { ReplicaClient } from "../../http/services/replica-client.ts";
import { webhookLimits } from "./limits.ts";

type FeedSource = Pick<ReadServices, "renderer" | "now"> & {
  readonly replicas: Pick<ReplicaClient, "askList">;
};

/** Reads a page of changes from a state that includes the position `atLeast`. */
export function readFeedPage(
  { replicas, now }: FeedSource,
  after: Position,
  atLeast: Position,
): Promise<ChangePage | undefined> {
  const withinMs = requestTimeouts.readDeadlineMs;
  const query = { kind: "changes", after, limit: webhookLimits.page, withinMs } as const;
  return new Promise((resolve) => {
    replicas.askList(query, freshnessAt(atLeast), now() + withinMs, (found) => {
      const isPage = found.kind === "rows" && found.next !== undefined;
      resolve(isPage ? { rows: found.rows, next: position(found.next as number) } : undefined);
    });
  });
}

/** Counts the changes in (`delivered`, `removed`]. Stops early at `countedChanges`, or if no replica answers. */
export async function countDropped(
  source: FeedSource,
  delivered: Position,
  removed: Position,
): Promise<{ readonly dropped: number; readonly countIncomplete?: true }> {
  let dropped = 0;
  for (let after = delivered; after < removed; ) {
    const page = dropped < webhookLimits.countedChanges && (await readFeedPage(source, after, removed));
    if (!page) return { dropped, countIncomplete: true };
    for (const { row } of renderChanges(source.renderer, page.rows)) if (row.position <= removed) dropped++;
    after = page.next;
  }
  return { dropped };
}
