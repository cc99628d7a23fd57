/**
 * A field's codec declares that the field may hold personal data. The log keeps such data after an erasure, so tools
 * that print the log pass each value through `maskPersonalData`.
 */
import { ByteReader, ByteWriter } from "../../lib/bytes.ts";
import type { Codec } from "../../lib/codec.ts";

export const maskedText = "[personal]";

/** The encoding is that of `codec`. `mask` returns the placeholder for a value. */
export function personal<T>(codec: Codec<T>, mask: (value: T) => T): Codec<T> {
  return {
    ...codec,
    read(reader, flags) {
      const value = codec.read(reader, flags);
      return reader.masksPersonalData ? mask(value) : value;
    },
  };
}

/** Returns a copy for display, with a placeholder in each personal field at any depth. */
export function maskPersonalData<T>(codec: Codec<T>, value: T): T {
  const writer = new ByteWriter(256);
  codec.write(writer, value);
  const reader = new ByteReader(writer.copy());
  reader.masksPersonalData = true;
  return codec.read(reader);
}
