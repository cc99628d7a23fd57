/**
 * The HTML frame shared by the start page, the manual and the API reference: the style sheet, the top bar with the
 * search box, and the layout.
 */
import { hash } from "node:crypto";
import { readFileSync } from "node:fs";
import { escapeHtml } from "../../lib/escape-html.ts";

const style = readFileSync(new URL("./manual.css", import.meta.url), "utf8");

/** Returns the `Content-Security-Policy` hash source that allows an inline style or script with exactly this text. */
export const cspHashSource = (text: string): string => `'sha256-${hash("sha256", text, "base64")}'`;

/**
 * The `Content-Security-Policy` of the manual's pages. It forbids scripts and external resources, as a second defence
 * besides HTML escaping.
 */
export const pagePolicy = `default-src 'none'; style-src ${cspHashSource(style)}; img-src data:; base-uri 'none'; form-action 'self'; frame-ancestors 'none'`;

export function renderLink(target: string, text: string, isCurrent = false): string {
  return `<a href="${escapeHtml(target)}"${isCurrent ? ' aria-current="page"' : ""}>${escapeHtml(text)}</a>`;
}

const topBarLinks = { "Back office": "office/", Manual: "docs/README.md", API: "openapi.html" } as const;

interface FrameOptions {
  readonly title: string;
  /**
   * The relative URL from this page to the start page, such as `../`. Links are relative, so that they work behind a
   * proxy that adds a path prefix.
   */
  readonly root: string;
  readonly area?: keyof typeof topBarLinks;
  /** The page's HTML content: a `main` element, optionally preceded by a `nav`. */
  readonly body: string;
}

export function renderPageFrame({ title, root, area, body }: FrameOptions): string {
  const tabs = Object.entries(topBarLinks).map(([name, path]) =>
    renderLink(root + path, name, name === area),
  );
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${escapeHtml(title)}</title>
<link rel="icon" href="data:,">
<style>${style}</style>
</head>
<body>
<header>
<a class="skip" href="#_main">Skip to the text</a>
<a class="brand" href="${root || "./"}">Bazaar</a>
<nav aria-label="Areas">${tabs.join("")}</nav>
<form role="search" action="${root}search.html"><input type="search" name="q" maxlength="100" aria-label="Search the manual" placeholder="Search the manual" autocapitalize="off" spellcheck="false"></form>
</header>
<div class="layout">
${body}
</div>
</body>
</html>`;
}
