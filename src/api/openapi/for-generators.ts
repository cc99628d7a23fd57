/**
 * Rewrites the schemas of an OpenAPI document so that code generators for statically typed languages, such as NSwag,
 * can use them. The schemas accept exactly the same values as before.
 *
 * - An integer gets a `format`. Generators otherwise assume 32 bits, which positions and amounts exceed.
 * - The schema `false`, which NSwag cannot parse, becomes `{ not: {} }`.
 * - A union of objects also lists the fields of all its alternatives, so that a language without unions gets one class
 *   with all fields. The alternatives, which are mutually exclusive, move to `allOf[0].anyOf`. NSwag uses only the
 *   first alternative of a `oneOf`, and openapi-typescript would treat fields beside an `anyOf` as one more
 *   alternative. A single alternative is `allOf[0]` itself, because linters warn of a union of one.
 */
import { present } from "../../lib/assert.ts";
import { type Fields, isFields } from "../http/schemas/reader.ts";
import type { NamedSchemas } from "./json-schema.ts";

const int32Max = 2 ** 31 - 1;

const mapValues = (fields: Fields, convert: (value: unknown, key: string) => unknown): Fields =>
  Object.fromEntries(Object.entries(fields).map(([key, value]) => [key, convert(value, key)]));

export function adaptForGenerators(document: Fields): Fields {
  const { schemas } = document.components as { readonly schemas: NamedSchemas };
  const visit = (node: unknown, key?: string): unknown => {
    if (key === "examples") return node;
    if (Array.isArray(node)) return node.map((each) => visit(each));
    if (!isFields(node)) return node;
    if (key === "properties")
      return mapValues(node, (field) => (field === false ? { not: {} } : visit(field)));
    const { oneOf, ...own } = node;
    // Leave a `oneOf` inside `not` unchanged: it is only a constraint, and code generators make no class from it.
    if (!Array.isArray(oneOf) || key === "not") return addIntegerFormat(mapValues(node, visit));
    // A `oneOf` beside `properties` only says which fields may be combined. Wrap it in `allOf`, so that code generators
    // do not take it for a union of types.
    if ("properties" in own) return { ...mapValues(own, visit), allOf: [{ oneOf }] };
    const allOf = oneOf.length === 1 ? oneOf : [{ anyOf: oneOf }];
    return mapValues({ ...mergeSchemas(oneOf, schemas), ...own, allOf }, visit);
  };
  return visit(document) as Fields;
}

function addIntegerFormat(schema: Fields): Fields {
  if (![schema.type].flat().includes("integer")) return schema;
  const isSmall = Number(schema.minimum) >= -int32Max && Number(schema.maximum) <= int32Max;
  return { ...schema, format: isSmall ? "int32" : "int64" };
}

/** Lists the alternatives of a union schema, resolving `$ref` and flattening nested unions. */
function flattenUnion(schema: Fields, named: NamedSchemas): readonly Fields[] {
  const { $ref, oneOf } = schema;
  if (typeof $ref === "string") return flattenUnion(present(named[$ref.replace(/.*\//, "")], $ref), named);
  return Array.isArray(oneOf) ? oneOf.flatMap((each) => flattenUnion(each, named)) : [schema];
}

/** Merges the schemas into one. A value that is valid for any of them is valid for the result. */
function mergeSchemas(schemas: readonly Fields[], named: NamedSchemas): Fields {
  const forms = schemas.flatMap((schema) => flattenUnion(schema, named));
  const type = forms[0]?.type;
  if (forms.some((form) => form.type !== type)) return {};
  if (type === "array")
    return {
      type,
      items: mergeFieldSchemas(
        forms.map(({ items }) => items as Fields),
        named,
      ),
    };
  if (!forms.every(({ properties }) => isFields(properties))) return { type };
  const entries = forms.flatMap(({ properties }) => Object.entries(properties as NamedSchemas));
  const fields = Map.groupBy(entries, ([name]) => name);
  const properties = Array.from(fields, ([name, variants]) => [
    name,
    mergeFieldSchemas(
      variants.map(([, schema]) => schema),
      named,
    ),
  ]);
  const required = [...fields.keys()].filter((name) =>
    forms.every((form) => [form.required].flat().includes(name)),
  );
  return { type, properties: Object.fromEntries(properties), required };
}

/**
 * Merges the schemas that one field has in a union's alternatives. If they are all equal, that schema is kept. An
 * `enum` is dropped, because later versions may add alternatives.
 */
function mergeFieldSchemas(variants: readonly Fields[], named: NamedSchemas): Fields {
  const shapes = variants.map(({ description: _, enum: __, ...shape }) => shape);
  const isShared = new Set(shapes.map((shape) => JSON.stringify(shape))).size === 1;
  return isShared ? present(shapes[0], "a variant") : mergeSchemas(variants, named);
}
