/**
 * Renders the manual that is installed with the program. Only files listed in its table of contents are read, because
 * operators may keep their own files, with secrets, in the program's folder.
 */
import { existsSync, readFileSync } from "node:fs";
import { escapeHtml } from "../../lib/escape-html.ts";
import {
  type ContentsEntry,
  contentsPath,
  parseContents,
  resolveLinkPath,
  type Section,
} from "./contents.ts";
import { pagePolicy, renderLink, renderPageFrame } from "./frame.ts";
import { type Heading, renderMarkdown } from "./markdown.ts";
import type { Passage } from "./search.ts";
import { renderSearchPage } from "./search-page.ts";

export interface Manual {
  readonly sections: readonly Section[];
  /** The rendered pages by path, each as UTF-8 HTML with its `Content-Security-Policy`. */
  readonly pages: ReadonlyMap<string, { readonly html: Uint8Array<ArrayBuffer>; readonly policy: string }>;
}

/** The pages that are no guides for a shop. In the other pages, the guide ends at the heading "Exact rules". */
const backgroundPages =
  /^(CHANGELOG|CONTRIBUTING|ARCHITECTURE|published|docs\/(reference|internals|course|\w+\/README))/;

const pictureTypes: Readonly<Record<string, string>> = { png: "image/png", svg: "image/svg+xml" };

function readPicture(folder: URL, path: string): string | undefined {
  const type = pictureTypes[/^docs\/[\w/-]+\.(png|svg)$/.exec(path)?.[1] ?? ""];
  const file = new URL(path, folder);
  return type && existsSync(file) ? `data:${type};base64,${readFileSync(file, "base64")}` : undefined;
}

/** Reads a page of the manual. A file that is not Markdown is wrapped as a code block. */
function readMarkdown(folder: URL, { path, title }: ContentsEntry): string {
  const text = readFileSync(new URL(path, folder), "utf8");
  return path.endsWith(".md") ? text : `# ${title}\n\n\`${path}\`\n\n${text.replace(/^/gm, "    ")}`;
}

/**
 * Renders the sidebar: links to all pages, grouped by section, with the current page's headings listed under its link.
 */
function renderSidebar(
  sections: readonly Section[],
  current: string,
  root: string,
  headings: readonly Heading[],
): string {
  const own = headings.flatMap(({ depth, anchor, text }) =>
    depth === 2 ? `<li>${renderLink(`#${anchor}`, text)}</li>` : [],
  );
  const item = ({ path, title }: ContentsEntry): string => {
    const inner = path === current && own.length > 0 ? `<ul>${own.join("")}</ul>` : "";
    return `<li>${renderLink(root + path, title, path === current)}${inner}</li>\n`;
  };
  const groups = sections.map(({ title, entries }) => {
    const open = entries.some(({ path }) => path === current) ? " open" : "";
    return `<details${open}><summary>${escapeHtml(title)}</summary><ul>\n${entries.map(item).join("")}</ul></details>\n`;
  });
  // The table of contents must be open on wide screens and closed on narrow ones. One `details` element cannot do that
  // without JavaScript, so the list is rendered twice.
  const list = groups.join("");
  return `<nav class="side" aria-label="Contents"><div class="wide">${list}</div>
<details class="narrow"><summary>Contents</summary>${list}</details></nav>`;
}

/** Renders the links to the previous and next page in the current page's section. */
function renderPreviousNextLinks(sections: readonly Section[], current: string, root: string): string {
  const { entries = [] } = sections.find(({ entries }) => entries.some(({ path }) => path === current)) ?? {};
  const place = entries.findIndex(({ path }) => path === current);
  const to = (label: string, entry: ContentsEntry | undefined): string =>
    `<span>${entry === undefined ? "" : `${label}: ${renderLink(root + entry.path, entry.title)}`}</span>`;
  return place === -1
    ? ""
    : `<footer>${to("Previous", entries[place - 1])}${to("Next", entries[place + 1])}</footer>`;
}

/**
 * Renders all pages of the manual from the program's folder, `folder`. Listed files that are not installed there are
 * left out.
 */
export function renderManual(folder: URL): Manual {
  const isInstalled = ({ path }: { readonly path: string }): boolean => existsSync(new URL(path, folder));
  const readIndex = (path: string): string =>
    isInstalled({ path }) ? readFileSync(new URL(path, folder), "utf8") : "";
  const contents = { path: contentsPath, title: "Manual" };
  if (!isInstalled(contents)) return { sections: [], pages: new Map() };
  const sections = parseContents(readIndex).map(({ title, entries }) => {
    return { title, entries: entries.filter(isInstalled) };
  });
  const all = [contents, ...sections.flatMap(({ entries }) => entries)];
  const passages: Passage[] = [];
  const render = (entry: ContentsEntry): string => {
    const { path, title, topics = "" } = entry;
    const root = "../".repeat(path.split("/").length - 1);
    const { html, headings, texts } = renderMarkdown(readMarkdown(folder, entry), {
      isPage: (target) => all.some((other) => other.path === resolveLinkPath(path, target)),
      picture: (target) => readPicture(folder, resolveLinkPath(path, target)),
    });
    const rulesStart = headings.findIndex(({ anchor }) => anchor === "exact-rules");
    for (const [i, { anchor, text: heading }] of headings.entries())
      passages.push({
        id: `${path}#${anchor}`,
        page: title,
        topics: i === 0 ? topics : "",
        heading,
        text: texts[i] ?? "",
        isBackground: backgroundPages.test(path) || (rulesStart !== -1 && i >= rulesStart),
      });
    const main = `<main id="_main" class="card">\n${html}${renderPreviousNextLinks(sections, path, root)}</main>`;
    const body = `${renderSidebar(sections, path, root, headings)}\n${main}`;
    return renderPageFrame({ title: `${title} · Bazaar`, root, area: "Manual", body });
  };
  const encoder = new TextEncoder();
  const pages = new Map(
    all.map((entry) => [entry.path, { html: encoder.encode(render(entry)), policy: pagePolicy }]),
  );
  const { html, policy } = renderSearchPage(passages);
  return { sections, pages: pages.set("search.html", { html: encoder.encode(html), policy }) };
}
