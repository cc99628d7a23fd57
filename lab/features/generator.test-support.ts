/**
 * The type of a feature's random command generator, and the fast-check arbitraries that all generators share. The
 * arbitraries use few items, few ids and small stocks, so that the generated commands affect each other.
 */
import * as fc from "fast-check";
import { idempotencyKeyId, requestIdInSession } from "../../src/app/fixture.test-support.ts";
import type { ValueOf } from "../../src/lib/codec.ts";
import { orderNumber } from "../../src/lib/units.ts";
import type { MetadataChange } from "../../src/market/values/metadata.ts";
import type { RequestId } from "../../src/market/values/request-id.ts";

type CommandOfFeature<F extends { readonly commands: readonly unknown[] }> = Extract<
  ValueOf<F["commands"][number]>,
  { readonly kind: string }
>;

/**
 * Maps each kind of command of a feature to a weighted fast-check arbitrary. For scale: placing an order has the weight
 * 24, and a rare command has 3.
 */
export type CommandGenerator<F extends { readonly commands: readonly unknown[] }> = {
  readonly [C in CommandOfFeature<F> as C["kind"]]: fc.WeightedArbitrary<C>;
};

export const requestId: fc.Arbitrary<RequestId> = fc.oneof(
  fc
    .tuple(fc.integer({ min: 0, max: 30 }), fc.integer({ min: 2, max: 4 }))
    .map(([sequence, session]) => requestIdInSession(sequence, session)),
  fc.integer({ min: 0, max: 8 }).map(idempotencyKeyId),
  fc
    .tuple(fc.integer({ min: 7, max: 9 }), fc.integer({ min: 0, max: 2 }), fc.integer({ min: 1, max: 2 }))
    .map(([word, place, content]): RequestId => {
      return {
        kind: "client",
        key: [word, 1, 2, 3],
        batch: { place, content: [content, 0, 0, 0] },
        earlier: [],
      };
    }),
);

/** Generates the optional `writeOff` field of commands that release a hold or cancel an order. */
export const writeOff = fc.constantFrom<{ readonly writeOff?: true }>({}, {}, {}, { writeOff: true });

export const earlyOrderNumber = fc.constantFrom(0, 0, 1, 2).map((number) => orderNumber(number));

/** The rules pick a purchase's orders from this list, and refuse the command if it lacks one. */
export const earlyOrders = Array.from({ length: 8 }, (_, number) => orderNumber(number));

/** Generates what a front-end has looked up about a purchase. */
export const purchaseContext = fc
  .constantFrom({}, {}, {}, { isShared: true }, { restoredAt: 12 })
  .map((found) => ({ orders: earlyOrders, isShared: false, ...found }));

/** Generates the fields of a refund that is paid elsewhere. Restores and older releases send no `context`. */
export const handBack = fc.oneof(
  { weight: 3, arbitrary: fc.constant({}) },
  fc.constant({ paidElsewhere: true } as const),
  purchaseContext.map((context) => ({ paidElsewhere: true, context }) as const),
);

export const metadataChange = fc.constantFrom<MetadataChange>(
  [{ key: "note", value: "gift" }],
  [{ key: "address", value: null }],
);
