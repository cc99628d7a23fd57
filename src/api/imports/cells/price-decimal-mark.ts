/** Resolves a price with one mark before three digits, such as `¥1,980`, if its currency leaves only one reading. */
import { type DecimalMark, stripNumberFormatting } from "./numbers.ts";

/**
 * The returned function gives the decimal mark if the currency has no decimals, or if the price is exactly in the
 * currency's standard format, as `Rp 12.000` is. `$1,250` is neither, so it gives `undefined`.
 */
export function priceDecimalMark(
  currency: string,
  decimals: number,
): (cell: string) => DecimalMark | undefined {
  if (!/^[A-Z]{3}$/.test(currency)) return () => undefined;
  // In ISO 4217, a code begins with that of its country. The fallback keeps the machine's own language from deciding.
  const { language, region } = new Intl.Locale(`und-${currency.slice(0, 2)}`).maximize();
  const locales = [`${language}-${region}`, "en"];
  const formats = (["symbol", "narrowSymbol", "code"] as const).map(
    (currencyDisplay) => new Intl.NumberFormat(locales, { style: "currency", currency, currencyDisplay }),
  );
  return (cell) => {
    const { number, currency: sign } = stripNumberFormatting(cell);
    const [mark, other]: [DecimalMark, DecimalMark] = number.includes(",") ? [",", "."] : [".", ","];
    // A database may write 980 yen as `980.000`, but then without a sign.
    if (decimals === 0) return sign === undefined && number.endsWith("000") ? undefined : other;
    const isStandard = (amount: string): boolean =>
      formats.some(({ format }) => format(Number(amount)).replace(/\s/g, "") === cell.replace(/\s/g, ""));
    if (isStandard(number.replace(mark, ""))) return other;
    return isStandard(number.replace(mark, ".")) ? mark : undefined;
  };
}
