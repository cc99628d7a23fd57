/**
 * Reading and writing of binary data, for log entries, network frames and stored rows. Fixed-size integers are
 * little-endian. Integers that are usually small are LEB128 varints of up to 53 bits. Strings are UTF-8 with a length
 * prefix in bytes.
 *
 * This file must not import Node modules, because the pure layers use it.
 */

import { type Hash128, hash128 } from "./hash128.ts";

/** Strings up to this length are decoded by hand. For longer ones, `TextDecoder` is faster. */
const shortTextBytesMax = 48;
/**
 * Scratch arrays for `decodeShortAscii`, one per string length. V8 is fast at spreading a whole array of small integers
 * into arguments.
 */
const charCodeBuffersByLength = Array.from({ length: shortTextBytesMax + 1 }, (_, length) =>
  Array.from({ length }, () => 0),
);

/**
 * Decodes up to `shortTextBytesMax` bytes as ASCII, or returns `undefined` if they are not ASCII. The string is created in
 * one call, because in V8 a string built character by character takes ten times the memory until it is first searched.
 */
function decodeShortAscii(bytes: Uint8Array, start: number, length: number): string | undefined {
  const codes = charCodeBuffersByLength[length] as number[];
  for (let i = 0; i < length; i++) {
    const byte = bytes[start + i] as number;
    if (byte >= 0x80) return undefined;
    codes[i] = byte;
  }
  return String.fromCharCode(...codes);
}

/**
 * Thrown when bytes do not match the expected format. Code that reads from a peer or a disk catches it and reports a
 * more specific error.
 */
export class DecodeError extends Error {
  override readonly name = "DecodeError";
}

/** Up to this length, copying byte by byte is faster than creating a view. */
const bytewiseCopyBytesMax = 64;

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/**
 * Writes binary values into a buffer that grows as needed. `finish` returns the contents without copying them and
 * starts a new buffer, so a writer can be reused indefinitely.
 */
export class ByteWriter {
  #bytes: Uint8Array;
  #view: DataView;
  #initialBytes: number;
  #length = 0;

  constructor(initialBytes = 1_024) {
    this.#initialBytes = initialBytes;
    this.#bytes = new Uint8Array(initialBytes);
    this.#view = new DataView(this.#bytes.buffer);
  }

  get length(): number {
    return this.#length;
  }

  #reserve(bytes: number): void {
    if (this.#length + bytes > this.#bytes.length) this.#grow(this.#length + bytes);
  }

