/** A read of one item or of a page of items, and its result. */

import type { Position } from "../../../lib/units.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import type { Query } from "../../../protocol/reads/read-request.ts";
import type { NodeHttpContext } from "../request/http-context.ts";
import type { Consistency } from "./consistency.ts";

/**
 * What can be cached: an item, by its id or by any spelling of its name (in NFC), or the first page of a
 * topic, of a product or of all items.
 */
export type CacheableRead =
  | { readonly kind: "id"; readonly id: number }
  | { readonly kind: "name"; readonly name: string }
  | CacheablePage;

/** The first page of a list of items, filtered by a topic or by a product, but never by both. */
export interface CacheablePage {
  readonly kind: "page";
  readonly topic: string | undefined;
  readonly product?: string | undefined;
  /** Set if the page leaves out hidden items. */
  readonly isPublic?: true | undefined;
}

/**
 * What was read: an item's row or none, or a page's rows; and the position of the state that it was read
 * from.
 */
export interface Content {
  readonly position: Position;
  readonly rows: readonly ItemRow[];
  readonly more: boolean;
  /** See `ReadResult`. */
  readonly from?: string | undefined;
}

export interface ItemRead {
  readonly http: NodeHttpContext;
  readonly query: Query;
  /** The rows of a page; 1 for an item. One more is requested, which shows whether there is a next page. */
  readonly limit: number;
  /** What the answer is cached as. Undefined: reads of this kind are not cached. */
  readonly cacheable: CacheableRead | undefined;
  readonly consistency: Consistency;
  /** Sends the answer. `headers` are those that every read has. */
  readonly show: (content: Content, headers: string[]) => void;
}
