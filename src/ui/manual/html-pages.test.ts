/** Tests the HTML pages that a browser gets at a market's address, and that API clients do not get them. */
import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import {
  setUpSharedWorld,
  startWorldForTest,
} from "../../processes/frontend/test-support/fake-world.test-support.ts";
import { crawlPages } from "./crawl.test-support.ts";
import { createHtmlPages } from "./html-pages.ts";

/** The start of the `Accept` header that Firefox and Chrome send. */
const browserAcceptHeader = "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8";

const world = setUpSharedWorld();

const { pageAt } = createHtmlPages(async () => ({ sections: [], pages: new Map() }));

const fetchAsBrowser = (path: string, method = "GET") =>
  fetch(new URL(path, world.url), { method, headers: { accept: browserAcceptHeader } });

test("a browser gets a start page that lists the running processes, and all its links work", async () => {
  const first = await fetchAsBrowser("/");
  assert.match(await first.text(), /keeps the stock and orders of “stocks”/);
  const { pages, anchorLinks, deadLinks } = await crawlPages(world.url);
  assert.deepEqual(deadLinks, []);
  assert.ok(anchorLinks.length > 0);
  for (const path of ["/api/stocks", "/openapi.html", "/README.md", "/docs/build/client.md"])
    assert.ok(pages.has(path), path);
});

test("the manual serves a start page with working links at /api/, without exposing source or configuration files", async () => {
  const page = await (await fetchAsBrowser("/api/")).text();
  const [, target = ""] = / href="([^"]*\/stocks)"/.exec(page) ?? [];
  assert.equal((await fetchAsBrowser(new URL(target, new URL("/api/", world.url)).pathname)).status, 200);
  for (const path of [
    "/biome.json",
    "/package.json",
    "/compose.yml",
    "/docs/../package.json",
    "/src/cli/main.ts",
  ])
    assert.equal((await fetchAsBrowser(path)).status, 404, path);
});

test("the start page and the manual's pages contain no scripts, and load no external resources", async () => {
  for (const path of ["/", "/api/", "/docs/build/client.md", "/README.md"]) {
    const reply = await fetchAsBrowser(path);
    const page = await reply.text();
    const policy = reply.headers.get("content-security-policy") ?? "";
    const style = /<style>(.*?)<\/style>/s.exec(page)?.[1] ?? "";
    assert.ok(
      policy.startsWith(`default-src 'none'; style-src 'sha256-${hash("sha256", style, "base64")}';`),
    );
    assert.doesNotMatch(page, /<(?:script|iframe)|<[^>]* (?:style|on\w+)=|<(?:img|link)(?![^>]*="data:)/);
  }
});

test("every page of the manual has a search box, which leads to one static page that runs the search in the browser", async () => {
  const reply = await fetchAsBrowser("/search.html");
  assert.match(reply.headers.get("content-security-policy") ?? "", /; script-src( 'sha256-\S+')+$/);
  const results = await reply.text();
  for (const path of ["/", "/api/", "/docs/internals/caches.md", "/api/-/openapi.html", "/search.html"]) {
    const page = await fetchAsBrowser(path);
    const [, action] = /<form role="search" action="([^"]+)"/.exec(await page.text()) ?? [];
    const found = await fetchAsBrowser(new URL(`${action}?q=<b>${path}`, page.url).href);
    assert.ok((await found.text()) === results, path);
  }
});

