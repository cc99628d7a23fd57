/** A read of one item or of a page of items, and its result. */

import type { Position } from "../../../lib/units.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import type { Query } from "../../../protocol/reads/read-request.ts";
import type { NodeHttpContext } from "../request/http-context.ts";
import type { Consistency } from "./consistency.ts";

/**
 * The reads whose replies a front-end can cache:
 * - one item, by its id or by its name in any letter case (in Unicode NFC);
 * - the first page of all items, or of the items with one topic or of one product.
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

/** The result of a read: an item's row (if found) or a page's rows, and the log position that they reflect. */
export interface ItemReadResult {
  readonly position: Position;
  readonly rows: readonly ItemRow[];
  readonly more: boolean;
  /** The process that answered. It is set only while requests are traced. */
  readonly from?: string | undefined;
}

export interface ItemRead {
  readonly http: NodeHttpContext;
  readonly query: Query;
  /** The page size, or 1 for a single item. One extra row is requested, to detect whether there is a next page. */
  readonly limit: number;
  /** The cache key of the answer. Undefined if reads of this kind are not cached. */
  readonly cacheable: CacheableRead | undefined;
  readonly consistency: Consistency;
  /** Sends the result to the client. `headers` are the headers common to all read replies. */
  readonly show: (content: ItemReadResult, headers: string[]) => void;
}
