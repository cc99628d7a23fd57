/**
 * HTML pages for browsers: a start page that lists the running processes, the manual, and the API reference. Only the
 * API reference is part of the API. Clients other than browsers get 404 for the start page and the manual.
 */
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { escapeHtml } from "../../lib/escape-html.ts";
import { moduleUrl } from "../../lib/module-url.ts";
import { startThread } from "../../lib/threads/start-thread.ts";
import type { ClusterStatus, ProcessHost } from "../../protocol/process.ts";
import type { Section } from "./contents.ts";
import { pagePolicy, renderLink, renderPageFrame } from "./frame.ts";
import type { Manual } from "./render-manual.ts";

export interface Page {
  readonly html: string | Uint8Array;
  /** The page's `Content-Security-Policy` header. */
  readonly policy: string;
}

/** The market that the start page shows. */
export interface StartPageData {
  readonly resource: string;
  /** The source of the process list, or `undefined` if the caller is not allowed to see the processes. */
  readonly supervisor: Pick<ProcessHost, "cluster"> | undefined;
}

const threadLimits = { maxYoungGenerationSizeMb: 16, maxOldGenerationSizeMb: 128 } as const;

/**
 * Renders the manual in a worker thread. On the main thread, rendering would delay orders by several tenths of a
 * second.
 */
async function renderInThread(): Promise<Manual> {
  const thread = startThread(moduleUrl("./manual-thread.ts", import.meta.url), undefined, threadLimits);
  const [manual] = (await once(thread, "message")) as [Manual];
  return manual;
}

export interface HtmlPages {
  /** The page at this path, if there is one. Rejects if the manual cannot be rendered. */
  pageAt(path: string, market: StartPageData): Promise<Page | undefined>;
  /** Renders the API reference for `GET /openapi.html`. `root` is the relative URL from that page to the start page. */
  referencePage(root: string): Promise<Page>;
}

/** Creates the provider of the HTML pages. It renders the manual when that is first needed, and caches the result. */
export function createHtmlPages(render = renderInThread): HtmlPages {
  let rendered: Promise<Manual> | undefined;
  const manual = (): Promise<Manual> => {
    rendered ??= render().catch((error: unknown) => {
      rendered = undefined;
      throw error;
    });
    return rendered;
  };
  return {
    async pageAt(path, market) {
      if (path === "/" || path === "/api") {
        const sections = await manual().then(
          ({ sections }) => sections,
          () => [],
        );
        // Unless the page is at the root, give it absolute links. The server treats `/api/` and `/api` as the same
        // page, but a browser would resolve relative links differently on the two.
        return { html: await renderStartPage(market, sections, path === "/" ? "" : "/"), policy: pagePolicy };
      }
      return /\.\w+$/.test(path) ? (await manual()).pages.get(path.slice(1)) : undefined;
    },
    referencePage,
  };
}

function renderProcessTable(cluster: ClusterStatus | undefined): string {
  if (cluster === undefined)
    return "<p>The supervisor does not answer, so the other processes are not known.</p>";
  const rows = cluster.processes.map(({ name, role, life }) => {
    const state = escapeHtml(name === cluster.leader ? `${life}, leads` : life);
    return `<tr><td>${escapeHtml(name)}</td><td>${escapeHtml(role)}</td><td class="${life === "ready" ? "good" : "odd"}">${state}</td></tr>\n`;
  });
  return `<table>\n<tr><th>Process</th><th>Role</th><th>State</th></tr>\n${rows.join("")}</table>`;
}

async function renderStartPage(
  { supervisor, resource }: StartPageData,
  sections: readonly Section[],
  root: string,
): Promise<string> {
  const cluster = await supervisor?.cluster().catch(() => undefined);
  const market = cluster === undefined ? "a shop" : `“${escapeHtml(cluster.market)}”`;
  const to = (path: string, text: string): string => renderLink(root + path, text);
  const lists = sections.map(({ title, entries }) => {
    const items = entries.map(({ path, title }) => `<li>${to(path, title)}</li>\n`);
    return `<section><h3>${escapeHtml(title)}</h3><ul>\n${items.join("")}</ul></section>\n`;
  });
  const processes = `<section class="card"><h2>Processes</h2>
${renderProcessTable(cluster)}
<p>${to("metrics", "Metrics")} of all processes</p></section>`;
  const body = `<main id="_main" class="start">
<h1>Bazaar</h1>
<p>This server keeps the stock and orders of ${market}. ${to(`api/${resource}`, "List its items as JSON")}.</p>
<div class="columns">
<section class="card"><h2>${to("office/", "Back office")}</h2><p>Today's sales, orders, items and stock.</p></section>
<section class="card"><h2>${to("docs/README.md", "Manual")}</h2><p>How to sell with Bazaar, how to operate it, and how it works.</p></section>
<section class="card"><h2>${to("openapi.html", "API")}</h2><p>Every request, to read and to try. For programs: ${to("openapi.json", "openapi.json")}.</p></section>
</div>
${supervisor === undefined ? "" : processes}
${lists.length === 0 ? "" : `<section class="card"><h2>In the manual</h2><div class="columns lists">\n${lists.join("")}</div></section>`}
</main>`;
  return renderPageFrame({ title: "Bazaar", root, body });
}

/**
 * Returns the API reference page, whose script builds the content from `openapi.json` in the browser. Its security
 * policy allows requests only to this server, whatever the descriptions in that file contain.
 */
async function referencePage(root: string): Promise<Page> {
  const body = await readFile(new URL("./reference.html", import.meta.url), "utf8");
  return {
    html: renderPageFrame({ title: "API · Bazaar", root, area: "API", body }),
    policy: `${pagePolicy}; script-src 'unsafe-inline'; connect-src 'self'`,
  };
}
