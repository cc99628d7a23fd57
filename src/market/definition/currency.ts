/**
 * Currencies and their minor units. The market calculates in integer minor units. Decimals occur only in market files
 * and in output. The currencies and their decimals are those of ISO 4217 (list one, January 2026).
 */
import type { MarketDefinition } from "./definition.ts";

/**
 * Currency codes, grouped by their number of decimals. Codes for which ISO defines no decimals, such as metals, get
 * two.
 *
 * Unknown codes also get two decimals. So do not remove a withdrawn currency with a different number of decimals: that
 * would change the amounts in existing markets.
 */
const currencies: readonly (readonly [decimals: number, codes: string])[] = [
  [0, "BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX UYI VND VUV XAF XOF XPF"],
  [
    2,
    "AED AFN ALL AMD AOA ARS AUD AWG AZN BAM BBD BDT BMD BND BOB BOV BRL BSD BTN BWP BYN BZD CAD CDF CHE CHF CHW CNY COP " +
      "COU CRC CUP CVE CZK DKK DOP DZD EGP ERN ETB EUR FJD FKP GBP GEL GHS GIP GMD GTQ GYD HKD HNL HTG HUF IDR ILS INR IRR " +
      "JMD KES KGS KHR KPW KYD KZT LAK LBP LKR LRD LSL MAD MDL MGA MKD MMK MNT MOP MRU MUR MVR MWK MXN MXV MYR MZN NAD NGN " +
      "NIO NOK NPR NZD PAB PEN PGK PHP PKR PLN QAR RON RSD RUB SAR SBD SCR SDG SEK SGD SHP SLE SOS SRD SSP STN SVC SYP SZL " +
      "THB TJS TMT TOP TRY TTD TWD TZS UAH USD USN UYU UZS VED VES WST XAD XAG XAU XBA XBB XBC XBD XCD XCG XDR XPD XPT XSU " +
      "XTS XUA XXX YER ZAR ZMW ZWG",
  ],
  [3, "BHD IQD JOD KWD LYD OMR TND"],
  [4, "CLF UYW"],
];

/** The maximum number of decimals of any currency. */
export const decimalsMax = 4;

const decimalsByCurrency: ReadonlyMap<string, number> = new Map(
  currencies.flatMap(([decimals, codes]) => codes.split(" ").map((code) => [code, decimals] as const)),
);

export function isCurrency(code: string): boolean {
  return decimalsByCurrency.has(code);
}

/**
 * Returns the currency's decimal places, or 2 for an unknown code, because earlier versions allowed markets with such
 * codes.
 */
export function currencyDecimals(currency: string): number {
  return decimalsByCurrency.get(currency) ?? 2;
}

/**
 * The decimals that earlier releases used for these currencies. They still apply to markets whose definition stores no
 * `decimals`.
 */
const formerDecimals: ReadonlyMap<string, number> = new Map([
  ["CLF", 2],
  ["UYI", 2],
  ["UYW", 2],
]);

export type CurrencySettings = Pick<MarketDefinition, "currency" | "decimals">;

/** The number of decimals of a market's amounts. */
export function marketDecimals({ currency, decimals }: CurrencySettings): number {
  return decimals ?? formerDecimals.get(currency) ?? currencyDecimals(currency);
}

/**
 * Returns the currency fields of a new market's definition. They include `decimals` only if earlier Bazaar releases
 * assumed a different number of decimals for this currency.
 */
export function currencySettingsFor(currency: string): CurrencySettings {
  return formerDecimals.has(currency) ? { currency, decimals: currencyDecimals(currency) } : { currency };
}

/**
 * Converts a decimal price to minor units. Returns `undefined` if it is negative or has more decimals than the
 * currency. The result is exact: JavaScript prints the shortest decimal that denotes the number, which is what the
 * operator wrote.
 */
export function toMinor(
  price: number,
  currency: string,
  decimals = currencyDecimals(currency),
): number | undefined {
  const parts = /^(\d+)(?:\.(\d+))?$/.exec(String(price));
  if (parts === null) return undefined;
  const [, whole = "", fraction = ""] = parts;
  if (fraction.length > decimals) return undefined;
  const minor = Number(whole + fraction.padEnd(decimals, "0"));
  return Number.isSafeInteger(minor) ? minor : undefined;
}

/**
 * Converts minor units to a decimal price, for output and JSON. The floating-point result prints as the exact decimal.
 */
export function fromMinor(minor: number, currency: string): number {
  return minor / 10 ** currencyDecimals(currency);
}
