/** Reads a part of the manual's Markdown, for the tests that follow it. */
import { readFileSync } from "node:fs";
import { lexer, type Tokens } from "marked";
import { present } from "../../lib/assert.ts";
import { programFolder } from "../../lib/module-url.ts";
import { headingAnchor } from "./markdown.ts";

/**
 * Returns the text at an address such as `docs/build/api.md#errors`: the heading, and everything below it. Without an
 * anchor, it returns the page's guide, which ends before the heading "Exact rules".
 */
export function readSection(address: string): string {
  const [path = "", anchor] = address.split("#");
  const page = readFileSync(new URL(path, programFolder), "utf8");
  if (anchor === undefined) return page.replace(/^## Exact rules\n.*/ms, "");
  const headings = lexer(page).filter((token): token is Tokens.Heading => token.type === "heading");
  const own = present(
    headings.find(({ text }) => headingAnchor(text) === anchor),
    `the section ${address}`,
  );
  const next = headings.slice(headings.indexOf(own) + 1).find(({ depth }) => depth <= own.depth);
  const text = page.slice(page.indexOf(`\n${own.raw}`) + 1);
  return next === undefined ? text : text.slice(0, text.indexOf(`\n${next.raw}`) + 1);
}
