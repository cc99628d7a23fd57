import assert from "node:assert/strict";
import { test } from "node:test";
import { renderMarkdown } from "./markdown.ts";

const render = (markdown: string) =>
  renderMarkdown(markdown, {
    isPage: (target) => target === "stock.md",
    picture: (target) => (target === "plot.png" ? "data:image/png;base64,AA==" : undefined),
  });

test("headings get the same anchors as on GitHub, even if they contain code or are repeated", () => {
  const { headings } = render("# Flags of `up`\n## What's new?\n## Limits\n### Limits");
  assert.deepEqual(
    headings.map(({ anchor }) => anchor),
    ["flags-of-up", "whats-new", "limits", "limits-1"],
  );
});

test("rendering Markdown also returns the plain text under each heading, for the search index", () => {
  const { texts } = render(
    "x\n# A\n*One* `<b>`'s\n&\n## B\n## C\n| a | b |\n|-|-|\n| c | d |\n```\n<h2 x></h2>\n```",
  );
  assert.deepEqual(texts, ["One <b>'s &", "", "a b c d <h2 x></h2>"]);
});

test("only links to manual pages and web addresses become hyperlinks, and only images installed with the manual are shown", () => {
  for (const [markdown, html] of Object.entries({
    "[a](stock.md#limits)": '<a href="stock.md#limits">a</a>',
    "[a](#limits)": '<a href="#limits">a</a>',
    "[a](https://shop.example/)": '<a href="https://shop.example/">a</a>',
    "[`a`](../src/main.ts)": "<code>a</code>",
    "[a](javascript:alert(1))": "a",
    '![a "b"](plot.png)': '<img src="data:image/png;base64,AA==" alt="a &quot;b&quot;">',
    "![a](https://shop.example/plot.png)": "a",
  }))
    assert.equal(render(markdown).html, `<p>${html}</p>\n`);
});

test("HTML in Markdown is escaped, except for the <details> and <summary> tags that hide a lesson's answers", () => {
  for (const markdown of [
    "<script>a()</script>",
    "GET /orders/<number>",
    "a <code><img/src=x>",
    "<details open>",
  ])
    assert.doesNotMatch(render(markdown).html, /<(?!\/?p>)/, markdown);
  assert.equal(
    render("<!-- note -->\n\n<details><summary>Answer</summary>\n\n*Yes*\n\n</details>").html.replaceAll(
      "\n",
      "",
    ),
    "<details><summary>Answer</summary><p><em>Yes</em></p></details>",
  );
});

test("in a table with long text, each cell carries its column heading for display on phones; in a numeric table it does not", () => {
  const table = (cell: string): string => render(`| | a "b" | c |\n|---|--:|---|\n| x | 1 | ${cell} |`).html;
  assert.match(table("2"), /"table".*<tr><td><\/td><th align="right">.*<td align="right">1<\/td>/s);
  assert.match(table("word ".repeat(20)), /"table text".*<td align="right" data-label="a &quot;b&quot;">1</s);
});

test("a link in raw HTML stays text", () => {
  const links = { isPage: () => true, picture: () => undefined };
  const { html } = renderMarkdown('Text <a id="x" href="y">', links);
  assert.equal(html, "<p>Text &lt;a id=&quot;x&quot; href=&quot;y&quot;&gt;</p>\n");
});
