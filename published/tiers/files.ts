/**
 * The storage of the published protocols: text files that are appended to or replaced. Files are never fsynced, because
 * no description of the published systems mentions it. If the machine crashes, unwritten data is lost; a kill may tear
 * the last write.
 */

/** Writes are executed one after another, in the order of the calls. */
export interface CourseFiles {
  /** The whole text; empty if there is no such file. */
  read(name: string): Promise<string>;
  /** Resolves when the operating system has the data, which may not be on disk yet. */
  append(name: string, line: string): Promise<void>;
  replace(name: string, text: string): Promise<void>;
  /** When the file was last written, in Unix milliseconds; 0 if there is no such file. */
  modifiedAtMs(name: string): Promise<number>;
}

/**
 * Parses JSON Lines. Returns the parsed lines, and the number of lines that are not valid JSON, such as those that a
 * kill has torn.
 */
export function parseJsonLines<T>(text: string): { readonly lines: readonly T[]; readonly torn: number } {
  const lines: T[] = [];
  let torn = 0;
  for (const line of text.split("\n")) {
    if (line === "") continue;
    try {
      lines.push(JSON.parse(line) as T);
    } catch {
      torn++;
    }
  }
  return { lines, torn };
}
