/** Knows the signs, codes and words by which prices name their currency, such as `€`, `Ksh` or `US$`. */

import { isCurrency } from "../../market/definition/currency.ts";

/** Each entry is a currency's code and its signs, in Unicode's form NFKC, without spaces or a final point. */
function codesBySign(entries: string): ReadonlyMap<string, readonly string[]> {
  const codes = new Map<string, readonly string[]>();
  for (const [code = "", ...signs] of entries.split(/,\s/).map((entry) => entry.split(/\s/)))
    for (const sign of signs) codes.set(sign, [...(codes.get(sign) ?? []), code]);
  return codes;
}

const dollarsAndPesos = `USD AUD BBD BMD BND BSD BZD CAD FJD GYD HKD JMD KYD LRD NAD NZD SBD SGD SRD TTD TWD
XCD XCG USN ARS CLP COP CUP DOP MXN UYU`;
/** These mean money wherever they stand, and in any letter case. */
const signs =
  codesBySign(`${dollarsAndPesos.replace(/\s/g, " $, ")} $, EUR euro €, GBP £, EGP £, FKP £, GIP £,
SHP £, SSP £, SYP £, LBP £, JPY ¥, CNY ¥, INR ₹, RUB ₽, TRY ₺, KRW ₩, KPW ₩, UAH ₴, ILS ₪, VND ₫, THB ฿, PHP ₱, NGN ₦,
CRC ₡, PYG ₲, KZT ₸, GEL ₾, GHS ₵, MNT ₮, AZN ₼, LAK ₭, AMD ֏, PLN zł, CZK kč, HUF ft, SEK kr, NOK kr, DKK kr, ISK kr`);
/** The formats of a workbook's cells have these too. */
const formatSigns =
  codesBySign(`USD US$, BRL R$, AUD A$, CAD CA$, HKD HK$, TWD NT$, NZD NZ$, MXN MX$, JPY 円 JP¥,
CNY CN¥, KRW 원, ZAR R, IDR Rp, MYR RM`);
/** As each country writes its own currency. Many of these, such as `L` and `K`, usually mean something else. */
export const localCurrencySigns =
  codesBySign(`AED د.إ, AFN ؋, ALL Lekë, AOA Kz, AWG Afl, BAM KM, BDT ৳, BHD د.ب, BIF FBu, BOB Bs,
BTN Nu, BWP P, BYN р Br, CDF FC, CVE $, DJF Fdj, DOP RD$, DZD د.ج DA, EGP ج.م E£, ERN Nfk, ETB ብር Br,
GHS GH₵, GMD D, GNF FG, GTQ Q, HNL L, HTG G, IQD د.ع, IRR ریال, JOD د.أ, KES Ksh, KGS сом ⃀, KHR ៛,
KMF CF FC, KWD د.ك, LBP ل.ل L£, LKR රු Rs, LSL M, LYD د.ل, MAD د.م, MDL L, MGA Ar, MKD ден, MMK K, MOP MOP$,
MRU أ.م UM, MUR Rs, MVR Rf, MWK MK, MZN MTn, NIO C$, NPR नेरू रू, OMR ر.ع, PAB B/, PEN S/, PGK K, PKR Rs,
PYG Gs, QAR ر.ق, RON lei, RWF RF FR, SAR ر.س, SCR SR, SDG ج.س, SLE Le, SOS S, STN Db, SYP ل.س LS, SZL E,
TJS сом, TND د.ت DT, TOP T$, TZS TSh, UGX USh, UZS soʻm, VES Bs.S, VUV VT, WST WS$, XAF FCFA, XCD EC$,
XCG Cg, XOF FCFA, XPF FCFP, YER ر.ي, ZMW ZK K, CHF Fr SFr, CNY 元 RMB, INR Rs, RUB руб р,
THB บาท, TRY TL, TWD 元, UAH грн, VND đ`);

/** The signs that people write with a final point. So `Rs.99` is 99 rupees, and not 0.99. */
export const dottedAbbreviation = /^(?:Rs|S?Fr|kr|Ft|Rp|[KTU]sh|[BG]s|[BS]\/|Afl|Cg|Nu|руб|грн|रू|රු|.+\..)$/i;

/** The codes of the currencies that a sign, code or word may stand for. It omits the local signs. */
export function currenciesForSymbol(symbol: string): readonly string[] {
  const code = symbol.toUpperCase();
  if (/^[A-Z]{3}$/.test(code) && isCurrency(code) && (code === symbol || !ordinaryWordPattern.test(code)))
    return [code];
  return formatSigns.get(symbol) ?? signs.get(symbol.toLowerCase()) ?? [];
}

/** Currency codes that are also words, as in "price per cup". They mean a currency only if written in capitals. */
export const ordinaryWordPattern = /^(?:ALL|CUP|GEL|KGS|MOP|PEN|STD|TOP)$/;

export const isCurrencySymbol = (text: string): boolean =>
  /^\p{Sc}$/u.test(text) || localCurrencySigns.has(text) || currenciesForSymbol(text).length > 0;

export const mayMeanCurrency = (symbol: string, currency: string): boolean =>
  [symbol, ...currenciesForSymbol(symbol), ...(localCurrencySigns.get(symbol) ?? [])].includes(currency);
