/** Renders a Markdown page of the manual as HTML, with the same heading anchors as on GitHub. */
import { Marked, type Parser, type RendererObject, type Tokens } from "marked";
import { escapeHtml } from "../../lib/escape-html.ts";

export interface Heading {
  readonly depth: number;
  readonly anchor: string;
  /** The heading's text without markup. */
  readonly text: string;
}

export interface Article {
  readonly html: string;
  readonly headings: readonly Heading[];
  /** For each heading, the text up to the next one, without markup and on one line. */
  readonly texts: readonly string[];
}

/** Resolves the relative links and pictures of a page. */
export interface LinkResolver {
  /**
   * Whether a link's target is a page of the manual. Links to other files, such as sources, are rendered as plain text,
   * because those files are not served.
   */
  isPage(target: string): boolean;
  /** Returns the image as a `data:` URL, or `undefined` if it is not available. Its alt text is then shown instead. */
  picture(target: string): string | undefined;
}

export function headingAnchor(heading: string): string {
  return heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N}\s_-]/gu, "")
    .replaceAll(" ", "-");
}

/**
 * Renders raw HTML found in Markdown. `<details>` and `<summary>` are kept, because the lessons hide their answers with
 * them. Comments are removed, and all other HTML is escaped.
 */
function sanitizeRawHtml(source: string): string {
  if (/^<!--(?:(?!-->).)*-->\s*$/s.test(source)) return "";
  return escapeHtml(source).replace(/&lt;(\/?(?:details|summary))&gt;/g, "<$1>");
}

/**
 * A table with a cell longer than this is treated as prose rather than numbers. On a phone, its cells are then stacked
 * vertically.
 */
const proseCellLengthThreshold = 80;

function renderTable({ header, rows }: Tokens.Table, parser: Parser): string {
  const cell = (tag: string, { tokens, align }: Tokens.TableCell, more = ""): string =>
    `<${tag}${align === null ? "" : ` align="${align}"`}${more}>${parser.parseInline(tokens)}</${tag}>`;
  const isText = rows.flat().some(({ text }) => text.length > proseCellLengthThreshold);
  const labels = header.map(({ tokens }, column) => {
    const label = parser.parseInline(tokens, parser.textRenderer);
    return isText && header.length > 2 && column > 0 && label ? ` data-label="${escapeHtml(label)}"` : "";
  });
  // Render an empty column heading as `td`, because a screen reader would announce an empty `th` with every cell below
  // it.
  const head = header.map((each) => cell(each.text === "" ? "td" : "th", each)).join("");
  const body = rows.map(
    (row) => `<tr>${row.map((each, column) => cell("td", each, labels[column])).join("")}</tr>\n`,
  );
  return `<div class="table${isText ? " text" : ""}" tabindex="0"><table>
<thead><tr>${head}</tr></thead>
<tbody>${body.join("")}</tbody></table></div>\n`;
}

const charactersByEntity: Readonly<Record<string, string>> = {
  amp: "&",
  lt: "<",
  gt: ">",
  quot: '"',
  "#39": "'",
};

function htmlToPlainText(html: string): string {
  return html
    .replace(/<\/t[dh]>/g, " ")
    .replace(/<[^>]*>/g, "")
    .replace(/&(#?\w+);/g, (entity, name: string) => charactersByEntity[name] ?? entity)
    .replace(/\s+/g, " ")
    .trim();
}

export function renderMarkdown(markdown: string, { isPage, picture }: LinkResolver): Article {
  const headings: Heading[] = [];
  const uses = new Map<string, number>();
  // A method that returns `false` leaves the token to Marked's own renderer.
  const renderer: RendererObject = {
    heading({ tokens, depth }) {
      const text = this.parser.parseInline(tokens, this.parser.textRenderer);
      const plain = headingAnchor(text);
      const earlier = uses.get(plain) ?? 0;
      uses.set(plain, earlier + 1);
      const anchor = earlier === 0 ? plain : `${plain}-${earlier}`;
      headings.push({ depth, anchor, text });
      return `<h${depth} id="${anchor}">${this.parser.parseInline(tokens)}</h${depth}>\n`;
    },
    link({ href, tokens }) {
      const [target = ""] = href.split("#");
      return target === "" || /^https?:\/\//.test(target) || isPage(target)
        ? false
        : this.parser.parseInline(tokens);
    },
    image({ href, text }) {
      const source = picture(href);
      return source === undefined ? escapeHtml(text) : `<img src="${source}" alt="${escapeHtml(text)}">`;
    },
    html: ({ text }) => sanitizeRawHtml(text),
    // After an inline tag such as `<code>`, Marked assumes that the text is already escaped, and would output it raw.
    // Escape it here.
    text: (token) => "escaped" in token && token.escaped === true && escapeHtml(token.text),
    // Browsers may break a line after a flag's hyphens. A flag of up to 24 characters fits on any phone's line unbroken.
    codespan: ({ text }) => /^--.{1,22}$/.test(text) && `<code class="flag">${escapeHtml(text)}</code>`,
    // `tabindex` makes a code block focusable, so that it can be scrolled sideways by keyboard.
    code: ({ text }) => `<pre tabindex="0"><code>${escapeHtml(text)}</code></pre>\n`,
    table(token) {
      return renderTable(token, this.parser);
    },
  };
  const html = new Marked({ renderer }).parse(markdown, { async: false });
  const [, ...texts] = html.split(/<h\d .*?<\/h\d>/s).map(htmlToPlainText);
  return { html, headings, texts };
}
