/**
 * Locates modules that are started by name instead of imported, such as worker threads. A source checkout runs the
 * TypeScript files. An installed package has compiled JavaScript, because Node does not strip types there.
 */

/**
 * Bazaar's installation folder, which contains `bin/` and the documentation. Compiled modules are one level deeper than
 * source files, because they are in `dist/`.
 */
export const programFolder = new URL(
  import.meta.url.endsWith(".js") ? "../../../" : "../../",
  import.meta.url,
);

/**
 * Resolves the name of a source file to the URL of its module, which may be compiled. `from` is the URL of the calling
 * module.
 */
export function moduleUrl(source: string, from: string): URL {
  return new URL(from.endsWith(".js") ? source.replace(/\.ts$/, ".js") : source, from);
}
