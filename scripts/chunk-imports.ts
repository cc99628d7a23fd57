/**
 * Removes needless imports from bundles. esbuild makes each entry module import every chunk that it depends on, even
 * indirectly. Node resolves each of these imports separately, and a supervisor has hundreds of them.
 */

/** A static import of a chunk. It starts with `import` if it binds no name. */
const chunkImportPattern = /\b(import|from)\s*"\.\/(chunk-\w+\.js)";/g;

/**
 * Returns `code` without the imports that bind no name, and whose chunk an earlier import has already loaded. The same
 * chunks run in the same sequence, because esbuild's chunks never import each other in a cycle.
 */
export function withoutRedundantImports(
  code: string,
  importsOf: (chunk: string) => readonly string[],
): string {
  const loaded = new Set<string>();
  const load = (chunk: string): void => {
    if (loaded.has(chunk)) return;
    loaded.add(chunk);
    importsOf(chunk).forEach(load);
  };
  return code.replace(chunkImportPattern, (text: string, keyword: string, chunk: string): string => {
    if (keyword === "import" && loaded.has(chunk)) return "";
    load(chunk);
    return text;
  });
}

/** The file names of the chunks that `code` imports statically. */
export const importedChunks = (code: string): readonly string[] =>
  Array.from(code.matchAll(chunkImportPattern), ([, , chunk = ""]) => chunk);
