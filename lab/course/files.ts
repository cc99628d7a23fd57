/**
 * The files of the published protocol: text that is appended to or replaced. No document mentions a sync, so there is
 * none. If the machine crashes, unwritten data is lost; a kill may tear the last write.
 */

/** Writes are executed one after another, in the order of the calls. */
export interface CourseFiles {
  /** The whole text; empty if there is no such file. */
  read(name: string): Promise<string>;
  /** Resolves when the operating system has the data, which may not be on disk yet. */
  append(name: string, line: string): Promise<void>;
  replace(name: string, text: string): Promise<void>;
}

/** The lines that are valid JSON, and the number of others, such as lines that a kill has torn. */
export function readLines<T>(text: string): { readonly lines: readonly T[]; readonly torn: number } {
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
