/**
 * Finds invisible characters. Two names that differ only in such characters look the same, so new names may contain
 * them only where they are needed:
 * - joiners, in scripts whose letters join (the rules for domain names, RFC 5892, appendix A);
 * - variation selectors, after letters that have variants;
 * - joiners and variation selectors in emoji.
 *
 * Only new texts are checked. Texts in the log are not, because the Unicode tables differ between versions of Node.
 */

const invisiblePattern = /[\p{Default_Ignorable_Code_Point}\u2800\uFFF9-\uFFFB]/u;

/**
 * Viramas: the signs that suppress a vowel in Indic scripts. A joiner after one selects a ligature or separate letters.
 */
const viramas =
  "\\u094D\\u09CD\\u0A4D\\u0ACD\\u0B4D\\u0BCD\\u0C4D\\u0CCD\\u0D3B\\u0D3C\\u0D4D\\u0DCA\\u1039\\u17D2\\u1B44\\u1BAA\\uA953\\uA9C0";
const cursiveScripts =
  "[\\p{L}&&[\\p{sc=Arab}\\p{sc=Syrc}\\p{sc=Nkoo}\\p{sc=Mand}\\p{sc=Mong}\\p{sc=Adlm}\\p{sc=Rohg}]]";
/** Arabic and Syriac letters that never join the next letter. */
const nonJoiningLetters =
  "\\u0621-\\u0625\\u0627\\u0629\\u062F-\\u0632\\u0648\\u0671-\\u0677\\u0688-\\u0699\\u06C0\\u06C3-\\u06CB\\u06CD\\u06CF" +
  "\\u06D2\\u06D3\\u06D5\\u06EE\\u06EF\\u0710\\u0715-\\u0719\\u071E\\u0728\\u072A\\u072C\\u072F\\u074D\\u0759-\\u075B" +
  "\\u076B\\u076C\\u0771\\u0773\\u0774\\u0778\\u0779\\u0870-\\u0882\\u088E\\u08AA-\\u08AE\\u08B1\\u08B2\\u08B9\\uFB50-\\uFEFC";
const joiningLetter = `[${cursiveScripts}--[${nonJoiningLetters}]]`;
const emojiPattern =
  "[\\p{Emoji}--[0-9#*]]\\p{Emoji_Modifier}?[\\uFE0E\\uFE0F]?(?:[\\u{E0020}-\\u{E007E}]+\\u{E007F})?";

const requiredInvisiblePattern = new RegExp(
  [
    `(?<=[${viramas}])[\\u200C\\u200D]`,
    // Bengali needs a zero-width joiner in one letter combination (ra before ya-phalaa). Khmer needs a zero-width
    // non-joiner before two of its signs (the register shifters).
    "(?<=\\u09B0)\\u200D(?=\\u09CD)|(?<=[\\u1780-\\u17A2])\\u200C(?=[\\u17C9\\u17CA])",
    // In scripts whose letters join, such as Arabic, allow two uses. A non-joiner may separate two letters that would
    // otherwise join. A joiner may give a single letter its joined shape.
    `(?<=${joiningLetter}\\p{Mn}*)\\u200C(?=\\p{Mn}*${cursiveScripts})`,
    `(?<=${joiningLetter}\\p{Mn}*)\\u200D(?!\\p{Mn}*${cursiveScripts})|(?<!${joiningLetter}\\p{Mn}*)\\u200D(?=${cursiveScripts})`,
    "(?<=\\p{Ideographic})[\\uFE00-\\uFE02\\u{E0100}-\\u{E01EF}]|(?<=[\\p{sc=Mymr}\\p{sc=Phag}])\\uFE00",
    "(?<=\\p{sc=Mong})(?:[\\u180B-\\u180D\\u180F]|\\u180E(?=\\p{sc=Mong}))",
    `${emojiPattern}(?:\\u200D${emojiPattern})*|[0-9#*]\\uFE0F\\u20E3`,
  ].join("|"),
  "gv",
);

/**
 * The Unicode names of the invisible characters that people are most likely to paste. Others are reported by code point
 * only.
 */
const characterNames: Readonly<Record<string, string>> = {
  "00AD": "SOFT HYPHEN",
  "034F": "COMBINING GRAPHEME JOINER",
  "061C": "ARABIC LETTER MARK",
  "115F": "HANGUL CHOSEONG FILLER",
  "1160": "HANGUL JUNGSEONG FILLER",
  "180E": "MONGOLIAN VOWEL SEPARATOR",
  "200B": "ZERO WIDTH SPACE",
  "200C": "ZERO WIDTH NON-JOINER",
  "200D": "ZERO WIDTH JOINER",
  "200E": "LEFT-TO-RIGHT MARK",
  "200F": "RIGHT-TO-LEFT MARK",
  "202A": "LEFT-TO-RIGHT EMBEDDING",
  "202B": "RIGHT-TO-LEFT EMBEDDING",
  "202C": "POP DIRECTIONAL FORMATTING",
  "202D": "LEFT-TO-RIGHT OVERRIDE",
  "202E": "RIGHT-TO-LEFT OVERRIDE",
  "2060": "WORD JOINER",
  "2061": "FUNCTION APPLICATION",
  "2062": "INVISIBLE TIMES",
  "2063": "INVISIBLE SEPARATOR",
  "2064": "INVISIBLE PLUS",
  "2066": "LEFT-TO-RIGHT ISOLATE",
  "2067": "RIGHT-TO-LEFT ISOLATE",
  "2068": "FIRST STRONG ISOLATE",
  "2069": "POP DIRECTIONAL ISOLATE",
  "2800": "BRAILLE PATTERN BLANK",
  "3164": "HANGUL FILLER",
  FEFF: "ZERO WIDTH NO-BREAK SPACE",
  FFA0: "HALFWIDTH HANGUL FILLER",
};

function unicodeNameOf(code: number): string | undefined {
  if (code >= 0xfe00 && code <= 0xfe0f) return `VARIATION SELECTOR-${code - 0xfe00 + 1}`;
  if (code >= 0xe0100 && code <= 0xe01ef) return `VARIATION SELECTOR-${code - 0xe0100 + 17}`;
  return characterNames[code.toString(16).toUpperCase().padStart(4, "0")];
}

/**
 * Describes the first invisible character that the text does not need, such as `U+200B ZERO WIDTH SPACE`. Returns
 * undefined if there is none.
 */
export function findInvisibleCharacter(text: string): string | undefined {
  if (!invisiblePattern.test(text)) return undefined;
  const code = invisiblePattern.exec(text.replace(requiredInvisiblePattern, ""))?.[0].codePointAt(0);
  if (code === undefined) return undefined;
  const name = unicodeNameOf(code);
  return `U+${code.toString(16).toUpperCase().padStart(4, "0")}${name === undefined ? "" : ` ${name}`}`;
}
