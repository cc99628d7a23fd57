/**
 * Validates a mapping file, which describes a server's requests and replies as templates (see
 * docs/course/your-own-server.md#check-your-own-server). The checks ensure that `bazaar shop` can fill in each request, and that each reply
 * contains the values that `shop` compares.
 */
import * as v from "valibot";
import { placeholdersIn } from "../../../published/wires/codec/template.ts";
import { nearest } from "../../../src/lib/nearest.ts";

/**
 * The maximum nesting depth of a mapping file, which keeps the recursion over its templates from overflowing the stack.
 */
const maxNestingDepth = 32;

function strictObjectSchema<Entries extends v.ObjectEntries>(entries: Entries) {
  return v.strictObject(entries, ({ expected, input }) => {
    if (expected === "never") return `is unknown; the fields here are ${Object.keys(entries).join(", ")}`;
    return input === undefined ? "is missing" : "must be an object";
  });
}

function integerSchema(min: number, max: number) {
  const message = `must be an integer from ${min} to ${max}`;
  return v.pipe(
    v.number(message),
    v.check((n) => Number.isInteger(n) && n >= min && n <= max, message),
  );
}

const printableTextSchema = v.pipe(
  v.string("must be a text in quotes"),
  v.regex(/^[^\p{Cc}\p{Cs}]+$/u, "must be printable, and not empty"),
);

/** Extends a schema so that its value may contain only the given placeholders. */
function withAllowedPlaceholders<Schema extends v.GenericSchema>(allowed: readonly string[], schema: Schema) {
  const unknownIn = (value: unknown) => placeholdersIn(value).find((name) => !allowed.includes(name));
  return v.pipe(
    schema,
    v.check(
      (value: v.InferOutput<Schema>) => unknownIn(value) === undefined,
      ({ input }) => {
        const name = unknownIn(input) ?? "";
        return `cannot contain {${name}}; use {${nearest(name, allowed) ?? allowed.join("}, {")}}`;
      },
    ),
  );
}

const requestLine = v.pipe(
  printableTextSchema,
  v.regex(
    /^(GET|POST) \/[!-~]*$/,
    'must be GET or POST and a path in ASCII without spaces, such as "GET /stocks/{name}"',
  ),
);

/**
 * The schema fields for one API call in a mapping. `sent` lists the placeholders that its request may use, and
 * `received` those of its reply.
 */
function callSchemaFields(sent: readonly string[], received: readonly string[]) {
  return {
    request: withAllowedPlaceholders(sent, requestLine),
    json: v.optional(withAllowedPlaceholders(sent, v.record(v.string(), v.unknown(), "must be an object"))),
    form: v.optional(
      withAllowedPlaceholders(sent, v.record(v.string(), printableTextSchema, "must be an object")),
    ),
    reply: withAllowedPlaceholders([...received, "*"], v.unknown()),
  };
}

const errorReplies = v.optional(
  v.array(
    strictObjectSchema({
      status: integerSchema(200, 599),
      reply: withAllowedPlaceholders(["reason", "*"], v.unknown()),
    }),
    "must be a list",
  ),
);

const itemPlaceholders = ["name", "quantity", "price", "price?", "volume", "title", "topic"];
const orderPlaceholders = ["number", "name", "quantity", "type", "title"];

const mappingSchema = strictObjectSchema({
  items: v.pipe(
    v.array(printableTextSchema, "must be a list of names"),
    v.check(
      (names) => names.length > 0 && new Set(names).size === names.length,
      "must name at least one item, and none twice",
    ),
  ),
  types: v.optional(
    v.pipe(
      strictObjectSchema({ buy: printableTextSchema, sell: printableTextSchema }),
      v.check(
        ({ buy, sell }) => buy.toLowerCase() !== sell.toLowerCase(),
        "must have two different spellings",
      ),
    ),
  ),
  restock: v.optional(
    v.pipe(
      strictObjectSchema({ when: integerSchema(0, 1e9), to: integerSchema(1, 1e9) }),
      v.check(({ when, to }) => to > when, 'must have a "to" above its "when"'),
    ),
  ),
  lookup: strictObjectSchema({ ...callSchemaFields(["name"], itemPlaceholders), missing: errorReplies }),
  search: v.optional(strictObjectSchema(callSchemaFields(["topic"], itemPlaceholders))),
  order: strictObjectSchema({
    ...callSchemaFields(["name", "quantity", "quantity:text", "type"], orderPlaceholders),
    outOfStock: errorReplies,
    refused: errorReplies,
  }),
  query: v.optional(
    strictObjectSchema({ ...callSchemaFields(["number"], orderPlaceholders), missing: errorReplies }),
  ),
});

export type Mapping = v.InferOutput<typeof mappingSchema>;
export type MappedCall = NonNullable<Mapping["search"]>;
export type ErrorReplies = v.InferOutput<typeof errorReplies>;

/** Lists the placeholders, such as `name` and `quantity`, that occur in a call's request. */
export function sentPlaceholders({ request, json, form }: MappedCall): string[] {
  return placeholdersIn([request, json, form]).map((name) => name.replace(":text", ""));
}

function findCallProblems(
  path: string,
  call: MappedCall | undefined,
  sent: string,
  needed: readonly string[],
): string[] {
  if (call === undefined) return [];
  const received = placeholdersIn(call.reply).filter((name) => name !== "*");
  const repeated = received.find((name, i) => received.indexOf(name) !== i);
  return [
    !sentPlaceholders(call).includes(sent) && `${path} must send {${sent}}`,
    call.json && call.form && `${path} has both "json" and "form"; remove one of them`,
    (call.json ?? call.form) &&
      call.request.startsWith("GET") &&
      `${path}.request must be a POST, because it has a body`,
    repeated && `${path}.reply contains {${repeated}} twice; remove one of them`,
    ...needed.map((name) => !received.includes(name) && `${path}.reply must contain {${name}}`),
  ].filter((problem) => typeof problem === "string");
}

function isDeeperThan(depth: number, value: unknown): boolean {
  if (typeof value !== "object" || value === null) return false;
  return depth === 0 || Object.values(value).some((member) => isDeeperThan(depth - 1, member));
}

/**
 * Validates a parsed mapping file. Returns the mapping, or a list of error messages that each begin with the path of a
 * field.
 */
export function parseMapping(value: unknown): Mapping | string[] {
  if (isDeeperThan(maxNestingDepth, value))
    return [`the file is nested more than ${maxNestingDepth} levels deep`];
  const parsed = v.safeParse(mappingSchema, value);
  if (!parsed.success)
    return parsed.issues.map((issue) => `${v.getDotPath(issue) ?? "the file"} ${issue.message}`);
  const { lookup, search, order, query } = parsed.output;
  const problems = [
    ...findCallProblems("lookup", lookup, "name", search ? ["quantity", "topic"] : ["quantity"]),
    ...findCallProblems("search", search, "topic", ["name", "quantity", "topic"]),
    ...findCallProblems("order", order, "name", query ? ["number"] : []),
    ...findCallProblems("query", query, "number", sentPlaceholders(order)),
  ];
  return problems.length === 0 ? parsed.output : problems;
}
