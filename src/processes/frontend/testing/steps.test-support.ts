/** Generators for the steps of random event sequences in property tests. */
import fc from "fast-check";

/** A step of this kind, with random values for its fields. */
export function step<const Kind extends string, Fields extends object = object>(
  kind: Kind,
  fields?: { readonly [Name in keyof Fields]: fc.Arbitrary<Fields[Name]> },
): fc.Arbitrary<{ readonly kind: Kind } & Fields> {
  return fc.record({ kind: fc.constant(kind), ...fields }) as fc.Arbitrary<{ readonly kind: Kind } & Fields>;
}

/** Gives a step its weight in `fc.oneof`. */
export function weighted<T>(weight: number, arbitrary: fc.Arbitrary<T>) {
  return { weight, arbitrary };
}
