/** Turns the API's JSON Schemas into phrases and table rows for the reference pages. */
import { formatNumber, inlineCode, toMarkdown } from "./blocks.ts";

/** The subset of JSON Schema that the reference pages use. */
export interface Schema {
  readonly $ref?: string;
  readonly type?: string | readonly string[];
  readonly description?: string;
  readonly format?: string;
  readonly enum?: readonly unknown[];
  readonly oneOf?: readonly Schema[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly items?: Schema;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly maxLength?: number;
  readonly maxItems?: number;
}

export const schemaNameOf = (reference: string): string => reference.slice(reference.lastIndexOf("/") + 1);

function describePlainType(
  { format, items, minimum, maximum, maxLength, maxItems }: Schema,
  type: string,
): string {
  if (type === "null") return "`null`";
  if (format === "date-time") return "time";
  if (items) {
    const list = maxItems === undefined ? "list" : `list(${formatNumber(maxItems)})`;
    const element = describeType(items);
    return `${list}${element.includes(" or ") ? ", in which each element has the type" : " of"} ${element}`;
  }
  if (maxLength !== undefined) return `text(${formatNumber(maxLength)})`;
  if (minimum === undefined) return type === "string" ? "text" : type;
  const isOpen = maximum === undefined || maximum === Number.MAX_SAFE_INTEGER;
  return isOpen
    ? `integer from ${formatNumber(minimum)}`
    : `${formatNumber(minimum)} to ${formatNumber(maximum)}`;
}

/** Describes a type with a phrase such as "list of [Order](…)". Objects without a name are called "object". */
export function describeType(schema: Schema): string {
  if (schema.$ref !== undefined) {
    const name = schemaNameOf(schema.$ref);
    return `[${name}](${name === "Error" ? "errors.md" : `objects.md#${name.toLowerCase()}`})`;
  }
  if (schema.enum) return schema.enum.map((value) => inlineCode(String(value))).join(", ");
  if (schema.oneOf) return [...new Set(schema.oneOf.map(describeType))].join(" or ");
  return [schema.type ?? "anything"]
    .flat()
    .map((type) => describePlainType(schema, type))
    .join(" or ");
}

/**
 * Returns a row with the name, type and meaning of each field, including the fields of unnamed nested objects. The alternatives
 * of a `oneOf` are merged, and a field is marked with `?` unless every alternative requires it.
 */
export function fieldRows(schema: Schema, prefix = ""): readonly (readonly string[])[] {
  if (schema.items) return fieldRows(schema.items, `${prefix.slice(0, -1)}[].`);
  const forms = [schema, ...(schema.oneOf ?? [])].filter(({ properties }) => properties !== undefined);
  const names = new Set(forms.flatMap(({ properties = {} }) => Object.keys(properties)));
  return [...names].flatMap((name) => {
    const variants = forms.flatMap(({ properties }) => properties?.[name] ?? []);
    const mark = forms.every(({ required }) => required?.includes(name)) ? "" : "?";
    const { description = "" } = variants.find((variant) => variant.description !== undefined) ?? {};
    const row = [
      inlineCode(prefix + name + mark),
      describeType({ oneOf: variants }),
      // The top of objects.md says that once.
      toMarkdown(description.replace(". `null` removes it.", ".")),
    ];
    return [row, ...fieldRows(variants[0] ?? {}, `${prefix}${name}.`)];
  });
}

/** Says which fields each alternative of a `oneOf` requires. For other schemas, the result is empty. */
export function describeAlternatives({ oneOf = [] }: Schema): string {
  const sets = oneOf.map(({ required = [] }) => required);
  const minimalSets = sets.filter(
    (set) => !sets.some((other) => other.length < set.length && other.every((name) => set.includes(name))),
  );
  return minimalSets.length < 2
    ? ""
    : `Send either ${minimalSets.map((set) => set.map(inlineCode).join(" and ")).join(", or ")}.`;
}
