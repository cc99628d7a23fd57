/**
 * Formats amounts of money, which are integers in the currency's minor unit. The decimal is built from the digits,
 * never by division.
 */

/** Formats an amount in minor units as an exact JSON number: with two decimals, 1799 is `17.99` and 1500 is `15`. */
export function formatMinorUnits(minor: number, decimals: number): string {
  if (decimals === 0) return String(minor);
  const text = String(minor).padStart(decimals + 1, "0");
  const split = text.length - decimals;
  let end = text.length;
  while (end > split && text.charCodeAt(end - 1) === 0x30) end--;
  return end === split ? text.slice(0, split) : `${text.slice(0, split)}.${text.slice(split, end)}`;
}
