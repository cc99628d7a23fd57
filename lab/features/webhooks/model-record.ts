/** What a run records about a webhook, for the judge in model-deliveries.ts. Times are virtual milliseconds. */

type OrderFields = Partial<
  Record<
    "fulfillment" | "refund" | "reversal" | "changed" | "returned" | "payment" | "settled" | "moved" | "book",
    { readonly number: number }
  >
>;

/** The fields that the judge reads of a change's JSON. */
export interface FeedChange extends Readonly<OrderFields> {
  readonly id: string;
  readonly position: number;
  readonly kind: string;
  readonly order?: { readonly number: number; readonly exchange?: { readonly of: number } };
  readonly hold?: { readonly id: string; readonly order?: number };
  /** What an erasure covers: the numbers of orders, and the positions of other changes. */
  readonly orders?: readonly number[];
  readonly changes?: readonly number[];
}

export interface WebhookOptions {
  readonly types?: readonly string[];
  readonly excludeTypes?: readonly string[];
  readonly concurrency?: number;
}

export interface SentRequest {
  /** Names the front-end's process. A restart changes it. */
  readonly sender: string;
  readonly body: string;
  readonly change: FeedChange;
  readonly sentMs: number;
  /** When the sender stopped waiting for the answer. Infinity until then. */
  endedMs: number;
}

export interface WebhookRecord {
  /** Also the position at which the webhook was added. */
  readonly id: number;
  readonly options: WebhookOptions;
  /** In the order of sending. */
  readonly requests: readonly SentRequest[];
  /** When each change was first accepted, at any of the webhook's URLs. */
  readonly acceptedMs: ReadonlyMap<string, number>;
  /** The accepted changes, except those that only reached a former URL after the move was acknowledged. */
  readonly received: ReadonlySet<string>;
  /** When the operator began to ask for each skip that succeeded. */
  readonly skippedMs: ReadonlyMap<string, number>;
}

/** Matches the name of a customer who may be erased. Their references and metadata contain it too. */
export const customerPattern = /erasable-\d+/;
