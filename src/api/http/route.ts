/**
 * Declares the API's routes. Request validation, handler types, OpenAPI, the reference page, metrics and the client's
 * types are all derived from these declarations.
 */

import * as v from "valibot";
import { type Command, type IdentifiedCommand, type Refusal, requiredRules } from "../../app/schema.ts";
import { present } from "../../lib/assert.ts";
import type { Actor } from "../../market/changes/actor.ts";
import { strangerActor } from "../../market/changes/stranger.ts";
import { type Consistency, parseConsistency } from "./reads/consistency.ts";
import { type AccessRule, isPublicCaller } from "./request/caller.ts";
import { type HttpContext, type NodeHttpContext, rejectRequest } from "./request/http-context.ts";
import { readJson } from "./request/json-body.ts";
import {
  getWriteOutcomeCounts,
  type WriteCounterDefinition,
  type WriteOutcomeCounts,
} from "./request/metrics.ts";
import { type ErrorKind, type Problem, type Reason, rulesVersionProblem } from "./request/problem.ts";
import type { RouteContext } from "./route-context.ts";
import { text } from "./schemas/fields.ts";
import {
  describe,
  type Entries,
  fieldNamesOf,
  object,
  optionalOrNull,
  type Reader,
  readValue,
  type ValuesOf,
} from "./schemas/reader.ts";
import { createQueryParser, decodePathSegment, type PathParameter } from "./schemas/url.ts";
import { type AnswerOptions, readChangeBody, submitChange } from "./writes/submit-change.ts";

type Method = "GET" | "POST" | "PATCH" | "DELETE";

/** What a route's handler receives: a request whose path parameter, query and body have been validated. */
export interface Call<Parameter = unknown, Query = unknown, Body = unknown, Via = NodeHttpContext> {
  readonly http: Via;
  readonly context: RouteContext;
  readonly route: Route<never>;
  readonly parameter: Parameter;
  readonly query: Query;
  readonly consistency: Consistency;
  readonly body: Body;
}

interface RouteDescription {
  readonly summary: string;
  readonly allow: AccessRule;
  /** The schemas, by media type, of a request body that the handler reads and parses itself. */
  readonly unreadBody?: Readonly<Record<string, Reader>>;
  /** The reply's schema, or its schemas by media type. */
  readonly reply: Reader | Readonly<Record<string, Reader>>;
  /**
   * Further errors that the route can return, for the API documentation. Errors that follow from the route's other
   * declarations, such as its body schema, need not be listed.
   */
  readonly errors?: readonly (Reason | Refusal["reason"] | ErrorKind)[];
  /**
   * Further kinds of commands that the handler submits, besides those in `changes`. They do not use the request's
   * idempotency key. They are listed so that the API documentation includes their refusals.
   */
  readonly refusalsOf?: readonly Command["kind"][];
  /**
   * Set if the route is a write request with an idempotency key. `commands` determines which refusals it can return,
   * and `counter` is the metric that counts its outcomes.
   */
  readonly changes?: {
    readonly commands: readonly IdentifiedCommand["kind"][];
    readonly counter: WriteCounterDefinition;
  };
  /** Set if the route's replies have a `Bazaar-Position` header although it declares neither `query` nor `changes`. */
  readonly hasPosition?: true;
}

interface RequestDescription<Parameter, Query, Body, Direct> {
  readonly parameter?: PathParameter<Parameter>;
  /** The query parameters. Every route that reads the market's state must set this, even if only to `{}`. */
  readonly query?: Query;
  /** A JSON body. If the schema accepts `{}`, the client may send none, or `null`. */
  readonly body?: Reader<Body>;
  /**
   * Lets the route be served on the fast path, which bypasses Node's HTTP request and response objects. Meant for a
   * frequent `POST` with a short body and a short reply.
   */
  readonly isDirect?: Direct;
}

/** A route with its handler. `Part` is the state that the route's feature keeps in each front-end. */
export interface Route<Part = unknown>
  extends RouteDescription,
    RequestDescription<unknown, Entries, unknown, boolean> {
  readonly method: Method;
  /**
   * The URL pattern. It has at most one parameter, as in `/orders/:number/cancel`. `{items}` stands for the market's
   * configured name for its items, such as `stocks`.
   */
  readonly path: string;
  readonly isBodyOptional: boolean;
  /**
   * Validates the request and runs the handler. `segment` is the path parameter, still URL-encoded, and `query` is the
   * query string.
   */
  readonly serve: (
    http: NodeHttpContext,
    segment: string,
    query: string,
    context: RouteContext,
    part: Part,
  ) => void;
}

/** The body schema of a write request that takes no fields. */
export const noBody = object("this request", {});

const noParameter = { value: undefined };

