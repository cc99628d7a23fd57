/**
 * Generates the client library's reply parsers from the API's schemas. A parser validates the fields that it knows, and
 * ignores others. It lets unknown enum values through, because the server may be newer than the client.
 */
import { present } from "../src/lib/assert.ts";

export interface Schema {
  readonly $ref?: string;
  readonly type?: string | readonly string[];
  readonly const?: string;
  readonly enum?: readonly string[];
  readonly oneOf?: readonly Schema[];
  readonly items?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: Schema | true;
}

/** How the object that the client library returns differs from the JSON in the server's reply. */
interface ClientOverrides {
  readonly omitted?: readonly string[];
  /**
   * Optional string and integer fields that the parsed object always has, with the value `undefined` if the reply omits
   * them.
   */
  readonly alwaysPresent?: readonly string[];
  readonly defaults?: Readonly<Record<string, 0 | false | readonly []>>;
  /**
   * Fields with custom parsing code. Each value is a TypeScript expression, in which `from` is the reply's JSON object.
   */
  readonly computed?: Readonly<Record<string, string>>;
  /**
   * Whether the reply contains totals that may exceed the safe integer range. They are parsed as numbers, without the
   * check for safe integers.
   */
  readonly hasSums?: boolean;
}

/**
 * The client omits these fields of a reply. `price` and `total` are inexact decimal copies of integer amounts. `name`
 * and `quantity` repeat the line of a one-line order.
 */
const redundantFields = ["price", "total", "name", "quantity"];
const secretFieldExpression = `f.optionalText(from, "secret")`;

/**
 * The reply schemas that get a generated parser, each with its differences from the API's schema. Parsers are also
 * generated for the change feed's schemas, and for every schema that these refer to.
 */
const overridesByReplySchema: Readonly<Record<string, ClientOverrides>> = {
  Item: {
    omitted: ["price"],
    alwaysPresent: [
      ...["title", "topic", "sku", "unit"],
      ...["maxPerOrder", "maxPerCustomer", "availableFrom", "availableUntil"],
    ],
    defaults: { held: 0, volume: 0, retired: false },
  },
  OrderLine: { omitted: ["price"] },
  HoldLine: { omitted: ["price"] },
  Order: {
    omitted: [...redundantFields, "order_number", "type"],
    alwaysPresent: ["reference", "customer", "cancelledAt"],
    defaults: { returns: [], refundedMinor: 0 },
    computed: {
      // A published system's tiers answer an order with `order_number` alone.
      number: `f.integer(from, "number" in from ? "number" : "order_number")`,
      side: `f.side(from, "type")`,
      at: "String(from.at)",
      grandTotalMinor: `f.integer(from, "grandTotalMinor" in from ? "grandTotalMinor" : "totalMinor")`,
      secret: secretFieldExpression,
    },
  },
  Hold: {
    omitted: redundantFields,
    alwaysPresent: ["reference", "customer", "endedAt", "order"],
  },
  Webhook: {
    omitted: ["addedAt", "failingSince"],
    alwaysPresent: ["error"],
    computed: { secret: secretFieldExpression },
  },
  PackingOrder: {},
  ImportedParcels: {},
  Imported: {
    omitted: ["dryRun", "keptStocks", "problemCount", "warningCount", "changes", "encoding", "columns"],
    defaults: { warnings: [] },
  },
  FileProblem: { alwaysPresent: ["line"] },
  FileWarning: { alwaysPresent: ["line"] },
  Actor: { alwaysPresent: ["keyId", "buyer"] },
  MovementDetails: {},
  StockMovement: { defaults: { held: 0 } },
  Sale: { omitted: ["available", "held", "waiting"], defaults: { admitted: 0, buyers: 0 } },
  SalesReport: { hasSums: true },
  CashBookRow: {},
  Purchase: {},
  CopiedPurchase: {},
  Place: {},
  Admission: {},
  SaleWarning: {},
  ItemDefaults: {},
  ReleasedHolds: {},
  RemovedEntries: {},
};

const referencedSchemaName = ({ $ref }: Schema): string =>
  present($ref?.split("/").at(-1), "a reference to a schema");
const enumValuesOf = (schema?: Schema): readonly string[] =>
  schema?.enum ?? (schema?.const ? [schema.const] : []);
const capitalise = (word: string): string => word.replace(/^./, (first) => first.toUpperCase());
const formatObjectLiteral = (lines: readonly string[], indent = ""): string =>
  `{\n${lines.map((line) => `${indent}  ${line},\n`).join("")}${indent}}`;

