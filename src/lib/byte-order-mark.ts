const byteOrderMarks = [
  ["\xef\xbb\xbf", "utf-8"],
  ["\xff\xfe", "utf-16le"],
  ["\xfe\xff", "utf-16be"],
] as const;

/** Returns the encoding that a file's byte order mark names, as a label of `TextDecoder`. */
export function markedEncoding(bytes: Uint8Array): string | undefined {
  const start = String.fromCharCode(...bytes.subarray(0, 3));
  return byteOrderMarks.find(([mark]) => start.startsWith(mark))?.[1];
}
