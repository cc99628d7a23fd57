/** The law: a price that `Intl.NumberFormat` writes in its currency's own country is read as that amount. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { byDepth } from "../../lib/depth.test-support.ts";
import { currencyDecimals, isCurrency } from "../../market/definition/currency.ts";
import { summarizeFile } from "../interpret/read-file.test-support.ts";
import { localCurrencySigns } from "./currency-signs.ts";
import { readNumber } from "./numbers.ts";

/** Any other currency has one country, whose code begins its own. */
const countriesByCurrency: Readonly<Record<string, string>> = {
  EUR: "AD AT BE BG CY DE EE ES FI FR GR HR IE IT LT LU LV MC ME MT NL PT SI SK SM",
  ...{ USD: "US EC PR SV TL", CHF: "CH LI", DKK: "DK FO GL", ILS: "IL PS", XPF: "NC PF WF", XCG: "CW SX" },
  ...{ XAF: "CF CG CM GA GQ TD", XOF: "BF BJ CI GW ML NE SN TG", XCD: "AG DM GD KN LC VC" },
};
const letters = [..."abcdefghijklmnopqrstuvwxyz"];
const languages = Intl.NumberFormat.supportedLocalesOf(letters.flatMap((a) => letters.map((b) => a + b)));
const homes = Map.groupBy(languages, (language) => new Intl.Locale(language).maximize().region);
const widespread = "ar de en es fr it ms nl pt ru sw ta".split(" ");

/** The country's main locale, then its others. */
function localesOf(country: string): readonly string[] {
  const all = [...(homes.get(country) ?? []), ...widespread];
  const others = byDepth([], all, all)
    .map((language) => `${language}-${country}`)
    .filter((locale) => new Intl.NumberFormat(locale).resolvedOptions().locale === locale);
  return [`${new Intl.Locale(`und-${country}`).maximize().language}-${country}`, ...new Set(others)];
}

async function readPrices(currency: string, ...cells: readonly string[]): Promise<string> {
  const file = `name\tprice\n${cells.map((cell, i) => `P${i}\t${cell}`).join("\n")}`;
  const { rows } = await summarizeFile(file, { currency, decimals: currencyDecimals(currency) });
  return rows.map((row) => row.replace(/^P\d+ /, "")).join();
}

test("prices are read as each currency's own countries write them", async (t) => {
  const wrong: string[] = [];
  const seen = new Set<string>();
  for (const currency of Intl.supportedValuesOf("currency").filter(isCurrency))
    for (const country of (countriesByCurrency[currency] ?? currency.slice(0, 2)).split(" "))
      for (const locale of localesOf(country))
        for (const currencyDisplay of ["symbol", "narrowSymbol", "code"] as const) {
          const format = new Intl.NumberFormat([locale, "en"], {
            style: "currency",
            currency,
            currencyDisplay,
          });
          const { maximumFractionDigits: places = 0 } = format.resolvedOptions();
          const style = `${currency} ${format.format(1_234_567)}`;
          if (seen.has(style)) continue;
          seen.add(style);
          for (const amounts of [[980, 1_000, 1_980, 12_500, 1_234_567_890], [12_000]]) {
            const cells = amounts.map((amount) => format.format(amount / 10 ** places));
            const read = await readPrices(currency, ...cells);
            const expected = amounts.map((amount) => amount * 10 ** (currencyDecimals(currency) - places));
            // In a currency with three decimals, a lone `12.000` or `12,000` has two readings.
            const mustAsk =
              amounts.length === 1 &&
              currencyDecimals(currency) === 3 &&
              /\p{Nd}[.,]\p{Nd}/u.test(cells.join());
            if (mustAsk ? !read.endsWith("--decimal point.") : read !== expected.join())
              wrong.push(`${locale} ${style}: ${read.slice(0, 80)}`);
          }
        }
  assert.deepEqual(wrong, []);
  assert.ok(seen.size > 300);
  t.diagnostic(`${seen.size} formats`);
});

test("a typed price with one reading is accepted", async () => {
  for (const [currency, cell, minor] of [
    ["JPY", "¥1,980", 1_980],
    ["JPY", "980円", 980],
    ["JPY", "１，０００円", 1_000],
    ["JPY", "1,980", 1_980],
    ["BRL", "R$ 12,50", 1_250],
    ["IDR", "Rp12.000", 1_200_000],
    ["USD", "US$5", 500],
    ["KRW", "12,000원", 12_000],
    ["CNY", "98元", 9_800],
    ["INR", "Rs. 499", 49_900],
    ["VND", "50.000đ", 50_000],
    ["CHF", "Fr. 12.–", 1_200],
    ["EUR", "12,- €", 1_200],
    ["EUR", "12€50", 1_250],
    ["EUR", "35 Eur", 3_500],
    ["USD", "usd 35", 3_500],
    ["USD", "$.99", 99],
  ] as const)
    assert.equal(await readPrices(currency, cell), `${minor}`, cell);
});

test("a price with two readings, or in another currency, is refused", async () => {
  for (const [currency, ...cells] of [
    ["USD", "$1.250"],
    ["USD", "$1,250"],
    ["MXN", "$1,250"],
    ["ARS", "$1.250"],
    ["BRL", "R$ 1.290"],
    ["TND", "1,250 TND"],
    ["VND", "980.000"],
    ["USD", "1,250 $"],
    ["EUR", "€1,250"],
    ["KWD", "KWD 1,250"],
    ["JPY", "¥1,980", "¥1.000"],
  ] as const)
    assert.match(await readPrices(currency, ...cells), /a comma or a point/, cells.join());
  for (const cell of ["R$ 12,50", "980円", "5 K", "12€50", "5 kg", "$5 €"])
    assert.match(await readPrices("USD", cell), /is not (in USD|a number)/, cell);
});

test("a point after any sign is a decimal point, unless it ends a known abbreviation", () => {
  const abbreviations = "Rs Fr FR SFr kr Ft Rp Ksh TSh USh Bs Gs B/ S/ Afl Cg Nu руб грн रू රු".split(" ");
  const signs = [...localCurrencySigns].map(([sign, [currency = ""]]) => ({ sign, currency }));
  for (const currency of Intl.supportedValuesOf("currency").filter(isCurrency))
    for (const currencyDisplay of ["narrowSymbol", "code"] as const) {
      const format = new Intl.NumberFormat("en", { style: "currency", currency, currencyDisplay });
      signs.push({ sign: format.format(1).replace(/[\s\d.]+$/, ""), currency });
    }
  let accepted = 0;
  for (const { sign, currency } of signs) {
    const read = (rest: string) => readNumber(sign + rest, { mark: ".", decimals: 2, currency });
    if (read("1") !== 100) continue;
    accepted++;
    const attached = abbreviations.includes(sign) || sign.includes(".") ? 9_900 : 99;
    assert.deepEqual([".99", " .99", ". 99", ".12.50"].map(read), [attached, 99, 9_900, 1_250], sign);
  }
  assert.ok(accepted > 380, `${accepted}`);
});

test("a letter that may be a currency or a multiplier is refused after a number", async () => {
  for (const [currency, cell] of [
    ["MMK", "5K"],
    ["ZMW", "5K"],
    ["LSL", "1.5M"],
    ["LSL", "1.5 M"],
  ] as const)
    assert.match(await readPrices(currency, cell), /may multiply it/, cell);
  assert.equal(await readPrices("LSL", "M1.5"), "150");
});
