/** Fills a template with a message's fields, and reads the fields back from what another tier has sent. */
import { present } from "../../../src/lib/assert.ts";
import { type Fields, type Placeholder, placeholders, type WireContext } from "./placeholders.ts";
import { Each, type Template } from "./wire.ts";

const placeholderPattern = /\{(\w+\??)\}/g;
const placeholder = (name: string): Placeholder => present(placeholders[name], `the placeholder ${name}`);

export const isObject = (value: unknown): value is Fields => typeof value === "object" && value !== null;

/** Returns `undefined` if the text is not JSON. */
export function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** The placeholder that is the whole template. Its value keeps its JSON type. */
function solePlaceholder(template: string): Placeholder | undefined {
  return /^\{\w+\??\}$/.test(template) ? placeholder(template.slice(1, -1)) : undefined;
}

export function fillText(
  template: string,
  fields: Fields,
  context: WireContext,
  encode = (text: string): string => text,
): string {
  return template.replace(placeholderPattern, (_, name: string) =>
    encode(String(placeholder(name).write(fields, context))),
  );
}

export function fill(template: Template, fields: Fields, context: WireContext): unknown {
  if (typeof template === "string") {
    const sole = solePlaceholder(template);
    return sole === undefined ? fillText(template, fields, context) : sole.write(fields, context);
  }
  if (template instanceof Each) {
    const list = (fields[template.field] as readonly Fields[]).map((one) =>
      fill(template.element, one, context),
    );
    return template.form === "array" ? list : { ...list };
  }
  if (template === null || typeof template === "number") return template;
  if (Array.isArray(template)) return template.map((part: Template) => fill(part, fields, context));
  return Object.fromEntries(
    Object.entries(template).map(([key, part]) => [key, fill(part, fields, context)]),
  );
}

/** Returns the fields in `value`, or `undefined` if it does not fit the template. Further keys of an object are ignored. */
export function match(template: Template, value: unknown, context: WireContext): Fields | undefined {
  if (typeof template === "string") return matchText(template, value, context);
  if (template === null || typeof template === "number") return template === value ? {} : undefined;
  if (!isObject(value)) return undefined;
  if (template instanceof Each) {
    const list = Object.values(value).map((one) => match(template.element, one, context));
    return list.includes(undefined) ? undefined : { [template.field]: list };
  }
  if (Array.isArray(template) ? template.length !== value.length : Array.isArray(value)) return undefined;
  return joined(Object.entries(template).map(([key, part]) => match(part, value[key], context)));
}

function matchText(template: string, value: unknown, context: WireContext): Fields | undefined {
  const sole = solePlaceholder(template);
  if (sole !== undefined) return sole.read(value, context);
  if (typeof value !== "string") return undefined;
  // Fixed texts have the even indexes, and the placeholders' names the odd ones.
  const parts = template.split(placeholderPattern);
  const patterns = parts.map((part, i) =>
    i % 2 === 0 ? part.replace(/[^\w ]/g, "\\$&") : `(${placeholder(part).pattern ?? "[\\w.-]+"})`,
  );
  const values = new RegExp(`^${patterns.join("")}$`, "s").exec(value)?.slice(1);
  return values && joined(values.map((one, i) => placeholder(parts[2 * i + 1] ?? "").read(one, context)));
}

function joined(parts: readonly (Fields | undefined)[]): Fields | undefined {
  return parts.includes(undefined) ? undefined : Object.assign({}, ...parts);
}
