/**
 * Lists how currencies are abbreviated in their own countries, so that an import can read a price such as `Ksh 250`.
 * Each entry is a currency code followed by its signs, in Unicode's normal form NFKC, without spaces or a final point.
 */

/** From Unicode's CLDR, as `Intl.NumberFormat` writes them. */
const standardSigns = `AED د.إ, AFN ؋, ALL Lekë, AOA Kz, AWG Afl, BAM KM, BDT ৳, BHD د.ب, BIF FBu, BOB Bs,
BTN Nu, BWP P, BYN р Br, CDF FC, CVE $, DJF Fdj, DOP RD$, DZD د.ج DA, EGP ج.م E£, ERN Nfk, ETB ብር Br,
GHS GH₵, GMD D, GNF FG, GTQ Q, HNL L, HTG G, IQD د.ع, IRR ریال, JOD د.أ, KES Ksh, KGS сом ⃀, KHR ៛,
KMF CF FC, KWD د.ك, LBP ل.ل L£, LKR රු Rs, LSL M, LYD د.ل, MAD د.م, MDL L, MGA Ar, MKD ден, MMK K, MOP MOP$,
MRU أ.م UM, MUR Rs, MVR Rf, MWK MK, MZN MTn, NIO C$, NPR नेरू रू, OMR ر.ع, PAB B/, PEN S/, PGK K, PKR Rs,
PYG Gs, QAR ر.ق, RON lei, RWF RF FR, SAR ر.س, SCR SR, SDG ج.س, SLE Le, SOS S, STN Db, SYP ل.س LS, SZL E,
TJS сом, TND د.ت DT, TOP T$, TZS TSh, UGX USh, UZS soʻm, VES Bs.S, VUV VT, WST WS$, XAF FCFA, XCD EC$,
XCG Cg, XOF FCFA, XPF FCFP, YER ر.ي, ZMW ZK K`;
/** Further signs that people type. */
const informalSigns = "CHF Fr SFr, CNY 元 RMB, INR Rs, RUB руб р, THB บาท, TRY TL, TWD 元, UAH грн, VND đ";

/** Maps each sign to the codes of the currencies that it can stand for. */
export const localCurrencySigns = new Map<string, readonly string[]>();
for (const [code = "", ...signs] of `${standardSigns}, ${informalSigns}`
  .split(/,\s/)
  .map((entry) => entry.split(/\s/)))
  for (const sign of signs) localCurrencySigns.set(sign, [...(localCurrencySigns.get(sign) ?? []), code]);

/**
 * Matches a sign, given without its final point, that people write with one. So `Rs.99` is 99 rupees, and not 0.99. It
 * also covers signs that numbers.ts lists, such as `kr`. `.+\..` is any sign with an inner point, such as `Bs.S`.
 */
export const dottedAbbreviation = /^(?:Rs|S?Fr|kr|Ft|Rp|[KTU]sh|[BG]s|[BS]\/|Afl|Cg|Nu|руб|грн|रू|රු|.+\..)$/i;
