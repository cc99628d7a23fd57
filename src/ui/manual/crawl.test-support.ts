/** Follows the links of a market's HTML pages as a browser would, from the start page on. */

export interface Crawl {
  /** The body of every reply, by its path. */
  readonly pages: ReadonlyMap<string, string>;
  /** The links that have an anchor, such as `/docs/build/api.md#errors`. */
  readonly anchorLinks: readonly string[];
  /** The links whose page is not served, or lacks the anchor. */
  readonly deadLinks: readonly string[];
}

/** Crawls the market at `url`, which is an origin without a path. */
export async function crawlPages(url: string): Promise<Crawl> {
  const paths = new Set(["/"]);
  const pages = new Map<string, string>();
  const anchorLinks = new Set<string>();
  const alive = new Set<string>();
  for (const path of paths) {
    const reply = await fetch(url + path, { headers: { accept: "text/html,*/*;q=0.8" } });
    const page = await reply.text();
    pages.set(path, page);
    if (reply.status === 200) alive.add(path);
    // Skip the API reference too: a script generates its content in the browser.
    if (!reply.headers.get("content-type")?.startsWith("text/html") || path === "/openapi.html") continue;
    for (const [, id = ""] of page.matchAll(/ id="([^"]+)"/g)) alive.add(`${path}#${id}`);
    for (const [, target = ""] of page.matchAll(/ href="([^"]+)"/g)) {
      const { origin, pathname, hash } = new URL(target, url + path);
      // Skip external links, and the back office, which has its own tests.
      if (origin !== url || pathname === "/office/") continue;
      paths.add(pathname);
      if (hash !== "") anchorLinks.add(pathname + hash);
    }
  }
  const deadLinks = [...paths, ...anchorLinks].filter((link) => !alive.has(link));
  return { pages, anchorLinks: [...anchorLinks], deadLinks };
}
