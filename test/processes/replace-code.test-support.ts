/**
 * Replaces code in a source file or in a bundle. `place` is spaced as in the sources. A bundle has no optional spaces,
 * and breaks its lines after punctuation and inside strings.
 */
export function replaceCode(source: string | Uint8Array, place: RegExp, replacement: string): string {
  const pattern = place.source.replaceAll(/\\[.([]/g, "$& ").replaceAll(" ", "\\s*");
  return Buffer.from(source)
    .toString()
    .replaceAll(/(?<!\\)((?:\\\\)*)\\\n/g, "$1")
    .replace(new RegExp(pattern, place.flags), replacement);
}
