/** Builds the OpenAPI 3.1 document for `GET /openapi.json` from the declarations of the routes. */

import { schema } from "../../app/schema.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { dialectNames } from "../../protocol/dialects.ts";
import type { Dialect } from "../dialects/dialect.ts";
import { collectErrorKinds, type FeatureApi } from "../http/feature-api.ts";
import type { AccessRule } from "../http/request/caller.ts";
import type { ErrorKind, Reason } from "../http/request/problem.ts";
import { requestIdPattern } from "../http/request/request-id.ts";
import { type Route, replySchemasByMediaType } from "../http/route.ts";
import { actorReply, movementReply } from "../http/schemas/actor-reply.ts";
import { describe, type Entries, type Fields, optional, type Reader } from "../http/schemas/reader.ts";
import {
  array,
  integer,
  namedSchema,
  rawJsonSchema,
  reply,
  string,
  stringEnum,
  timestamp,
} from "../http/schemas/replies.ts";
import { adaptForGenerators } from "./for-generators.ts";
import { convertToJsonSchema, type NamedSchemas } from "./json-schema.ts";
import { groupByTopic } from "./topics.ts";

export interface DescribedMarket {
  readonly resource: string;
  readonly dialect?: Dialect | undefined;
}

const replyHeaderDescriptions = {
  "Server-Timing":
    "How many milliseconds the request took in the front-end (`frontend`), the order replica (`order`) and the catalog (`catalog`).",
  "Bazaar-Position": "The reply shows the market as it was at this position in its sequence of commands.",
  "X-Cache":
    "`hit` means that the front-end's cache had the answer, `miss` that it did not, and `bypass` that the cache was not used. A cached reply is as up to date as an uncached one.",
  "Idempotency-Key":
    "The key with which you can safely repeat the request, for example if its outcome is unknown (status 504). If you sent no key, Bazaar generates one. Unlike your own keys, a generated key expires within a second of a reply with status 200. However, a batch can get status 200 although some of its orders got 503 or 504. Its key then stays valid, so that you can repeat the batch.",
  "Idempotent-Replayed":
    "It is `true` if the reply is the stored answer to an earlier attempt at this request. This can happen even if you sent the request only once, because the front-end retries too.",
  Link: 'If the reply has the field `next`, this header links to the next page, in the form `<URL>; rel="next"`. The URL is relative to the one that you requested.',
  "X-Request-Id":
    "The id that you sent in this header, which error replies repeat too. If you sent none and the market runs with `--access-log`, Bazaar generates an id.",
} as const;

function replyHeaderNames({
  changes,
  query,
  hasPosition,
}: Route<never>): readonly (keyof typeof replyHeaderDescriptions)[] {
  if (changes) return ["Server-Timing", "Bazaar-Position", "Idempotency-Key", "Idempotent-Replayed"];
  if (query) return ["Server-Timing", "Bazaar-Position", "X-Cache"];
  return hasPosition ? ["Server-Timing", "Bazaar-Position"] : ["Server-Timing"];
}

function isPagedList({ method, reply }: Route<never>): boolean {
  const { properties = {} } = convertToJsonSchema(replySchemasByMediaType(reply)["application/json"] ?? {});
  return method === "GET" && "next" in (properties as Fields);
}

const idempotencyKeyParameter = {
  name: "Idempotency-Key",
  in: "header",
  description: "Makes a retry safe. The reply returns it, or a new key if the request had none.",
  schema: { type: "string", minLength: 1, maxLength: requestLimits.keyCharacters },
};

const requestIdParameter = {
  name: "X-Request-Id",
  in: "header",
  description: `Names the request in its reply and in the access log. It is ignored unless it matches \`${requestIdPattern.source}\`.`,
  schema: { type: "string" },
};

const toPascalCase = (name: string): string =>
  (name.match(/[a-z]+/gi) ?? []).map((word) => word.charAt(0).toUpperCase() + word.slice(1)).join("");

const toContentObject = (types: Readonly<Record<string, Reader>>): Fields =>
  Object.fromEntries(Object.entries(types).map(([type, schema]) => [type, { schema }]));

/** The schema of a discriminated union, whose members generated clients tell apart by `property`. */
const discriminatedUnion = (property: string, members: readonly Reader[]): Reader =>
  rawJsonSchema({ oneOf: members, description: `\`${property}\` tells which. Later versions may add more.` });

const plainMessage = optional(describe("`message` without its advice on HTTP, if it has any.", string));

function errorReplySchema(kinds: readonly ErrorKind[]): Reader {
  const members = kinds.map(({ reason, meaning, facts }) =>
    namedSchema(
      `${toPascalCase(reason)}Error`,
      describe(
        meaning,
        reply({ code: integer, reason: stringEnum(reason), message: string, plainMessage, ...facts }),
      ),
    ),
  );
  return reply({ error: namedSchema("ErrorDetails", discriminatedUnion("reason", members)) });
}

