/**
 * Uses the market's currency to resolve an ambiguous price in an imported file. `1,980` may mean 1980 or 1.980, but
 * `¥1,980` must mean 1980, because yen have no decimals. This helps if no other number shows the file's decimal mark.
 */
import { type DecimalMark, stripNumberFormatting } from "./numbers.ts";

/**
 * Returns a function that guesses the file's decimal mark from one price cell. The cell must have a single comma or
 * point, followed by three digits. `currency` is the market's currency code, and `decimals` is the number of decimal
 * places in the market's prices. The function gives a mark in two cases:
 * - Prices have no decimals. In `¥1,980`, the comma must separate thousands, so the decimal mark is the point.
 * - The cell is written exactly as the currency's country writes an amount. Indonesia writes 12000 as `Rp 12.000`, so
 *   the decimal mark is the comma.
 *
 * Otherwise the function gives `undefined`. For example, `$1,250` is not in the standard format `$1,250.00`.
 */
export function priceDecimalMark(
  currency: string,
  decimals: number,
): (cell: string) => DecimalMark | undefined {
  if (!/^[A-Z]{3}$/.test(currency)) return () => undefined;
  // A currency code begins with its country's code (ISO 4217). `und` means "undetermined language", and `maximize`
  // fills in the country's main language. English is the fallback, so that the machine's language never matters.
  const { language, region } = new Intl.Locale(`und-${currency.slice(0, 2)}`).maximize();
  const locales = [`${language}-${region}`, "en"];
  const formats = (["symbol", "narrowSymbol", "code"] as const).map(
    (currencyDisplay) => new Intl.NumberFormat(locales, { style: "currency", currency, currencyDisplay }),
  );
  return (cell) => {
    // For `Rp 12.000`, `number` is the text `12.000`, and `currencySign` is `Rp`.
    const { number, currency: currencySign } = stripNumberFormatting(cell);
    // If the mark in the cell separates thousands, the other one is the decimal mark.
    const [markInCell, otherMark]: [DecimalMark, DecimalMark] = number.includes(",")
      ? [",", "."]
      : [".", ","];
    if (decimals === 0) {
      // A database may write 980 yen as `980.000`, without a currency sign. A cell of that form stays ambiguous.
      const mayBePaddedWithZeros = currencySign === undefined && number.endsWith("000");
      return mayBePaddedWithZeros ? undefined : otherMark;
    }
    // Try both readings of the cell, such as 12000 and 12.000, and see which one a standard format writes as the cell.
    const formatsAsCell = (amount: string): boolean =>
      formats.some(({ format }) => format(Number(amount)).replace(/\s/g, "") === cell.replace(/\s/g, ""));
    const amountIfThousandsMark = number.replace(markInCell, "");
    if (formatsAsCell(amountIfThousandsMark)) return otherMark;
    const amountIfDecimalMark = number.replace(markInCell, ".");
    return formatsAsCell(amountIfDecimalMark) ? markInCell : undefined;
  };
}
