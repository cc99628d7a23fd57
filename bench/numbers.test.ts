import assert from "node:assert/strict";
import { test } from "node:test";
import { formatSignificant, median, percentile } from "./numbers.ts";

test("the median is the middle number, or the mean of the two in the middle", () => {
  assert.equal(median([9, 1, 5]), 5);
  assert.equal(median([9, 1, 5, 6]), 5.5);
  assert.equal(median([]), Number.NaN);
});

test("a percentile is always one of the samples, and the 100th is the maximum", () => {
  const numbers = Array.from({ length: 200 }, (_, i) => 200 - i);
  assert.equal(percentile(numbers, 0.5), 100);
  assert.equal(percentile(numbers, 0.99), 198);
  assert.equal(percentile(numbers, 1), 200);
  assert.equal(percentile([7], 0.99), 7);
});

test("figures are formatted with three significant digits", () => {
  const texts = [14_649, 999.6, 123.4, 12.34, 1.234, 0.1234, 0.001_234, 0, Number.NaN].map(formatSignificant);
  assert.deepEqual(texts, ["14,600", "1,000", "123", "12.3", "1.23", "0.123", "0.001", "0", "–"]);
});
