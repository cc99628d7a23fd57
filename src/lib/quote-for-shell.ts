/** Quotes a string, if necessary, so that a POSIX shell reads it as one word. */
export const quoteForShell = (word: string): string =>
  /^[\w./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
