/** Which changes a webhook must get, and in which order. It follows docs/build/webhooks.md, and uses no production code. */
import type { FeedChange, WebhookOptions, WebhookRecord } from "./model-record.ts";

/** The ids of the changes that a webhook wants, in the order of the feed, each with those that directly precede it. */
export type Predecessors = ReadonlyMap<string, readonly string[]>;

export function typeOf({ kind }: FeedChange): string {
  const words = kind.split("-");
  return `${words.slice(0, -1).join("-")}.${words.at(-1)}`;
}

function wants({ types, excludeTypes }: WebhookOptions, type: string): boolean {
  if (excludeTypes?.includes(type)) return false;
  return type === "customer.erased" || (types?.includes(type) ?? true);
}

const orderNumberOf = ({
  order,
  fulfillment,
  refund,
  reversal,
  changed,
  returned,
  payment,
  settled,
  moved,
  book,
}: FeedChange): number | undefined =>
  (order ?? fulfillment ?? refund ?? reversal ?? changed ?? returned ?? payment ?? settled ?? moved ?? book)
    ?.number;

export function wantedChanges({ id, options }: WebhookRecord, feed: readonly FeedChange[]): Predecessors {
  const holdsByOrder = new Map(feed.map(({ hold }) => [hold?.order, hold?.id]));
  const sequenceOf = (order: number | undefined, hold?: string): string => {
    if (options.concurrency === undefined) return "all";
    return order === undefined ? (hold ?? "others") : (holdsByOrder.get(order) ?? `order ${order}`);
  };
  const lastInSequence = new Map<string, string>();
  const wanted = new Map<string, readonly string[]>();
  for (const change of feed) {
    if (change.position <= id || !wants(options, typeOf(change))) continue;
    const own = sequenceOf(orderNumberOf(change), change.hold?.id);
    const replaced = change.kind === "order-placed" ? change.order?.exchange?.of : undefined;
    const awaited = replaced === undefined ? [own] : [own, sequenceOf(replaced)];
    wanted.set(
      change.id,
      awaited.flatMap((sequence) => lastInSequence.get(sequence) ?? []),
    );
    lastInSequence.set(own, change.id);
  }
  return wanted;
}

/**
 * Returns the changes that the receiver still lacks. It leaves out the skipped ones, the `refused` ones, and those that
 * must wait for a refused one.
 */
export function missingChanges(
  { received, skippedMs }: WebhookRecord,
  wanted: Predecessors,
  refused: ReadonlySet<string> = new Set(),
): readonly string[] {
  const blocked = new Set([...refused].filter((id) => !skippedMs.has(id)));
  for (const [id, predecessors] of wanted) if (predecessors.some((one) => blocked.has(one))) blocked.add(id);
  return [...wanted.keys()].filter((id) => !received.has(id) && !skippedMs.has(id) && !blocked.has(id));
}
