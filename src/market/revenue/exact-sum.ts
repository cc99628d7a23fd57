/**
 * Integer sums that stay exact, by switching to `bigint` when needed. One order may be worth 2^53 − 1 minor units, so
 * adding two as floating-point numbers would round, and the error would remain after both are cancelled.
 */

import { DecodeError } from "../../lib/bytes.ts";
import type { Codec } from "../../lib/codec.ts";

/** The sum is a `bigint` only if it exceeds the safe integer range. */
export type ExactSum = number | bigint;

/** Throws if `value` is not an integer. */
export function toExactSum(value: bigint | string): ExactSum {
  const exact = BigInt(value);
  return Number.isSafeInteger(Number(exact)) ? Number(exact) : exact;
}

export function addExact(a: ExactSum, b: ExactSum): ExactSum {
  if (typeof a === "number" && typeof b === "number" && Number.isSafeInteger(a + b)) return a + b;
  return toExactSum(BigInt(a) + BigInt(b));
}

/**
 * This varint value means that the sum follows as a decimal string. The value is otherwise unused, because it would
 * encode −0.
 */
const decimalStringMarker = 1;

/**
 * The codec for an exact sum. It writes one varint: twice the sum's magnitude, plus 1 if the sum is negative. A sum
 * that is too large for that is written as a decimal string.
 */
export const exactSum: Codec<ExactSum> = {
  write(writer, sum) {
    if (typeof sum === "number" && Math.abs(sum) < 2 ** 52) writer.varint(sum < 0 ? 1 - 2 * sum : 2 * sum);
    else {
      writer.varint(decimalStringMarker);
      writer.string(`${sum}`);
    }
  },
  read(reader) {
    const code = reader.varint();
    if (code !== decimalStringMarker) return (code & 1) === 0 ? code / 2 : (1 - code) / 2;
    const digits = reader.string();
    if (!/^-?\d+$/.test(digits)) throw new DecodeError("an encoded revenue sum is not an integer");
    return toExactSum(digits);
  },
};
