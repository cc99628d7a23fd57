/** Shows templates to people, in messages and in the manual. */
import { present } from "../../../src/lib/assert.ts";
import { spacedJson } from "./template.ts";
import { Each, type Template } from "./wire.ts";

/** How each placeholder is shown in JSON. Quotes mark a text, and are left out inside a text or a URL. */
const shownPlaceholders: Readonly<Record<string, string>> = {
  ...Object.fromEntries(
    "number quantity volume delta price status port".split(" ").map((name) => [name, `<${name}>`]),
  ),
  name: '"<name>"',
  csvName: '"<name>"',
  topic: '"<topic>"',
  message: '"<message>"',
  quantityAsText: '"<quantity>"',
  portAsText: '"<port>"',
  side: '"<buy or sell>"',
  Side: '"<Buy or Sell>"',
  spelledSide: '"<Buy or Sell>"',
  after: "<last number>",
  unitsTraded: "<delta>",
  priceMinor: "<cents>",
  ms: "<Unix milliseconds>",
  portOrId: "<port>",
  ownId: "<own id>",
  ownPort: "<own port>",
  book: "<book id>",
  bookId: "<book id>",
  index: "<0 or 1>",
  yes: "1",
  no: "0",
};

/** Replaces the placeholders in a text. */
export function showText(text: string): string {
  const shown = (name: string, optional: string): string =>
    present(shownPlaceholders[name], `how to show {${name}}`).replace(">", `${optional}>`);
  return text
    .replace(/"\{(\w+)(\??)\}"/g, (_, name: string, optional: string) => shown(name, optional))
    .replace(/\{(\w+)\}/g, (_, name: string) => shown(name, "").replaceAll('"', ""));
}

/** Shows a template as JSON. A list has one element. */
export function showTemplate(template: Template): string {
  const json = JSON.stringify(template, (_, part: Template) => {
    if (!(part instanceof Each)) return part;
    const { element, form } = part;
    if (form !== "columns") return form === "array" ? [element] : { 0: element };
    return Object.fromEntries(Object.entries(element ?? {}).map(([key, cell]) => [key, { 0: cell }]));
  });
  return showText(spacedJson(JSON.parse(json)));
}
