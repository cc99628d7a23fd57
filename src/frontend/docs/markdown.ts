/** Turns a page of the manual into HTML, with the same anchors as GitHub gives it. */
import { Marked, Renderer, type RendererObject } from "marked";
import { escapeHtml } from "../../base/escape-html.ts";

export interface Heading {
  readonly depth: number;
  readonly anchor: string;
  /** Without markup. */
  readonly text: string;
}

export interface Article {
  readonly html: string;
  readonly headings: readonly Heading[];
}

/** What the relative addresses in a page lead to. */
export interface Surroundings {
  /** Links to other files, such as sources, are shown as text, because those are not served. */
  isPage(target: string): boolean;
  /** As a `data:` URL. Without one, the picture's description is shown. */
  picture(target: string): string | undefined;
}

function anchorOf(heading: string): string {
  return heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N}\s_-]/gu, "")
    .replaceAll(" ", "-");
}

/** The lessons fold their answers away. All other HTML is shown as text, and comments not at all. */
function renderHtml(source: string): string {
  if (/^<!--(?:(?!-->).)*-->\s*$/s.test(source)) return "";
  return escapeHtml(source).replace(/&lt;(\/?(?:details|summary))&gt;/g, "<$1>");
}

export function renderMarkdown(markdown: string, { isPage, picture }: Surroundings): Article {
  const headings: Heading[] = [];
  const uses = new Map<string, number>();
  // A method that returns `false` leaves the token to Marked's own renderer.
  const renderer: RendererObject = {
    heading({ tokens, depth }) {
      const text = this.parser.parseInline(tokens, this.parser.textRenderer);
      const plain = anchorOf(text);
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
    html: ({ text }) => renderHtml(text),
    // After a tag such as `<code>`, Marked takes the text for HTML.
    text: (token) => "escaped" in token && token.escaped === true && escapeHtml(token.text),
    // What may scroll sideways must be reachable by keyboard.
    code: ({ text }) => `<pre tabindex="0"><code>${escapeHtml(text)}</code></pre>\n`,
    table(token) {
      return `<div class="table" tabindex="0">${Renderer.prototype.table.call(this, token)}</div>\n`;
    },
    // A screen reader would announce an empty heading with every cell below it.
    tablecell: ({ header, text }) => header && text === "" && "<td></td>",
  };
  return { html: new Marked({ renderer }).parse(markdown, { async: false }), headings };
}
