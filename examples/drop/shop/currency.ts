/** Bazaar counts in the minor units of ISO 4217. Stripe mostly does too: https://docs.stripe.com/currencies. */

const zeroDecimalCurrencies = "BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX VND VUV XAF XOF XPF".split(" ");
const threeDecimalCurrencies = "BHD IQD JOD KWD LYD OMR TND".split(" ");

/**
 * Currencies whose unit at Stripe differs from ISO 4217: Stripe counts ISK and UGX in hundredths, and MGA in whole
 * units. It would charge 14,900 ISK as 149.
 */
const mismatchedUnitCurrencies = ["ISK", "UGX", "MGA"];

/** Returns Stripe's code for a currency. Throws if Stripe may count that currency in a different unit than Bazaar. */
export function stripeCurrency(currency: string): string {
  if (mismatchedUnitCurrencies.includes(currency) || threeDecimalCurrencies.includes(currency))
    throw new Error(
      `This shop cannot charge in ${currency}, because Stripe and Bazaar may use different numbers of decimal places for it. ` +
        "Use another currency, or convert every amount to and from Stripe.",
    );
  return currency.toLowerCase();
}

/** Formats an amount of a currency that `stripeCurrency` accepts. */
export function formatMoney(minor: number, currency: string): string {
  const amount = zeroDecimalCurrencies.includes(currency.toUpperCase()) ? minor : minor / 100;
  return new Intl.NumberFormat("en", {
    style: "currency",
    currency,
    trailingZeroDisplay: "stripIfInteger",
  }).format(amount);
}
