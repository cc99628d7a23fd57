/**
 * Generates the reference pages for requests, objects and errors from the OpenAPI description (`GET /openapi.json`).
 */

import { collectErrorKinds } from "../../src/api/http/feature-api.ts";
import { commonErrors } from "../../src/api/http/request/problem.ts";
import { describeApi } from "../../src/api/openapi/openapi.ts";
import { featureApis } from "../../src/api/routes/index.ts";
import { present } from "../../src/lib/assert.ts";
import { operationalRoutes } from "../../src/processes/frontend/server/operations.ts";
import { inlineCode, type MarkdownBlocks, markdownTable, toMarkdown } from "./blocks.ts";
import { exampleBlock } from "./examples.ts";
import { meaningOf } from "./field-meanings.ts";
import { describeAlternatives, describeType, fieldRows, type Schema, schemaNameOf } from "./schema-text.ts";
import { createTableWriter, frequentRows, type Row, type TableWriter } from "./shared-rows.ts";

type Content = Readonly<Record<string, { readonly schema: Schema }>>;

interface Parameter {
  readonly name: string;
  readonly in: string;
  readonly description?: string;
  readonly schema: Schema;
}

interface Operation {
  readonly "x-topic": string;
  readonly summary: string;
  /** Who may call it. */
  readonly description: string;
  readonly parameters: readonly Parameter[];
  readonly requestBody?: { readonly content: Content };
  /** The replies, keyed by status. For an error status, `description` lists the possible reasons. */
  readonly responses: Readonly<Record<string, { readonly description: string; readonly content: Content }>>;
}

interface Api {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  readonly components: {
    readonly schemas: Readonly<Record<string, Schema>>;
    readonly headers: Readonly<Record<string, { readonly description: string }>>;
  };
}

const apis = [...featureApis, { routes: operationalRoutes }];
const { paths, components } = describeApi(apis, { resource: "items" }) as unknown as Api;
const errorsByReason = collectErrorKinds(apis);

/** Fills in the meanings that the schema of the object or route `owner` leaves out. */
const withMeanings = (owner: string, rows: readonly Row[]): readonly Row[] =>
  rows.map(([path = "", type = "", meaning]) => [path, type, meaning || meaningOf(owner, path)]);

const anchorOf = (route: string): string =>
  route
    .toLowerCase()
    .replace(" ", "-")
    .replace(/[^\w-]/g, "");

const linkToRoute = (route: string): string => `[${inlineCode(route)}](#${anchorOf(route)})`;

/** Resolves the members of a `oneOf` union to their schemas, keyed by schema name. */
function resolveUnionMembers(union: Schema | undefined): ReadonlyMap<string, Schema> {
  const names = present(union?.oneOf, "a union").map(({ $ref = "" }) => schemaNameOf($ref));
  return new Map(names.map((name) => [name, present(components.schemas[name], name)]));
}

const errorSchemas = resolveUnionMembers(components.schemas.ErrorDetails);
const changeSchemas = resolveUnionMembers(components.schemas.Change);

