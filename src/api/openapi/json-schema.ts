/** Turns the schemas of requests and replies into JSON Schema. */
import { toJsonSchema } from "@valibot/to-json-schema";
import { type Fields, isFields, type Reader } from "../http/schemas/reader.ts";

/** Schemas by their titles. */
export type NamedSchemas = Record<string, Fields>;

/**
 * Converts every Valibot schema inside `value` to JSON Schema, at any depth. If `named` is given, each schema that has
 * a title is moved into `named` and replaced by a `$ref`.
 */
export function convertToJsonSchema(value: object, named?: NamedSchemas): Fields {
  const visit = (node: unknown): unknown => {
    if (Array.isArray(node)) return node.map(visit);
    if (!isFields(node)) return node;
    const converted = Object.entries(expandTopLevel(node)).map(([key, inner]) => [key, visit(inner)]);
    const { title, ...schema }: Fields = Object.fromEntries(converted);
    // In an object that is not a schema, `title` is just a property's name.
    if (named === undefined || typeof title !== "string" || !isSchema(schema))
      return Object.fromEntries(converted);
    named[title] = schema;
    return { $ref: `#/components/schemas/${title}` };
  };
  return visit(value) as Fields;
}

const isSchema = (node: Fields): boolean => "type" in node || "oneOf" in node;

/**
 * Converts the top level of a schema to JSON Schema, resolves `extends`, and simplifies a nullable `anyOf` to a list of
 * types.
 */
function expandTopLevel(node: Fields): Fields {
  if ("~run" in node) {
    const config = { typeMode: "input", target: "draft-2020-12" } as const;
    const { $schema: _, ...json } = toJsonSchema(node as unknown as Reader, config);
    return expandTopLevel(json);
  }
  const { extends: base, ...more } = node;
  if (isFields(base)) return { ...expandTopLevel(base), ...more };
  const { anyOf, ...own } = node;
  // `nullable` produces an `anyOf` whose second member is `null`.
  if (!Array.isArray(anyOf) || anyOf[1]?.type !== "null") return node;
  const wrapped = expandTopLevel(anyOf[0] as Fields);
  return { ...wrapped, ...own, type: [wrapped.type, "null"] };
}