  #grow(needed: number): void {
    const grown = new Uint8Array(Math.max(needed, this.#bytes.length * 2));
    grown.set(this.#bytes.subarray(0, this.#length));
    this.#bytes = grown;
    this.#view = new DataView(grown.buffer);
  }

  u8(value: number): void {
    this.#reserve(1);
    this.#bytes[this.#length++] = value;
  }

  u32(value: number): void {
    this.#reserve(4);
    this.#view.setUint32(this.#length, value, true);
    this.#length += 4;
  }

  /** Appends a non-negative safe integer as 1 to 8 bytes. */
  varint(value: number): void {
    // Fast path for one-byte values, the common case. It keeps this method small enough for V8 to inline.
    if (value < 0x80 && this.#length < this.#bytes.length) this.#bytes[this.#length++] = value;
    else this.#writeLongVarint(value);
  }

  #writeLongVarint(value: number): void {
    this.#reserve(8);
    const bytes = this.#bytes;
    let at = this.#length;
    let rest: number;
    if (value >= 0x1000_0000) {
      // Above 31 bits JavaScript calculates with doubles, for which the modulo operation is slow. So split the value
      // into two small integers with one division.
      const high = Math.floor(value / 0x1000_0000);
      const low = (value - high * 0x1000_0000) | 0;
      bytes[at++] = low | 0x80;
      bytes[at++] = (low >>> 7) | 0x80;
      bytes[at++] = (low >>> 14) | 0x80;
      bytes[at++] = (low >>> 21) | 0x80;
      rest = high | 0;
    } else {
      rest = value | 0;
    }
    while (rest >= 0x80) {
      bytes[at++] = rest | 0x80;
      rest >>>= 7;
    }
    bytes[at] = rest;
    this.#length = at + 1;
  }

  /** Appends bytes without a length prefix: the reader must know their length. */
  raw(bytes: Uint8Array): void {
    this.#reserve(bytes.length);
    this.#bytes.set(bytes, this.#length);
    this.#length += bytes.length;
  }

  /** Appends the bytes of another writer from the offset `from` up to `to`, without a length prefix. */
  appendRange(other: ByteWriter, from: number, to: number): void {
    const source = other.#bytes;
    if (to - from > bytewiseCopyBytesMax) return this.raw(source.subarray(from, to));
    this.#reserve(to - from);
    const bytes = this.#bytes;
    let at = this.#length;
    for (let i = from; i < to; i++) bytes[at++] = source[i] as number;
    this.#length = at;
  }

  bytes(bytes: Uint8Array): void {
    this.varint(bytes.length);
    this.raw(bytes);
  }

  string(text: string): void {
    // Fast path for short ASCII strings, such as most names: their length in bytes is known in advance, and no encoder
    // is needed.
    if (text.length < 0x80) {
      this.#reserve(1 + text.length);
      const bytes = this.#bytes;
      const start = this.#length + 1;
      let i = 0;
      for (; i < text.length; i++) {
        const code = text.charCodeAt(i);
        if (code >= 0x80) break;
        bytes[start + i] = code;
      }
      if (i === text.length) {
        bytes[start - 1] = i;
        this.#length = start + i;
        return;
      }
    }
    this.bytes(encoder.encode(text));
  }

  /** Overwrite 4 bytes written earlier, for a length that is known only afterwards. */
  patchU32(offset: number, value: number): void {
    this.#view.setUint32(offset, value, true);
  }

  /** Returns the written bytes, which the caller may keep. The writer continues with a new, empty buffer. */
  finish(): Uint8Array {
    const written = this.#bytes.subarray(0, this.#length);
    this.#bytes = new Uint8Array(this.#initialBytes);
    this.#view = new DataView(this.#bytes.buffer);
    this.#length = 0;
    return written;
  }

  /** A view of the written bytes, valid until the next write. For hashing or copying without an allocation. */
  peek(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }

  /** Reads the written bytes from `offset` on. Cheaper than reading `peek()`, which allocates a view. */
  readerAt(offset: number): ByteReader {
    return new ByteReader(this.#bytes, offset, this.#length);
  }

  /** A copy of the written bytes, of exactly their size. */
  copy(): Uint8Array {
    return this.#bytes.slice(0, this.#length);
  }

  /** The hash of the written bytes. Cheaper than hashing `peek()`, which allocates a view. */
  hash(): Hash128 {
    return hash128(this.#bytes, 0, this.#length);
  }

  /** Discard the written bytes and reuse the buffer. */
  reset(): void {
    this.#length = 0;
  }
}

/**
 * Reads the output of a `ByteWriter`. Every read checks its input and throws `DecodeError` if it is malformed or too
 * short.
 */
export class ByteReader {
  readonly #bytes: Uint8Array;
  #offset: number;
  readonly #end: number;
  /** If set, the codecs of personal data return placeholders. */
  masksPersonalData = false;

  constructor(bytes: Uint8Array, offset = 0, end = bytes.length) {
    this.#bytes = bytes;
    this.#offset = offset;
    this.#end = end;
  }

  get offset(): number {
    return this.#offset;
  }

  get remaining(): number {
    return this.#end - this.#offset;
  }

  #requireBytes(bytes: number): void {
    if (this.#offset + bytes > this.#end) {
      throw new DecodeError(
        `expected ${bytes} bytes at offset ${this.#offset}, but only ${this.remaining} are left`,
      );
    }
  }

  /** Skips the next `count` bytes if they all equal `value`. Returns whether it skipped them. */
  skipIf(value: number, count = 1): boolean {
    const end = this.#offset + count;
    if (end > this.#end) return false;
    for (let i = this.#offset; i < end; i++) if (this.#bytes[i] !== value) return false;
    this.#offset = end;
    return true;
  }

  u8(): number {
    this.#requireBytes(1);
    return this.#bytes[this.#offset++] as number;
  }

  u32(): number {
    this.#requireBytes(4);
    const at = this.#offset;
    this.#offset += 4;
    const b = this.#bytes;
    return (
      ((b[at] as number) |
        ((b[at + 1] as number) << 8) |
        ((b[at + 2] as number) << 16) |
        ((b[at + 3] as number) << 24)) >>>
      0
    );
  }

  varint(): number {
    // Fast path for values of up to 28 bits: V8 treats them as small integers, which need no heap allocation.
    const bytes = this.#bytes;
    for (let at = this.#offset, shift = 0, value = 0; at < this.#end && shift < 28; shift += 7) {
      const byte = bytes[at++] as number;
      value |= (byte & 0x7f) << shift;
      if (byte >= 0x80) continue;
      this.#offset = at;
      return value;
    }
    return this.#readLongVarint();
  }

  #readLongVarint(): number {
    let value = 0;
    let scale = 1;
    for (let i = 0; i < 8; i++) {
      const byte = this.u8();
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) {
        if (!Number.isSafeInteger(value)) throw new DecodeError("a varint exceeds the maximum of 2^53 − 1");
        return value;
      }
      scale *= 0x80;
    }
    throw new DecodeError("a varint is longer than 8 bytes");
  }

  skip(length: number): void {
    this.#requireBytes(length);
    this.#offset += length;
  }

  /** A view of the next `length` bytes, not a copy. */
  raw(length: number): Uint8Array {
    this.#requireBytes(length);
    const start = this.#offset;
    this.#offset += length;
    return this.#bytes.subarray(start, start + length);
  }

  bytes(): Uint8Array {
    return this.raw(this.varint());
  }

  string(): string {
    const length = this.varint();
    this.#requireBytes(length);
    const start = this.#offset;
    this.#offset += length;
    if (length <= shortTextBytesMax) {
      const text = decodeShortAscii(this.#bytes, start, length);
      if (text !== undefined) return text;
    }
    try {
      return decoder.decode(this.#bytes.subarray(start, start + length));
    } catch {
      throw new DecodeError(`invalid UTF-8 in the string at offset ${start}`);
    }
  }

  /** Throws unless all bytes were read. */
  end(): void {
    if (this.#offset !== this.#end)
      throw new DecodeError(`expected the end of the data, but ${this.remaining} bytes remain`);
  }
}
