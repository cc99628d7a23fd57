/**
 * Metadata: key-value strings that the shop attaches to a hold or an order. The pairs are sorted by key, so that equal
 * metadata has one encoding.
 */
import { type CodecValue, checked, list, nullable, record, string } from "../../lib/codec.ts";
import { maskedText, personal } from "./personal-data.ts";

export const metadataLimits = { keys: 20, keyCodePoints: 40, valueCodePoints: 500, bytes: 2_048 } as const;

const metadataPair = record("a pair of metadata", { key: string, value: string });
export type Metadata = readonly CodecValue<typeof metadataPair>[];

/** A patch for `Metadata`, in which `null` removes a key. */
export type MetadataChange = readonly { readonly key: string; readonly value: string | null }[];

const utf8 = new TextEncoder();
const printableAscii = /^[ -~]*$/;

// Returns the text's length in UTF-8 bytes. This function and `exceedsCodePoints` avoid copying typical strings,
// because metadata is validated every time it is decoded.
const utf8ByteLength = (text: string): number =>
  (printableAscii.test(text) ? text : utf8.encode(text)).length;
const exceedsCodePoints = (text: string, max: number): boolean => text.length > max && [...text].length > max;

/** The size of all keys and values in UTF-8. */
export const metadataBytes = (pairs: MetadataChange = []): number =>
  pairs.reduce((sum, { key, value }) => sum + utf8ByteLength(key + (value ?? "")), 0);

/** Validates metadata. The returned text completes a sentence that begins with "metadata". */
export function metadataProblem(pairs: MetadataChange): string | undefined {
  const { keys, keyCodePoints, valueCodePoints, bytes } = metadataLimits;
  if (pairs.length > keys) return `has more than ${keys} keys`;
  if (metadataBytes(pairs) > bytes) return `has more than ${bytes} bytes of keys and values`;
  let previous = "";
  for (const { key, value } of pairs) {
    if (key === "" || exceedsCodePoints(key, keyCodePoints))
      return `needs keys of 1 to ${keyCodePoints} characters`;
    if (key <= previous) return "has keys that are not in ascending order";
    if (exceedsCodePoints(value ?? "", valueCodePoints))
      return `has more than ${valueCodePoints} characters in the value of ${JSON.stringify(key)}`;
    previous = key;
  }
  return undefined;
}

/** The shop chooses the keys too, so they may be as personal as the values. */
const maskPairs = (pairs: MetadataChange): Metadata =>
  pairs.map(() => ({ key: maskedText, value: maskedText }));

export const metadata = personal<Metadata>(
  checked(list(metadataPair, 1, metadataLimits.keys, "a number of keys"), (pairs) => {
    const problem = metadataProblem(pairs);
    return problem && `metadata ${problem}`;
  }),
  maskPairs,
);

export const metadataChange = personal<MetadataChange>(
  checked(
    list(
      record("a change of metadata", { key: string, value: nullable(string) }),
      0,
      metadataLimits.keys,
      "a number of keys",
    ),
    metadataProblem,
  ),
  maskPairs,
);

/** Applies a patch to metadata. Returns undefined if no key is left. The result may exceed the limits. */
export function mergeMetadata(before: Metadata = [], change: MetadataChange = []): Metadata | undefined {
  const values = new Map([...before, ...change].map(({ key, value }) => [key, value]));
  const pairs = [...values].flatMap(([key, value]) => (value === null ? [] : [{ key, value }]));
  return pairs.length === 0 ? undefined : pairs.sort((a, b) => (a.key < b.key ? -1 : 1));
}

/**
 * Returns the `given` metadata, plus as many `inherited` pairs as fit the size limits. The other pairs are dropped
 * without an error, so that a paid order cannot fail because it inherits too much metadata from its hold.
 */
export function inheritMetadata(inherited: Metadata = [], given?: Metadata): Metadata | undefined {
  return inherited.reduce((kept, pair) => {
    const merged = mergeMetadata([pair], kept);
    return metadataProblem(merged ?? []) === undefined ? merged : kept;
  }, given);
}

export const metadataForApi = (pairs: Metadata | undefined): Record<string, string> | undefined =>
  pairs && Object.fromEntries(pairs.map(({ key, value }) => [key, value]));
