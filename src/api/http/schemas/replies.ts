/**
 * Building blocks for the reply schemas in the OpenAPI document. Replies may gain fields in later versions, so objects
 * allow additional properties.
 */
import * as v from "valibot";
import { annotate, type Entries, field, type Reader, type ValuesOf } from "./reader.ts";

export const integer = v.pipe(v.number(), v.integer());
export const decimal = v.number();
export const string = v.string();
export const boolean = v.boolean();
export const timestamp = annotate(string, { format: "date-time" });
export const { array, nullable } = v;

export const stringEnum = <Name extends string>(...all: readonly Name[]): Reader<Name> => v.picklist(all);

export function reply<Always extends Entries, Optional extends Entries = Record<never, never>>(
  required: Always,
  optional?: Optional,
): Reader<ValuesOf<Always> & Partial<ValuesOf<Optional>>> {
  const others = Object.entries(optional ?? {}).map(([name, schema]) => [
    name,
    v.exactOptional(schema as Reader),
  ]);
  return v.object({ ...required, ...Object.fromEntries(others) }) as Reader as Reader<never>;
}

/** Gives a schema a name, so that OpenAPI defines it once and refers to it elsewhere. */
export const namedSchema = <T>(title: string, schema: Reader<T>): Reader<T> => annotate(schema, { title });

/** Wraps a JSON Schema that is published exactly as given. It may contain other schemas. */
export const rawJsonSchema = (json: Readonly<Record<string, unknown>>): Reader =>
  field(json, (value) => value);

export const data = (schema: Reader): Reader => reply({ data: schema });
export const page = (row: Reader): Reader => reply({ data: array(row) }, { next: string });

/**
 * `anyError` and `anyChange` refer to the unions of all errors and all changes, which are assembled from the features'
 * declarations.
 */
export const anyError = rawJsonSchema({ $ref: "#/components/schemas/Error" });
export const anyChange = rawJsonSchema({ $ref: "#/components/schemas/Change" });