const accessErrors: readonly Reason[] = [
  "unauthorized",
  "invalid-token",
  "forbidden",
  "too-many-requests",
  "unavailable",
];
const bodyErrors: readonly Reason[] = ["too-large", "unsupported-media-type", "too-many-requests"];
const idempotencyErrors: readonly Reason[] = [
  "idempotency-key-reused",
  "idempotency-key-expired",
  "outcome-unknown",
];

/**
 * Every write route lists these statuses, even if it never sends them, because clients generated from an earlier
 * OpenAPI document may refer to them.
 */
const writeRouteStatuses = [404, 409];

function possibleErrorReasons(route: Route<never>): readonly string[] {
  const { allow, body, unreadBody, query, changes, errors = [], refusalsOf = [] } = route;
  const submitted: readonly string[] = [...(changes?.commands ?? []), ...refusalsOf];
  const commands = schema.commands.filter(({ name }) => submitted.includes(name));
  return [
    "malformed",
    ...(allow.strangers === "private" ? [] : accessErrors),
    ...((body ?? unreadBody) ? bodyErrors : []),
    ...(query?.atLeast ? ["position-lost"] : []),
    ...(changes ? idempotencyErrors : []),
    ...commands.flatMap(({ refusals }) => refusals.map(({ name }) => name)),
    ...errors.map((error) => (typeof error === "object" ? error.reason : error)),
  ];
}

/** All error replies share one schema, so that a generated client has one type to catch. Each lists its own reasons. */
function errorResponses(route: Route<never>, kinds: ReadonlyMap<string, ErrorKind>): Fields {
  const errors = possibleErrorReasons(route);
  const possible = [...kinds.values()].filter(({ reason }) => errors.includes(reason));
  const statuses = [...possible.map(({ status }) => status), ...(route.changes ? writeRouteStatuses : [])];
  const responses = statuses.map((status) => {
    const own = possible.filter((kind) => kind.status === status);
    const description = own.map(({ reason }) => reason).join(", ") || "Not sent by this version.";
    const schema = { $ref: "#/components/schemas/ErrorReply" };
    return [status, { description, content: { "application/json": { schema } } }];
  });
  return Object.fromEntries(responses);
}

function describeParameters({ path, parameter, query = {}, changes, body }: Route<never>): readonly object[] {
  const inQuery = Object.entries(query).map(([name, entry]) => {
    const { description, ...schema } = convertToJsonSchema(entry);
    return { name, in: "query", description, schema };
  });
  const inPath = parameter && {
    name: /:(\w+)/.exec(path)?.[1],
    in: "path",
    required: true,
    schema: parameter.schema,
  };
  return [
    ...inQuery,
    ...(inPath ? [inPath] : []),
    ...((changes ?? body) ? [idempotencyKeyParameter] : []),
    requestIdParameter,
  ];
}

const anonymousAccessTexts = {
  shop: " Unless the market's access is `private`, no key is needed.",
  open: " If the market's access is `open`, callers need no key.",
  tokenless:
    " If the market's access is `open`, callers need no key, unless a token in `BAZAAR_TOKEN` or `data/token` protects the market, or the request came through a proxy.",
  never: "",
} as const;

function describeAccessRule({ keys, buyers, strangers }: AccessRule): string {
  if (strangers === "private") return "Anybody may send this request, even without a key.";
  const scopes =
    keys === "any"
      ? "any API key"
      : `an API key with the scope ${[...keys, "admin"]
          .map((scope) => `\`${scope}\``)
          .join(", ")
          .replace(/, (?=\S+$)/, " or ")}`;
  const buyer = buyers
    ? ` A buyer's token is accepted too${keys === "any" ? "" : ", but only for that buyer's own data"}.`
    : "";
  return `Send this request with ${scopes}.${buyer}${anonymousAccessTexts[strangers]}`;
}

function describeOperation(route: Route<never>, path: string, errors: Fields): Fields {
  const body = route.body ? replySchemasByMediaType(route.body) : route.unreadBody;
  const sent = [...replyHeaderNames(route), ...(isPagedList(route) ? ["Link"] : []), "X-Request-Id"].map(
    (name) => [name, { $ref: `#/components/headers/${name}` }],
  );
  return {
    // For example, `getOrdersByNumber` for `GET /orders/:number`.
    operationId: route.method.toLowerCase() + toPascalCase(path.replace("/:", "/by-")),
    summary: route.summary,
    parameters: describeParameters(route),
    ...(body && { requestBody: { required: !route.isBodyOptional, content: toContentObject(body) } }),
    description: describeAccessRule(route.allow),
    security:
      route.allow.strangers === "private"
        ? []
        : [...(["shop", "open"].includes(route.allow.strangers) ? [{}] : []), { token: [] }],
    responses: {
      200: {
        description: "Done.",
        headers: Object.fromEntries(sent),
        content: toContentObject(replySchemasByMediaType(route.reply)),
      },
      ...errors,
    },
  };
}

