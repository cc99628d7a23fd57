/**
 * A search index over up to 32 consecutive items: their texts, joined, and a *signature*, which is a Bloom filter
 * of all sequences of one to three characters in them. A few bits of the signature rule out nearly all blocks that
 * lack a text. So a search of 100,000 names takes a tenth of a millisecond, or a few milliseconds if most blocks
 * have all of the sequences but not the text. An inverted index would be no faster for rare texts. It would take
 * several times the memory, and each change would update many lists.
 *
 * Memory: one byte per character of names, titles, skus and topics (two in a block with characters beyond ASCII), and
 * half a byte to one byte for its signature. With ordinary texts that is 12 MB for 100,000 items.
 */
import { normalizeForSearch, searchPattern, withoutEdgeMarks } from "../values/search-text.ts";

/** The number of items in a block. It equals the number of bits in the result of `matchingItemsMask`. */
export const itemsPerBlock = 32;

/** The fields of an item that a search looks at. */
export interface SearchedTexts {
  readonly name: string;
  readonly title: string | undefined;
  readonly topic: string | undefined;
  readonly sku: string | undefined;
}

/**
 * The search index of up to 32 items. It is immutable: when one of these texts changes, the block is rebuilt.
 */
export interface TextBlock {
  /** The names and titles of all items, normalised by `normalizeForSearch` and joined with separators. */
  readonly texts: string;
  readonly topics: string;
  readonly skus: string;
  /** The block's Bloom filter. Its number of bits is a power of two. */
  readonly signature: Uint32Array;
}

/** A search's text and topic, normalised and hashed once for all blocks. */
export interface TextQuery {
  /** The normalised text to search for in the item's name or title, without combining marks at its ends. */
  readonly part: string | undefined;
  /** Set if the text had such marks. An item must then also match this pattern. */
  readonly pattern: RegExp | undefined;
  /** The topic to search for, with a separator at each end so that only a whole topic matches. */
  readonly topic: string | undefined;
  /**
   * The hashes of the search text's short character sequences. A block of items can match only if its Bloom filter
   * contains all these hashes.
   */
  readonly hashes: readonly number[];
}

/** Delimits the items of a block, including at both ends. Item texts contain no control characters. */
const separator = "\0";
/** Separates an item's name from its title. */
const nameTitleSeparator = "\n";
/** The placeholder in the index for an item that has no topic. */
const noTopic = "\n";
const separatorPattern = /[\0\n]/;

const signatureBitsPerCharacter = 4;
const signatureBitsMin = 256;

/**
 * Hashes a character sequence, from its first character and the hash of the rest (0 if there is none). Use the result's
 * upper bits, which are mixed best.
 */
function hashSequence(rest: number, first: number): number {
  return Math.imul((rest ^ (rest >>> 15)) + first + 1, 0x9e37_79b1);
}

function addToSignature(signature: Uint32Array, shift: number, text: string): void {
  const add = (hash: number): void => {
    const bit = hash >>> shift;
    signature[bit >>> 5] = (signature[bit >>> 5] as number) | (1 << (bit & 31));
  };
  let first = 0;
  let second = 0;
  for (let i = 0; i < text.length; i++) {
    const third = text.charCodeAt(i);
    const one = hashSequence(0, third);
    const two = hashSequence(one, second);
    add(one);
    add(two);
    add(hashSequence(two, first));
    first = second;
    second = third;
  }
}

/** Builds the search index for up to `itemsPerBlock` items. */
export function makeTextBlock(items: readonly SearchedTexts[]): TextBlock {
  let texts = separator;
  let topics = separator;
  let skus = separator;
  for (const { name, title, topic, sku = "" } of items) {
    skus += normalizeForSearch(sku) + separator;
    texts += normalizeForSearch(name);
    if (title !== undefined && title !== name) texts += nameTitleSeparator + normalizeForSearch(title);
    texts += separator;
    topics += (topic === undefined ? noTopic : normalizeForSearch(topic)) + separator;
  }
  let bits = signatureBitsMin;
  while (bits < (texts.length + topics.length + skus.length) * signatureBitsPerCharacter) bits *= 2;
  const signature = new Uint32Array(bits / 32);
  const shift = signatureShift(signature);
  for (const text of [texts, topics, skus]) addToSignature(signature, shift, text);
  return { texts, topics, skus, signature };
}

/** Returns the right shift that turns a hash into a bit index of the Bloom filter `signature`. */
function signatureShift(signature: Uint32Array): number {
  return Math.clz32(signature.length * 32 - 1);
}

/** The hashes of all three-character sequences of a text, or of the whole text if it is shorter. */
function trigramHashes(text: string): number[] {
  const hashes: number[] = [];
  const length = Math.min(3, text.length);
  for (let end = length; end <= text.length; end++) {
    let hash = 0;
    for (let i = end - 1; i >= end - length; i--) hash = hashSequence(hash, text.charCodeAt(i));
    hashes.push(hash);
  }
  return hashes;
}

/**
 * Prepares a search for the text `q`, a topic, or both. At least one must be given. Returns `undefined` if no item can
 * match.
 */
export function prepareTextQuery(q: string | undefined, topic: string | undefined): TextQuery | undefined {
  const text = q === undefined ? undefined : normalizeForSearch(q);
  const form = topic === undefined ? undefined : normalizeForSearch(topic);
  // Nothing can match a search text that is empty after normalisation (only white space or invisible characters), or a
  // text or topic that contains one of the index's separator characters.
  if (text === "" || separatorPattern.test(text ?? "") || separatorPattern.test(form ?? "")) return undefined;
  const line = form === undefined ? undefined : separator + form + separator;
  const part = (text && withoutEdgeMarks(text)) || undefined;
  return {
    part,
    pattern: text === undefined || text === part ? undefined : searchPattern(text),
    topic: line,
    hashes: [part, line].flatMap((each) => (each === undefined ? [] : trigramHashes(each))),
  };
}

/** Searches a block, and returns a bit mask in which bit `i` is set if item `i` matches. */
export function matchingItemsMask(
  block: TextBlock,
  { part, pattern, topic, hashes }: TextQuery,
  searchSkus = false,
): number {
  const { signature } = block;
  const shift = signatureShift(signature);
  for (const hash of hashes) {
    const bit = hash >>> shift;
    if (((signature[bit >>> 5] as number) & (1 << (bit & 31))) === 0) return 0;
  }
  const ofTopic = topic === undefined ? -1 : maskOfTextsContaining(block.topics, topic);
  const search = (joined: string): number => {
    let matches = ofTopic;
    if (part !== undefined && matches !== 0) matches &= maskOfTextsContaining(joined, part);
    if (pattern === undefined || matches === 0) return matches;
    const texts = joined.split(separator).slice(1, -1);
    return matches & texts.reduce((mask, text, i) => (pattern.test(text) ? mask | (1 << i) : mask), 0);
  };
  return search(block.texts) | (searchSkus ? search(block.skus) : 0);
}

/**
 * Returns a bit mask in which bit `i` is set if text `i` of `joined` contains `part`. `part` may begin and end with
 * separators.
 */
function maskOfTextsContaining(joined: string, part: string): number {
  let items = 0;
  let item = -1;
  /** The offset in `joined` of the first separator that has not been counted yet. */
  let next = 0;
  for (let at = joined.indexOf(part); at !== -1; at = joined.indexOf(part, next)) {
    for (; next <= at; next = joined.indexOf(separator, next + 1)) item++;
    items |= 1 << item;
  }
  return items;
}
