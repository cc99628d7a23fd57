/** `query()` declares a read-only query of a feature, which order replicas answer from the state in their memory. */
import {
  type AnyFields,
  type Codec,
  type Flat,
  type Member,
  member,
  type RecordOf,
} from "../../lib/codec.ts";
import type { Market } from "../state/market.ts";

/** `more` is set if the query has stopped early, so that the caller must ask for the following rows. */
export type QueryRows<Row> = readonly Row[] & { readonly more?: boolean };

interface QueryBehaviour<Query, Row> {
  readonly row: Codec<Row>;
  /** The size at which a reply is cut off, if the usual page is too small for all rows. */
  readonly bytesMax?: number;
  /** Runs the query. The returned rows must fit into one reply. */
  run(market: Market, query: Query): QueryRows<Row>;
}

export interface QueryKind<Query = { readonly kind: string }, Row = unknown>
  extends Member<Query>,
    QueryBehaviour<Query, Row> {}

type QueryOf<Kind, F> = Flat<{ readonly kind: Kind } & RecordOf<F>>;

/** Declares a query. Send it only to a market that has adopted the feature's rules: older replicas cannot decode it. */
export function query<const Kind extends string, F extends AnyFields, Row>(
  description: { readonly kind: Kind; readonly code: number; readonly fields: F } & QueryBehaviour<
    QueryOf<Kind, F>,
    Row
  >,
): QueryKind<QueryOf<Kind, F>, Row> {
  const { kind, code, fields, ...behaviour } = description;
  return { ...(member("kind", kind, code, fields) as Member<never>), ...behaviour };
}
