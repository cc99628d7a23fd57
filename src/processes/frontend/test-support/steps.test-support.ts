/** Generators for the steps of random event sequences in property tests. */
import * as fc from "fast-check";

/** Returns a fast-check generator of events with this `kind` and with random values for the given fields. */
export function step<const Kind extends string, Fields extends object = object>(
  kind: Kind,
  fields?: { readonly [Name in keyof Fields]: fc.Arbitrary<Fields[Name]> },
): fc.Arbitrary<{ readonly kind: Kind } & Fields> {
  return fc.record({ kind: fc.constant(kind), ...fields }) as fc.Arbitrary<{ readonly kind: Kind } & Fields>;
}

/** Pairs a generator with its weight, in the form that `fc.oneof` expects. */
export function weighted<T>(weight: number, arbitrary: fc.Arbitrary<T>) {
  return { weight, arbitrary };
}
