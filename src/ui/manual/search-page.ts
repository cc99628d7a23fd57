/**
 * The manual's search results page. It is the same for every query, and embeds the manual's text and the MiniSearch
 * library. The search runs in the browser, so a query costs the market no more than any other page.
 */
import { readFileSync } from "node:fs";
import { cspHashSource, pagePolicy, renderPageFrame } from "./frame.ts";
import { createSearch, type Passage } from "./search.ts";

/** Returns the page with its `Content-Security-Policy`, which allows only the page's own scripts. */
export function renderSearchPage(passages: readonly Passage[]): { html: string; policy: string } {
  const read = (path: string, base: string): string => readFileSync(new URL(path, base), "utf8");
  const library = import.meta.resolve("minisearch");
  // Escape "<", because the manual's text may contain `</script>`.
  const json = JSON.stringify(passages).replaceAll("<", "\\u003c");
  const body = `${read("./search.html", import.meta.url)}
<!-- This page includes minisearch. ${read("../../LICENSE.txt", library)}-->
<script>${read("../umd/index.js", library).replace(/^\/\/# sourceMappingURL=.*/m, "")}</script>
<script>const search = (${createSearch})(MiniSearch, ${json});</script>`;
  const scripts = Array.from(body.matchAll(/<script.*?>(.*?)<\/script>/gs), ([, code = ""]) =>
    cspHashSource(code),
  );
  return {
    html: renderPageFrame({ title: "Search · Bazaar", root: "", body }),
    policy: `${pagePolicy}; script-src ${scripts.join(" ")}`,
  };
}