test("the start page escapes HTML in the market's name", async () => {
  const name = `<script>alert("1")</script>&'`;
  const shown = { resource: "stocks", engine: "embedded", leader: null, term: 1, processes: [] };
  const supervisor = { cluster: async () => ({ market: name, ...shown }) };
  const page = await pageAt("/", { supervisor, resource: "stocks" });
  assert.match(String(page?.html), /“&lt;script&gt;alert\(&quot;1&quot;\)&lt;\/script&gt;&amp;&#39;”/);
  assert.doesNotMatch(String(page?.html), /<script/);
});

test("the start page is shown even if the supervisor does not answer", async () => {
  const silent = { cluster: () => Promise.reject(new Error("silent")) };
  const page = await pageAt("/", { supervisor: silent, resource: "toys" });
  assert.match(String(page?.html), /href="api\/toys".*The supervisor does not answer/s);
});

test("clients other than browsers get 404 for HTML pages, and every client gets 404 for unknown pages", async () => {
  for (const path of ["/", "/api", "/README.md", "/docs/build/client.md", "/search.html"]) {
    const reply = await fetch(world.url + path, { headers: { accept: "*/*" } });
    assert.equal(reply.status, 404, path);
    assert.match(await reply.text(), /"reason":"not-found"/);
  }
  for (const path of [
    "/package.json",
    "/docs",
    "/docs/",
    "/docs/nix.md",
    "/docs/..%2fREADME.md",
    "/src/main.ts",
  ]) {
    assert.equal((await fetchAsBrowser(path)).status, 404, path);
  }
  assert.equal((await fetchAsBrowser("/", "POST")).status, 404);
  assert.equal((await fetchAsBrowser("/", "HEAD")).status, 200);
});

test("a manual page embeds its image, and its sidebar shows the table of contents with the current section open", async () => {
  const page = await (await fetchAsBrowser("/docs/build/run-a-sale.md")).text();
  assert.match(page, /<h1 id="run-a-sale">Run a sale<\/h1>.*<img src="data:image\/png;base64,iVBOR/s);
  const [, side = ""] = /<div class="wide">(.*?)<\/div>/s.exec(page) ?? [];
  assert.deepEqual(
    Array.from(side.matchAll(/<details( open)?><summary>(\w+)/g), ([, open = "", title]) => title + open),
    ["Start", "Course", "Build open", "Office", "Operate", "Reference", "Internals"],
  );
  assert.match(side, /href="..\/..\/docs\/build\/run-a-sale.md" aria-current="page"/);
});

test("the manual is rendered once and then cached, but a failed rendering is retried at the next request", async () => {
  let renderings = 0;
  const pages = createHtmlPages(async () => {
    if (++renderings === 1) throw new Error("the files are being replaced");
    return { sections: [], pages: new Map([["README.md", { html: new Uint8Array(1), policy: "" }]]) };
  });
  const ask = (path: string) => pages.pageAt(path, { supervisor: undefined, resource: "stocks" });
  await assert.rejects(ask("/README.md"), /replaced/);
  assert.ok((await Promise.all(["/README.md", "/", "/README.md"].map(ask))).every(Boolean));
  assert.equal(await ask("/other.md"), undefined);
  assert.equal(renderings, 2);
});

test("every CSS variable of the manual has the same value as in the console's style sheet", () => {
  const variables = (path: string): readonly string[] =>
    readFileSync(new URL(path, import.meta.url), "utf8").match(/--[\w-]+: .*;/g) ?? assert.fail(path);
  const ofConsole = variables("../shared/page.css");
  assert.deepEqual(
    variables("./manual.css").filter((variable) => !ofConsole.includes(variable)),
    [],
  );
});

test("a visitor without an API key sees the manual but no processes with `--access shop`, and gets 401 with `--access private`", async (t) => {
  const closed = (access: "shop" | "private") => startWorldForTest(t, { config: { access, run: 1 } });
  const [shop, hidden] = await Promise.all([closed("shop"), closed("private")]);
  const start = await (await fetchAsBrowser(shop.url)).text();
  assert.match(start, /keeps the stock and orders of a shop.*href="office\/"/s);
  assert.doesNotMatch(start, /Processes|“stocks”/);
  for (const path of ["/docs/build/client.md", "/search.html?q=key"])
    assert.equal((await fetchAsBrowser(shop.url + path)).status, 200, path);
  for (const path of ["/", "/docs/build/client.md", "/search.html?q=key"])
    assert.equal((await fetchAsBrowser(hidden.url + path)).status, 401, path);
});
