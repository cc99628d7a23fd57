/** Tests the search page by running its scripts, on the real manual and on a small made-up one. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { runInNewContext } from "node:vm";
import { programFolder } from "../../lib/module-url.ts";
import { renderManual } from "./render-manual.ts";
import type { Hit } from "./search.ts";
import { renderSearchPage } from "./search-page.ts";

function loadSearchFunction(html: string): (query: string) => Hit[] {
  const scripts = Array.from(html.matchAll(/<script>(.*?)<\/script>/gs), ([, code]) => code);
  const search = runInNewContext(`${scripts.join("\n")}\nsearch`) as (query: string) => Hit[];
  return (query) => structuredClone(search(query));
}

const { pages } = renderManual(programFolder);
const htmlAt = (path: string): string => new TextDecoder().decode(pages.get(path)?.html);
const search = loadSearchFunction(htmlAt("search.html"));

test('searching the manual for a common term, such as "refund", ranks a heading of the matching guide first', () => {
  for (const [query, expected] of Object.entries({
    refund: "docs/office/refunds-and-exchanges.md",
    backup: "docs/operate/backups.md",
    upgrade: "docs/operate/upgrade.md",
    HTTPS: "docs/operate/https-and-proxies.md",
    WSL: "docs/start/install.md",
    "disk full": "docs/operate/troubleshooting.md",
    "API key": "docs/build/access.md",
    webho: "docs/build/webhooks.md",
  })) {
    const [path = "", anchor] = search(query)[0]?.id.split("#") ?? [];
    assert.equal(path, expected, query);
    assert.ok(htmlAt(path).includes(` id="${anchor}">`), query);
  }
});

test('a search for "restore a backup" leads with the command', () => {
  for (const query of ["restore a backup", "Restore backup", "how do I restore a backup"])
    assert.match(
      search(query)[0]?.excerpt.join("") ?? "",
      /^(\$ )?(npx --no-install )?bazaar restore /,
      query,
    );
});

test("every passage that the search can find is a heading of a served page", () => {
  const ids = Array.from(htmlAt("search.html").matchAll(/{"id":"(.+?)#(.*?)","page"/g));
  assert.ok(ids.length > pages.size);
  const html = new Map(Array.from(pages.keys(), (path) => [path, htmlAt(path)]));
  for (const [, path = "", anchor] of ids)
    assert.ok(html.get(path)?.includes(` id="${anchor}">`), `${path}#${anchor}`);
});

test("a filler word such as `after` is searched for if it is the whole query", () => {
  assert.notEqual(search("after").length, 0);
});

test("a question in everyday words finds its answer among the first three results", () => {
  for (const [query, expected] of Object.entries({
    "how long is a cart reserved": "docs/build/holds.md#holds",
    "restock a product": "docs/build/stock.md#restock-an-item",
    "retry after timeout duplicate order": "docs/build/retries.md#retries-and-errors",
    "what do I do when the port is in use": "docs/operate/troubleshooting.md#the-port-is-in-use",
    "how can I cancel an order": "docs/build/orders.md#cancel-an-order",
  })) {
    const best = search(query)
      .slice(0, 3)
      .map(({ id }) => id);
    assert.ok(best.includes(expected), `${query}: ${best.join(", ")}`);
  }
});

test("searching for an identifier, such as a flag or metric name, finds its reference section and only sections that contain it", () => {
  for (const [query, expected] of Object.entries({
    "--ignore-archived": "docs/reference/commands.md#up",
    "--ignore-arch": "docs/reference/commands.md#up",
    "hold-changed": "docs/reference/errors.md#",
    bazaar_lease_held: "docs/reference/metrics.md#",
    "Idempotency-Key": "docs/build/api.md#repeating-requests-safely",
  })) {
    const hits = search(query);
    assert.ok(
      hits.some(({ id }) => id.startsWith(expected)),
      query,
    );
    for (const { id, excerpt } of hits)
      assert.ok(new RegExp(query, "i").test(excerpt.join("")), `${query} in ${id}`);
  }
});

test("a search matches part of an identifier, and ignores a query word that occurs nowhere in the manual", () => {
  assert.ok(search("lease_held").some(({ id }) => id === "docs/reference/metrics.md#front-ends"));
  assert.deepEqual(search("WSL qqq"), search("WSL"));
});

test("a search returns at most 30 results, cuts off a very long query, and finds nothing for punctuation alone", () => {
  assert.equal(search("order").length, 30);
  for (const query of ["", "qqq", "(.*[\\", "--", `${"q".repeat(100_000)} order`])
    assert.deepEqual(search(query), []);
});

test("a \"</script>\" in the manual's text does not break the search page's script", () => {
  const text = "Write <!-- </script><script> for refunds.";
  const small = loadSearchFunction(
    renderSearchPage([{ id: "a.md#b", page: "A", topics: "", heading: "B", text }]).html,
  );
  assert.deepEqual(small("REFUND")[0]?.excerpt, ["Write <!-- </script><script> for ", "refunds", "."]);
});
