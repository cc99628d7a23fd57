/** A payment that a checkout has refused is to be refunded, so it cannot also pay for an order. This lets a purchase find it. */
import { varint } from "../../lib/codec.ts";
import { type Hash128, hash128 } from "../../lib/hash128.ts";
import { change } from "./change.ts";

export const refusedPaymentKey = (digest: number): Hash128 => hash128(new TextEncoder().encode(`${digest}`));

/** It is recorded beside the hold's own change, and keeps its digest after an erasure. */
export const refusedPaymentIndexed = change({
  kind: "refused-payment-indexed",
  code: 82,
  fields: { digest: varint() },
  personal: undefined,
  stockMovements: () => [],
  show: () => ({ number: 0 }),
  shownAs: () => [],
  key: ({ digest }) => refusedPaymentKey(digest),
});