function describeContent(
  route: string,
  label: string,
  content: Content,
  fieldTable: TableWriter,
): MarkdownBlocks {
  const { "application/json": json, ...others } = content;
  const types = Object.keys(others).map(inlineCode).join(" or ");
  if (json === undefined)
    return [
      `**${label}:** ${types}. ${toMarkdown(Object.values(others)[0]?.schema.description ?? "")}`.trim(),
    ];
  const { data, next } = json.schema.properties ?? {};
  const inner = data ?? json.schema;
  if (inner.properties && Object.keys(inner.properties).length === 0) return [];
  const what = `${describeType(inner)}${label === "Reply" && !data ? ", which is not wrapped in a field `data`" : ""}${next ? ", with the field `next` for requesting the next page" : ""}`;
  return [
    `**${label}:** ${what}.${types && ` With the parameter \`format\`, the reply is a ${types} file instead.`}`,
    ...fieldTable(linkToRoute(route), `The ${label.toLowerCase()}`, withMeanings(route, fieldRows(inner))),
  ];
}

/** Query parameters that many read routes accept. docs/build/api.md explains them once, so the routes only link there. */
const freshnessParameters = ["consistency", "atLeast"];

/** Whether to list this error reason under each route that returns it. Errors that any request may get are left out. */
const isRouteSpecificError = (reason: string): boolean =>
  errorsByReason.has(reason) &&
  (reason.endsWith("-not-found") || !commonErrors.some((kind) => kind.reason === reason));

const rowOfParameter = ({ name, schema, description = "" }: Parameter): readonly string[] => [
  inlineCode(name),
  describeType(schema),
  toMarkdown(description),
];

const requests = Object.entries(paths).flatMap(([path, methods]) =>
  Object.entries(methods).map(([method, operation]) => ({
    name: `${method.toUpperCase()} ${path}`,
    operation,
  })),
);

const reasonsOf = ({ responses }: Operation): readonly string[] =>
  Object.values(responses)
    .flatMap((response) => response.description.split(", "))
    .filter(isRouteSpecificError);

/** A shorter list of errors is easier to read in place than behind a link. */
const linkedReasonsMin = 9;

/** Lists a request's errors. If they include the whole, long list of an earlier request, it links to that. */
function describeErrors(operation: Operation): string {
  const reasons = reasonsOf(operation);
  const base = requests.find((other) => {
    const shared = reasonsOf(other.operation);
    return shared.length >= linkedReasonsMin && shared.every((reason) => reasons.includes(reason));
  });
  const parts =
    base === undefined || base.operation === operation
      ? reasons.map(inlineCode)
      : [
          ...reasons.filter((reason) => !reasonsOf(base.operation).includes(reason)).map(inlineCode),
          `and all errors of ${linkToRoute(base.name)}`,
        ];
  return parts.length === 0 ? "" : `**[Errors](errors.md):** ${parts.join(", ").replace(/^and /, "")}.`;
}

/** Equal for requests that differ at most in their path and reply. */
const behaviourOf = (operation: Operation): string =>
  JSON.stringify([operation.summary, operation.parameters, operation.requestBody, reasonsOf(operation)]);

function describeRequest(
  name: string,
  operation: Operation,
  fieldTable: TableWriter,
  parameterTable: TableWriter,
): MarkdownBlocks {
  const { summary, description, parameters, requestBody, responses } = operation;
  const accessAndExample = [`**Access:** ${description}`, exampleBlock(name)];
  const describeReply = (): MarkdownBlocks =>
    describeContent(name, "Reply", present(responses[200], `the reply of ${name}`).content, fieldTable);
  const first =
    requests.find((other) => behaviourOf(other.operation) === behaviourOf(operation))?.name ?? name;
  if (first !== name)
    return [
      `### ${inlineCode(name)}`,
      `This request has the same body, effect and errors as ${linkToRoute(first)}.`,
      ...accessAndExample,
      ...describeReply(),
    ];
  const query = parameters.filter((parameter) => parameter.in === "query");
  const own = query.filter((parameter) => !freshnessParameters.includes(parameter.name));
  return [
    `### ${inlineCode(name)}`,
    toMarkdown(summary),
    ...accessAndExample,
    own.length < query.length
      ? "With the parameters `consistency` and `atLeast`, you can choose [how fresh the reply must be](../build/api.md#how-fresh-is-a-read)."
      : "",
    ...parameterTable(linkToRoute(name), "This request", own.map(rowOfParameter)),
    ...(requestBody ? describeContent(name, "Body", requestBody.content, fieldTable) : []),
    ...describeReply(),
    describeErrors(operation),
  ];
}

function requestsPage(fieldTable: TableWriter): MarkdownBlocks {
  const parameterTable = createTableWriter(["parameter", "type", "meaning"]);
  return [
    "# Requests",
    "This page lists every request. [HTTP API](../build/api.md) has the rules that they share. Send bodies with `Content-Type: application/json`. A JSON reply has its result in `data`.",
    "A field with `?` may be absent, and [Objects](objects.md) explains the types. Errors that any request may get, such as `malformed`, are not listed under the individual requests.",
    "Send your key as `Authorization: Bearer SECRET`. A market's *access* is `open`, `shop` or `private`, and decides what callers may do without a key. `bazaar init` chooses `shop`, so in such a market you can ignore what this page says about `open`. [Access](../build/access.md) explains keys, scopes and buyers' tokens.",
    "The examples were recorded from a shop that `bazaar init` created, with an `admin` key. Your market's paths may have a different word in place of `items`, such as `stocks`. In the examples, `…` replaces values that differ from run to run, and the rest of a long list.",
    ...[...Map.groupBy(requests, ({ operation }) => operation["x-topic"])].flatMap(([topic, ofTopic]) => [
      `## ${topic}`,
      ...ofTopic.flatMap(({ name, operation }) =>
        describeRequest(name, operation, fieldTable, parameterTable),
      ),
    ]),
    "## Reply headers",
    markdownTable(
      ["header", "meaning"],
      Object.entries(components.headers).map(([name, { description }]) => [
        inlineCode(name),
        toMarkdown(description),
      ]),
    ),
  ];
}

/**
 * Documents the change feed's entries: first the fields that all kinds of change share, then the extra fields of each
 * kind.
 */
