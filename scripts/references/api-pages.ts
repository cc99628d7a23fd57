/** The references of requests, objects and errors, from the description that `GET /openapi.json` serves. */

import { errorKinds } from "../../src/api/http/feature-api.ts";
import { commonErrors } from "../../src/api/http/request/problem.ts";
import { describeApi } from "../../src/api/openapi/openapi.ts";
import { featureApis } from "../../src/api/routes/index.ts";
import { present } from "../../src/lib/assert.ts";
import { operationRoutes } from "../../src/processes/frontend/server/operations.ts";
import { type Blocks, code, prose, table } from "./blocks.ts";
import { alternatives, fieldRows, nameOf, type Schema, typeOf } from "./schema-text.ts";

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
  /** The description of an error's status lists its reasons. */
  readonly responses: Readonly<Record<string, { readonly description: string; readonly content: Content }>>;
}

interface Api {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  readonly components: {
    readonly schemas: Readonly<Record<string, Schema>>;
    readonly headers: Readonly<Record<string, { readonly description: string }>>;
  };
}

const apis = [...featureApis, { routes: operationRoutes }];
const { paths, components } = describeApi(apis, { resource: "stocks" }) as unknown as Api;
const kinds = errorKinds(apis);

const fieldTable = (schema: Schema): string => table(["field", "type", "meaning"], fieldRows(schema));

/** The schemas that a union refers to, by their names. */
function membersOf(union: Schema | undefined): ReadonlyMap<string, Schema> {
  const names = present(union?.oneOf, "a union").map(({ $ref = "" }) => nameOf($ref));
  return new Map(names.map((name) => [name, present(components.schemas[name], name)]));
}

const errors = membersOf(components.schemas.Error?.properties?.error);
const changes = membersOf(components.schemas.Change);

function describeContent(label: string, content: Content): Blocks {
  const { "application/json": json, ...others } = content;
  const types = Object.keys(others).map(code).join(" or ");
  if (json === undefined)
    return [`**${label}:** ${types}. ${prose(Object.values(others)[0]?.schema.description ?? "")}`.trim()];
  const { data, next } = json.schema.properties ?? {};
  const inner = data ?? json.schema;
  if (inner.properties && Object.keys(inner.properties).length === 0) return [];
  const what = `${typeOf(inner)}${data ? " in `data`" : ""}${next ? ", and `next`" : ""}`;
  return [`**${label}:** ${what}${types && `; or ${types}`}.`, fieldTable(inner)];
}

/** Every read has them; docs/api.md explains them. */
const freshness = ["consistency", "atLeast"];

/** Reasons that say something about this request in particular. */
const isParticular = (reason: string): boolean =>
  kinds.has(reason) &&
  (reason.endsWith("-not-found") || !commonErrors.some((kind) => kind.reason === reason));

function describeRequest(
  name: string,
  { summary, description, parameters, requestBody, responses }: Operation,
): Blocks {
  const query = parameters.filter((parameter) => parameter.in === "query");
  const own = query.filter((parameter) => !freshness.includes(parameter.name));
  const reasons = Object.values(responses)
    .flatMap((response) => response.description.split(", "))
    .filter(isParticular);
  return [
    `### ${code(name)}`,
    prose(summary),
    prose(description) +
      (own.length < query.length
        ? " It takes the parameters of [freshness](../api.md#how-fresh-is-a-read)."
        : ""),
    table(
      ["parameter", "type", "meaning"],
      own.map(({ name, schema, description = "" }) => [code(name), typeOf(schema), prose(description)]),
    ),
    ...(requestBody ? describeContent("Body", requestBody.content) : []),
    ...describeContent("Reply", present(responses[200], `the reply of ${name}`).content),
    reasons.length === 0 ? "" : `**[Errors](errors.md):** ${reasons.map(code).join(", ")}.`,
  ];
}

function requestsPage(): Blocks {
  const requests = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => ({
      name: `${method.toUpperCase()} ${path}`,
      operation,
    })),
  );
  return [
    "# Requests",
    "[HTTP API](../api.md) has examples, and the rules for all requests. `stocks` stands for the market's word for its items. A field with `?` may be absent. Errors that any request may get, such as `malformed`, are not repeated for each.",
    ...[...Map.groupBy(requests, ({ operation }) => operation["x-topic"])].flatMap(([topic, ofTopic]) => [
      `## ${topic}`,
      ...ofTopic.flatMap(({ name, operation }) => describeRequest(name, operation)),
    ]),
    "## Reply headers",
    table(
      ["header", "meaning"],
      Object.entries(components.headers).map(([name, { description }]) => [code(name), prose(description)]),
    ),
  ];
}

/** The fields that all kinds of change have, and then those of each kind. */
function describeChanges(): Blocks {
  const all = [...changes.values()].map((change) => fieldRows(change));
  const isCommon = ([field]: readonly string[]): boolean =>
    all.every((rows) => rows.some(([other]) => other === field));
  const isKind = ([field]: readonly string[]): boolean => field === "`kind`";
  const ownRows = all.flatMap((rows) => {
    const [, kind = ""] = rows.find(isKind) ?? [];
    const [first = ["", "", ""], ...others] = rows.filter((row) => !isCommon(row));
    return [[kind, ...first], ...others.map((row) => ["", ...row])];
  });
  return [
    "Every change in [the feed](../api.md#following-changes) has these fields:",
    table(
      ["field", "type", "meaning"],
      (all[0] ?? []).filter((row) => isCommon(row) && !isKind(row)),
    ),
    "Its `kind` tells which others it has. Later versions may add kinds.",
    table(["kind", "field", "type", "meaning"], ownRows),
  ];
}

function objectsPage(): Blocks {
  const names = Object.keys(components.schemas).filter(
    (name) => name !== "Error" && !errors.has(name) && !changes.has(name),
  );
  return [
    "# Objects",
    "The bodies and replies of [the requests](requests.md). A field with `?` may be absent. Later versions may add fields to replies.",
    ...names.sort().flatMap((name) => {
      const schema = present(components.schemas[name], name);
      const blocks =
        name === "Change"
          ? describeChanges()
          : [prose(schema.description ?? ""), alternatives(schema), fieldTable(schema)];
      return [`## ${name}`, ...blocks];
    }),
  ];
}

function errorsPage(): Blocks {
  const sorted = [...kinds.values()].sort((a, b) => a.status - b.status || (a.reason < b.reason ? -1 : 1));
  return [
    "# Errors",
    "Every error has `code`, which is its status, `reason` and `message`. [HTTP API](../api.md#errors) has an example, and says after which errors a request may have taken effect.",
    table(
      ["status", "reason", "meaning"],
      sorted.map(({ status, reason, meaning, facts = {} }) => {
        const fields = Object.keys(facts).map(code).join(", ");
        return [String(status), code(reason), prose(meaning) + (fields && ` Further fields: ${fields}.`)];
      }),
    ),
  ];
}

export const apiPages = (): Readonly<Record<string, Blocks>> => ({
  "requests.md": requestsPage(),
  "objects.md": objectsPage(),
  "errors.md": errorsPage(),
});
