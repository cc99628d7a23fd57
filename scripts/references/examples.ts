/** Formats and reads the examples in docs/reference/requests.md, which scripts/record-examples.ts records. */
import { readFileSync } from "node:fs";

/** Has a section for each route, which begins with a line such as `# GET /items/{name}`. */
export const examplesFile = new URL("examples.txt", import.meta.url);

const columnsMax = 100;
const elementsMax = 2;

/** The fields whose values differ from run to run, besides those that `hideVaryingText` recognizes. */
const varyingFields = new Set(
  "position previewId next delivered keyId change secret ticket seed seedHash rank opensIn retryIn behindSeconds port term".split(
    " ",
  ),
);

/** Replaces times, random ids and ports by `…`. */
export const hideVaryingText = (text: string): string =>
  text.replace(
    /(?!2099)\d{4}-\d\d-\d\d(T[\d:.]+Z)?|\b[0-9a-f]{32}\b|(?<=127\.0\.0\.1:|\/keys\/|\/webhooks\/)\d+/g,
    "…",
  );

/**
 * Formats JSON with as many fields on a line as fit. It shortens long lists, and hides the values that differ from run
 * to run, which include those of the fields in `hidden`.
 */
export function formatJson(value: unknown, hidden: readonly string[], label = "", indent = ""): string {
  if (typeof value !== "object" || value === null) return label + hideVaryingText(JSON.stringify(value));
  const inner = `${indent}  `;
  const parts = Array.isArray(value)
    ? value
        .slice(0, elementsMax + 1)
        .map((element, i) => (i < elementsMax ? formatJson(element, hidden, "", inner) : "…"))
    : Object.entries(value).map(([name, field]) =>
        varyingFields.has(name) || hidden.includes(name)
          ? `"${name}": ${typeof field === "string" ? '"…"' : "…"}`
          : formatJson(field, hidden, `"${name}": `, inner),
      );
  const [open, close] = Array.isArray(value) ? "[]" : "{}";
  const fits = (text: string): boolean => !text.includes("\n") && inner.length + text.length < columnsMax;
  const oneLine = `${label}${open}${parts.join(", ")}${close}`;
  if (fits(oneLine)) return oneLine;
  const lines: string[] = [];
  for (const part of parts)
    lines.push(lines.length > 0 && fits(`${lines.at(-1)}, ${part}`) ? `${lines.pop()}, ${part}` : part);
  return `${label}${open}\n${inner}${lines.join(`,\n${inner}`)}\n${indent}${close}`;
}

/** Returns the Markdown code block with the example of a route such as `GET /items/{name}`. Throws if it has none. */
export function exampleBlock(route: string): string {
  const section = readFileSync(examplesFile, "utf8")
    .split(/^# /m)
    .find((each) => each.startsWith(`${route}\n`));
  if (section === undefined)
    throw new Error(
      `${route} has no example. Call it in scripts/references/route-tour.ts, and run \`node scripts/record-examples.ts\`.`,
    );
  return `\`\`\`text\n${section.slice(route.length).trim()}\n\`\`\``;
}