function readPathParameter(
  parameter: Route["parameter"],
  segment: string,
): { readonly value: unknown } | Problem {
  if (parameter === undefined) return noParameter;
  const decoded = decodePathSegment(segment);
  return typeof decoded === "string" ? parameter.read(decoded) : decoded;
}

export function route<
  Parameter = undefined,
  const Query extends Entries = Record<never, never>,
  Body = undefined,
  Direct extends boolean = false,
  Part = unknown,
>(
  name: `${Method} /${string}`,
  description: RouteDescription &
    RequestDescription<Parameter, Query, Body, Direct> & {
      handle(
        call: Call<Parameter, ValuesOf<Query>, Body, Direct extends true ? HttpContext : NodeHttpContext>,
        part: Part,
      ): void;
    },
): Route<Part> {
  const [method, path] = name.split(" ") as [Method, string];
  const { body: schema, changes } = description;
  const handle = description.handle as (call: Call, part: Part) => void;
  const json = schema ?? description.unreadBody?.["application/json"];
  const inBody = json && { place: "the JSON body", names: fieldNamesOf(json) };
  const inQuery = { place: "the query string", names: Object.keys(description.query ?? {}) };
  const readQuery = createQueryParser<Entries>(description.query ?? {}, inBody);
  const empty = schema !== undefined && v.is(schema, {}) ? {} : undefined;

  const serve: Route<Part>["serve"] = (http, segment, queryText, context, part) => {
    const parameter = readPathParameter(description.parameter, segment);
    if ("status" in parameter) return rejectRequest(http, parameter);
    const query = readQuery(queryText);
    if ("status" in query) return rejectRequest(http, query);
    const consistency = parseConsistency(query.value, context.restorations);
    if ("status" in consistency) return rejectRequest(http, consistency);
    const proceed = (body: unknown): void => {
      if (changes !== undefined) http.peer?.protectFromEviction?.();
      const call = {
        http,
        context,
        route: made,
        parameter: parameter.value,
        query: query.value,
        consistency,
        body,
      };
      return handle(call, part);
    };
    if (schema === undefined) return proceed(undefined);
    const check = (given: unknown): void => {
      const body = readValue(schema, given, "", inQuery);
      return "status" in body ? rejectRequest(http, body) : proceed(body.value);
    };
    return changes === undefined
      ? readJson(http, check, { empty })
      : readChangeBody(context, http, check, empty);
  };
  const made: Route<Part> = { ...description, method, path, isBodyOptional: empty !== undefined, serve };
  return made;
}

type WithoutId<Command> = Command extends unknown ? Omit<Command, "id"> : never;

/** A command that has no request id yet. The id is derived later from the request's idempotency key. */
export type NewCommand = WithoutId<IdentifiedCommand>;

export type AnyCall = Call<unknown, unknown, unknown, HttpContext>;

/** Returns the metrics that count this route's write requests by outcome. */
export function getOutcomeCounts({ context, route: { changes, path } }: AnyCall): WriteOutcomeCounts {
  return getWriteOutcomeCounts(context.metrics, present(changes, `the changes of ${path}`).counter);
}

/** What a request says about its change, for the change feed. The command's actor carries it. */
export interface StaffEntries {
  readonly note?: string | undefined;
  readonly movement?: Actor["movement"];
}

/** Submits the command, and answers the request with the market's reply. */
export function submit(call: AnyCall, command: NewCommand, options: AnswerOptions & StaffEntries = {}): void {
  const { context, http } = call;
  const by = actorForCommands(http, options.note);
  const { movement } = options;
  if (movement !== undefined) Object.assign(command, { by: { ...by, movement } });
  else if (by !== undefined) Object.assign(command, { by });
  const early = rulesVersionProblem(context.replicas.rules, requiredRules(command));
  if (early !== undefined) return rejectRequest(http, early);
  return submitChange(
    context,
    http,
    getOutcomeCounts(call),
    ({ id }) => Object.assign(command, { id: id(0) }),
    options,
  );
}

/**
 * Returns the actor (API key, buyer and note) to record in the request's commands. A caller without credentials who may
 * not administer the market is marked as a stranger.
 */
export function actorForCommands({ caller }: HttpContext, note?: string): Actor | undefined {
  const { actor } = caller;
  if (note !== undefined) return { ...actor, note };
  if (actor !== undefined) return actor;
  return isPublicCaller(caller) ? strangerActor : undefined;
}

/** The optional body field `note` of requests that change the stock. */
export const noteField = {
  note: optionalOrNull(describe("Your reason for the change. The change feed shows this note.", text)),
};

/** Returns a route's reply schemas keyed by media type. A single schema counts as `application/json`. */
export function replySchemasByMediaType(reply: Route["reply"]): Readonly<Record<string, Reader>> {
  return "~run" in reply ? { "application/json": reply as Reader } : reply;
}
