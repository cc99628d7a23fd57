/** Resolves a price such as `¥1,980` by the way in which its currency's own country writes money. */
import { type DecimalMark, stripNumberFormatting } from "./numbers.ts";

/**
 * Returns a function for prices with one mark before three digits. It returns the decimal mark if the country writes
 * prices like that, and otherwise `undefined`: `$1,250` is 1250 dollars, but `$1.250` stays ambiguous.
 */
export function homeDecimalMark(
  currency: string,
  decimals: number,
): (cell: string) => DecimalMark | undefined {
  // In ISO 4217, a code begins with that of its country, unless several countries share the currency.
  if (!/^(?!EU|X)[A-Z]{3}$/.test(currency)) return () => undefined;
  const { language, region } = new Intl.Locale(`und-${currency.slice(0, 2)}`).maximize();
  const locale = `${language}-${region}-u-nu-latn`;
  // The fallback keeps the machine's own language from deciding.
  const parts = new Intl.NumberFormat([locale, "en"], { style: "currency", currency }).formatToParts(1e6);
  const part = (name: string): string | undefined => parts.find(({ type }) => type === name)?.value;
  const places = part("fraction")?.length ?? 0;
  return (cell) => {
    const { number, currency: sign } = stripNumberFormatting(cell);
    const mark = number.includes(",") ? "," : ".";
    if (sign === undefined && decimals > 0) return undefined;
    if (places === 3) return mark === part("decimal") ? mark : undefined;
    // `1,250 $` may come from a country with decimal commas.
    const isForeign = places > 0 && /^\d/.test(cell) !== (parts[0]?.type === "integer");
    if (isForeign || mark !== part("group")) return undefined;
    return mark === "," ? "." : ",";
  };
}
