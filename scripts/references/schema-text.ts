/** Describes the JSON Schemas of the API in words and tables. */
import { code, figure, prose } from "./blocks.ts";

/** The keywords that the references show. */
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

export const nameOf = (reference: string): string => reference.slice(reference.lastIndexOf("/") + 1);

const typeNames: Readonly<Record<string, string>> = {
  string: "text",
  integer: "whole number",
  boolean: "`true` or `false`",
};

function plainType({ format, items, minimum, maximum, maxLength, maxItems }: Schema, type: string): string {
  if (type === "null") return "`null`";
  if (format === "date-time") return "time";
  if (items)
    return `list${maxItems === undefined ? "" : ` (at most ${figure(maxItems)})`} of ${typeOf(items)}`;
  if (maxLength !== undefined) return `text of up to ${figure(maxLength)} characters`;
  if (minimum === undefined) return typeNames[type] ?? type;
  const isOpen = maximum === undefined || maximum === Number.MAX_SAFE_INTEGER;
  return isOpen ? `whole number from ${figure(minimum)}` : `${figure(minimum)} to ${figure(maximum)}`;
}

/** A phrase such as "list of [Order](…)". Objects without a name are called "object". */
export function typeOf(schema: Schema): string {
  if (schema.$ref !== undefined) {
    const name = nameOf(schema.$ref);
    return `[${name}](${name === "Error" ? "errors.md" : `objects.md#${name.toLowerCase()}`})`;
  }
  if (schema.enum) return schema.enum.map((value) => code(String(value))).join(", ");
  if (schema.oneOf) return [...new Set(schema.oneOf.map(typeOf))].join(" or ");
  return [schema.type ?? "anything"]
    .flat()
    .map((type) => plainType(schema, type))
    .join(" or ");
}

/**
 * Rows of field, type and meaning, also for the fields of inner objects without a name. The alternatives of a `oneOf` share
 * their rows, and a field is marked with `?` unless all of them require it.
 */
export function fieldRows(schema: Schema, prefix = ""): readonly (readonly string[])[] {
  if (schema.items) return fieldRows(schema.items, `${prefix.slice(0, -1)}[].`);
  const forms = (schema.oneOf ?? [schema]).filter(({ properties }) => properties !== undefined);
  const names = new Set(forms.flatMap(({ properties = {} }) => Object.keys(properties)));
  return [...names].flatMap((name) => {
    const variants = forms.flatMap(({ properties }) => properties?.[name] ?? []);
    const mark = forms.every(({ required }) => required?.includes(name)) ? "" : "?";
    const { description = "" } = variants.find((variant) => variant.description !== undefined) ?? {};
    const row = [code(prefix + name + mark), typeOf({ oneOf: variants }), prose(description)];
    return [row, ...fieldRows(variants[0] ?? {}, `${prefix}${name}.`)];
  });
}

/** Which fields the alternatives of a `oneOf` require; empty for other schemas. */
export function alternatives({ oneOf = [] }: Schema): string {
  const sets = oneOf.map(({ required = [] }) => required);
  const least = sets.filter(
    (set) => !sets.some((other) => other.length < set.length && other.every((name) => set.includes(name))),
  );
  return least.length < 2
    ? ""
    : `Send either ${least.map((set) => set.map(code).join(" and ")).join(", or ")}.`;
}