export function generateParsers(schemas: Readonly<Record<string, Schema>>): string {
  /** The generated declarations, keyed by name. Each comes after the declarations that it uses. */
  const declarations = new Map<string, string>();
  const named = (name: string): Schema => present(schemas[name], `the schema ${name}`);

  /**
   * Returns the source code of a parser for one field, built from the helpers in src/client/fields.ts. If the field is
   * an inline object, its parser function is named after `name`.
   */
  function fieldParser(schema: Schema, name: string, hasSums = false): string {
    const words = enumValuesOf(schema);
    if (words.length > 0) return `f.word<${words.map((word) => `"${word}"`).join(" | ")}>`;
    if (schema.$ref) return `f.nested(${objectParser(referencedSchemaName(schema))})`;
    if (schema.properties) return `f.nested(${objectParser(name, schema, { hasSums })})`;
    if (schema.items) return `f.each(${fieldParser(schema.items, name, hasSums)})`;

    if (schema.additionalProperties === true) return 'f.nested((value) => f.fields(value, "an object"))';
    if (schema.additionalProperties?.type === "string") return "f.textMap";
    if (Array.isArray(schema.type)) return "f.scalar";
    if (schema.type === "string") return "f.text";
    if (schema.type === "boolean") return "f.flag";
    if (schema.type === "integer" && !hasSums) return "f.integer";
    if (schema.type === "integer" || schema.type === "number") return "f.number";
    throw new Error(`The client cannot parse ${name}: ${JSON.stringify(schema)}. Extend fieldParser.`);
  }

  /** Generates the parser function for an object schema, and returns the function's name. */
  function objectParser(
    name: string,
    schema = named(name),
    differences = overridesByReplySchema[name] ?? {},
  ): string {
    const { omitted, alwaysPresent, defaults = {}, computed = {}, hasSums } = differences;
    const members = Object.entries(computed).map(([field, expression]) => `${field}: ${expression}`);
    const optionalMembers: string[] = [];
    for (const [field, inner] of Object.entries(present(schema.properties, `the fields of ${name}`))) {
      if (omitted?.includes(field) || field in computed) continue;
      const parser = fieldParser(inner, `${name}_${field}`, hasSums);
      const read = `${parser}(from, "${field}")`;
      if (alwaysPresent?.includes(field))
        members.push(`${field}: f.optional${capitalise(read.slice("f.".length))}`);
      else if (field in defaults)
        members.push(`${field}: from.${field} === undefined ? ${JSON.stringify(defaults[field])} : ${read}`);
      else if (schema.required?.includes(field)) members.push(`${field}: ${read}`);
      else optionalMembers.push(`${field}: ${parser}`);
    }
    if (optionalMembers.length > 0) {
      declarations.set(
        `optionalOf${name}`,
        `export const optionalOf${name} = ${formatObjectLiteral(optionalMembers)};`,
      );
      members.push(`...f.optionalFields(from, optionalOf${name})`);
    }
    const body = `  const from = f.fields(value, "${name.replaceAll("_", ".")}");\n  return ${formatObjectLiteral(members, "  ")};`;
    declarations.set(name, `export function parse${name}(value: unknown) {\n${body}\n}`);
    return `parse${name}`;
  }

  for (const name of Object.keys(overridesByReplySchema)) objectParser(name);

  const common = { omitted: ["id", "position", "at", "stock", "by", "note", "movement"] };
  const changes = present(named("Change").oneOf, "the kinds of changes")
    .map(referencedSchemaName)
    .map(
      (name) => `"${enumValuesOf(named(name).properties?.kind)}": ${objectParser(name, named(name), common)}`,
    );

  const errors = present(named("ErrorDetails").oneOf, "the kinds of errors").map(referencedSchemaName);
  const refusals = errors.map((name) => {
    const {
      code: _code,
      message: _message,
      plainMessage: _plain,
      reason,
      ...facts
    } = named(name).properties ?? {};
    const parsers = Object.entries(facts).map(
      ([field, inner]) => `${field}: ${fieldParser(inner, `${name}_${field}`, true)}`,
    );
    const required = Object.keys(facts).filter((field) => named(name).required?.includes(field));
    return `"${enumValuesOf(reason)}": { parsers: {${parsers.join(", ")}}, required: ${JSON.stringify(required)} }`;
  });

  return [
    '/** Generated by `npm run api-types` from the descriptions of the routes. */\nimport * as f from "./fields.ts";',
    ...declarations.values(),
    `/** Parsers for the fields that are specific to each kind of change. */\nexport const changeParsers = ${formatObjectLiteral(changes)};`,
    `/** The fields that explain a refusal, keyed by its reason. */\nexport const refusalDetails = ${formatObjectLiteral(refusals)} as const;\n`,
  ].join("\n\n");
}
