/**
 * Encodings of the values that commands, replies and rows consist of. They are *canonical*: each value has exactly
 * one encoding, because state hashes are computed over it.
 *
 * Reading checks everything that `apply` relies on. So a damaged or malicious payload causes a `DecodeError`, not a
 * broken invariant.
 */

import { DecodeError } from "../../lib/bytes.ts";
import { bytes, type Codec, checked, either, integer, optional, string, varint } from "../../lib/codec.ts";
import type { Hash128 } from "../../lib/hash128.ts";
import type { ItemId, Position } from "../../lib/units.ts";
import { exceedsNameLength, textProblem } from "./names.ts";
import { maskedText, personal } from "./personal-data.ts";
import { requestLimits } from "./request-limits.ts";

/** A codec for a string with the same length limit as names. `what` describes the value in error messages. */
export function text(what: string): Codec<string> {
  return {
    ...string,
    read(reader) {
      const value = reader.string();
      if (exceedsNameLength(value)) throw new DecodeError(`${what} is too long`);
      return value;
    },
  };
}

/** A `text` that may identify a person, and that an erasure removes. */
export const personalText = (what: string): Codec<string> => personal(text(what), () => maskedText);

/**
 * A codec for a text that is stored in an item, such as its title. Decoding applies the same checks as for a market
 * file.
 */
export function itemText(
  what: string,
  problemOf: (text: string) => string | undefined = textProblem,
): Codec<string> {
  return checked(text(what), (value) => {
    const problem = problemOf(value);
    return problem && `${what} that ${problem}`;
  });
}

/**
 * A codec for byte strings. Decoding copies the bytes, so that they can outlive the frame or log entry that carried
 * them.
 */
export const copiedBytes: Codec<Uint8Array> = { ...bytes, read: (reader) => new Uint8Array(reader.bytes()) };

export const hash: Codec<Hash128> = {
  type: "hash",
  write(writer, value) {
    writer.u32(value[0]);
    writer.u32(value[1]);
    writer.u32(value[2]);
    writer.u32(value[3]);
  },
  read: (reader) => [reader.u32(), reader.u32(), reader.u32(), reader.u32()],
};

/** The position of a command. Positions begin at 1. */
export const commandPosition = integer<Position>(1, Number.MAX_SAFE_INTEGER, "a position");
export const existingItemId = integer<ItemId>(1, requestLimits.itemsMax, "an item id");
export const itemName = text("an item's name");
export const price = integer(0, requestLimits.priceMinorMax, "a price");
export const quantity = integer(requestLimits.quantityMin, requestLimits.quantityMax, "a quantity");
/** The index of an order's line, from 0. */
export const lineIndex = integer(0, requestLimits.linesPerOrder - 1, "a line");

/** The fields that order requests and stored orders share. */
export const orderFields = {
  side: either(1, "buy", "sell"),
  /** Whether the request named a single item or a list of lines. The reply has the same shape. */
  shape: either(2, "single", "lines"),
  reference: optional(4, personalText("a reference")),
  customer: optional(8, personalText("a customer")),
} as const;

/**
 * A codec for a rules version. It rejects versions that this program does not know: a newer release wrote the entry,
 * and applying it under other rules would make this replica diverge.
 */
export function rulesVersion(least: number, latest: number): Codec<number> {
  return checked(varint(), (version) =>
    version >= least && version <= latest
      ? undefined
      : `unknown rules version ${version}: this program knows versions 1 to ${latest}`,
  );
}