function describeChanges(fieldTable: TableWriter): MarkdownBlocks {
  const all = [...changeSchemas.values()].map((change) => fieldRows(change));
  const isCommon = ([field]: readonly string[]): boolean =>
    all.every((rows) => rows.some(([other]) => other === field));
  const isKind = ([field]: readonly string[]): boolean => field === "`kind`";
  const isNestedInOriginal = ([field = ""]: readonly string[]): boolean => /^`original\.\w+\./.test(field);
  const ownRows = (rows: readonly Row[]): readonly Row[] =>
    rows.filter((row) => !isCommon(row) && !isNestedInOriginal(row));
  const kindsByFields = Map.groupBy(all, (rows) =>
    ownRows(rows)
      .map(([field]) => field)
      .join(", "),
  );
  const distinctRows = new Map(all.flatMap(ownRows).map((row) => [row.join(), row]));
  const table = (subject: string, rows: readonly Row[]): MarkdownBlocks =>
    fieldTable(describeType({ $ref: "Change" }), subject, withMeanings("Change", rows));
  return [
    "Every change in [the feed](../build/api.md#following-changes) has these fields:",
    ...table(
      "Every change",
      (all[0] ?? []).filter((row) => isCommon(row) && !isKind(row)),
    ),
    "A change's `kind` determines which further fields it has, as the next table shows. Later versions of Bazaar may add kinds.",
    markdownTable(
      ["kind", "fields"],
      [...kindsByFields].map(([fields, kinds]) => [
        kinds.map((rows) => rows.find(isKind)?.[1]).join(", "),
        fields || "none",
      ]),
    ),
    ...table("Depending on its kind, a change", [...distinctRows.values()]),
  ];
}

/** The objects that readers need most. Their tables are complete. */
const mainObjects = ["Order", "Item", "NewOrder", "NewItem"];

/** The objects that describe a shared field, in order of preference. */
const baseObjects = [
  ...mainObjects,
  "Hold",
  "OrderRefund",
  "OrderReturn",
  "Fulfillment",
  "NewReturn",
  "Key",
  "Location",
  "Sale",
];

function objectsPage(fieldTable: TableWriter): MarkdownBlocks {
  const names = Object.keys(components.schemas)
    .filter((name) => !name.startsWith("Error") && !errorSchemas.has(name) && !changeSchemas.has(name))
    .sort();
  const describeObject = (name: string): MarkdownBlocks => {
    if (name === "Change") return describeChanges(fieldTable);
    const schema = present(components.schemas[name], name);
    return [
      toMarkdown(schema.description ?? ""),
      describeAlternatives(schema),
      ...fieldTable(
        describeType({ $ref: name }),
        "This object",
        withMeanings(name, fieldRows(schema)),
        mainObjects.includes(name),
      ),
    ];
  };
  const allRows = names.flatMap((name) =>
    withMeanings(name, fieldRows(present(components.schemas[name], name))),
  );
  const common = fieldTable("[Common](objects.md#common)", "An object", frequentRows(allRows, 5));
  const sections = new Map(
    [...new Set([...baseObjects, ...names])].map((name) => [name, describeObject(name)]),
  );
  return [
    "# Objects",
    "This page describes the objects in the bodies and replies of [the requests](requests.md). A field with `?` may be absent. Later versions may add fields to replies.",
    "The type text(128) has up to 128 characters, and list(100) up to 100 elements. Amounts that end in `Minor` are in the currency's smallest unit. A field that several objects share is described once, and the other objects link to that description. Where a shared field has a different type, that type is given in parentheses after the field's name. If a request accepts `null` for a field, sending `null` removes the field's value.",
    "## Common",
    "These fields mean the same in many objects, whose sections link here.",
    ...common,
    ...names.flatMap((name) => [`## ${name}`, ...present(sections.get(name), name)]),
  ];
}

function errorsPage(): MarkdownBlocks {
  const sorted = [...errorsByReason.values()].sort(
    (a, b) => a.status - b.status || (a.reason < b.reason ? -1 : 1),
  );
  return [
    "# Errors",
    "Every error has the fields `code` (its HTTP status), `reason` and `message`. Some errors have further fields, which the table names. [HTTP API](../build/api.md#errors) has an example, and says after which errors a request may have taken effect.",
    markdownTable(
      ["status", "reason", "meaning"],
      sorted.map(({ status, reason, meaning, facts = {} }) => {
        const fields = new Intl.ListFormat("en-GB").format(Object.keys(facts).map(inlineCode));
        const noun = Object.keys(facts).length === 1 ? "field" : "fields";
        return [
          String(status),
          inlineCode(reason),
          toMarkdown(meaning) + (fields && ` (Possible ${noun} of this error: ${fields}.)`),
        ];
      }),
    ),
  ];
}

export function apiPages(): Readonly<Record<string, MarkdownBlocks>> {
  const fieldTable = createTableWriter(["field", "type", "meaning"]);
  // The objects come first, so that requests refer to their fields.
  return {
    "objects.md": objectsPage(fieldTable),
    "requests.md": requestsPage(fieldTable),
    "errors.md": errorsPage(),
  };
}