export const stockMovementsReply = array(
  namedSchema(
    "StockMovement",
    reply(
      {
        id: describe("The item's id.", integer),
        quantity: describe("The change in available units.", integer),
      },
      {
        held: describe("The change in held units.", integer),
        committed: describe("The change in sold, unshipped units.", integer),
        displaced: describe(
          "A correction for units that were reserved at one location, but shipped from another. To compute the change in a location's `onHand`, add up `quantity`, `held`, `committed`, `aside` and `displaced`. Suppose that Ada's mug is reserved at your north store, but you ship her the south store's only mug, which is reserved for Ben. The shipment has `committed: -1` at north, although it is south's shelf that loses a mug. So a separate `units-rebooked` change has `displaced: 1` at north and `displaced: -1` at south.",
          integer,
        ),
        location: describe("The location's name. If the field is absent, the location is `default`.", string),
        aside: describe("The change in units kept off sale, at a location with `sells: false`.", integer),
      },
    ),
  ),
);

function changeSchema(apis: readonly FeatureApi[]): Reader {
  const kinds = apis.flatMap(({ changes = {} }) => Object.entries<Entries>(changes));
  const members = kinds.map(([kind, details]) =>
    namedSchema(
      toPascalCase(kind),
      reply(
        {
          id: string,
          position: integer,
          at: timestamp,
          kind: stringEnum(kind),
          stock: stockMovementsReply,
          ...details,
        },
        { by: actorReply, note: string, movement: movementReply },
      ),
    ),
  );
  return discriminatedUnion("kind", members);
}

const introduction =
  "Orders and stock of one market. Begin with `POST /orders`, which places an order: all of its lines or none.";

function describeDialects(dialect: Dialect | undefined): string {
  const all = `A market that is started with \`--dialect NAME\` (${dialectNames.join(", ")}) also answers the clients of a published system, at the paths that they use. The whole API is then under \`/api\`.`;
  if (dialect === undefined) return all;
  const answered = Object.keys(dialect.answers).map((request) => `\`${request}\``);
  return `${all} This market does: outside \`/api\` it answers as that system did to ${answered.join(", ")}.`;
}

/** The text of `GET /openapi.json`. */
export function openApiJson(apis: readonly FeatureApi[], market: DescribedMarket): string {
  return JSON.stringify(adaptForGenerators(describeApi(apis, market)));
}

/**
 * Builds the OpenAPI document without the adaptations for code generators. The reference pages and the client's types
 * are generated from it.
 */
export function describeApi(apis: readonly FeatureApi[], { resource, dialect }: DescribedMarket): Fields {
  const kinds = collectErrorKinds(apis);
  const paths: Record<string, Fields> = {};
  const routes = [...groupByTopic(apis.flatMap(({ routes }) => routes))].flatMap(([topic, ofTopic]) =>
    ofTopic.map((route) => ({ topic, route })),
  );
  for (const { topic, route } of routes) {
    const path = route.path.replace("{items}", resource);
    // If the market's items use the same first path segment as this route, the route moves under `/-` (see
    // processes/frontend/server/router.ts).
    const isTaken = path === route.path && path.split("/")[1] === resource;
    const key = (isTaken ? "/-" : "") + path.replace(/:(\w+)/, "{$1}");
    const made = describeOperation(route, isTaken ? `/own${path}` : path, errorResponses(route, kinds));
    // `x-topic` is used instead of `tags`, because tags would make generators move the operation to a differently named
    // class.
    paths[key] = { ...paths[key], [route.method.toLowerCase()]: { ...made, "x-topic": topic } };
  }
  const schemas: NamedSchemas = {};
  // A failed order in a batch is an `Error`. Replies have another name, because in C# a class `Error` cannot have a
  // property `Error`.
  const errors = ["Error", "ErrorReply"].map((name) =>
    namedSchema(name, errorReplySchema([...kinds.values()])),
  );
  convertToJsonSchema([...errors, namedSchema("Change", changeSchema(apis))], schemas);
  const describedHeaders = Object.entries(replyHeaderDescriptions).map(([name, description]) => {
    return [name, { description, schema: { type: "string" } }];
  });
  return {
    openapi: "3.1.0",
    info: {
      title: "Bazaar",
      version: "1",
      license: { name: "Apache-2.0", identifier: "Apache-2.0" },
      description: `${introduction}\n\n${describeDialects(dialect)}`,
    },
    "x-items-path": `/${resource}`,
    servers: dialect === undefined ? [{ url: "/" }, { url: "/api" }] : [{ url: "/api" }],
    ...convertToJsonSchema(
      { paths, webhooks: Object.assign({}, ...apis.map(({ sends }) => sends)) },
      schemas,
    ),
    components: {
      schemas,
      headers: Object.fromEntries(describedHeaders),
      securitySchemes: { token: { type: "http", scheme: "bearer" } },
    },
  };
}
