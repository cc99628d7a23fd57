/**
 * Routes for operators and monitoring: the leader, the cluster's processes, health checks, metrics, the OpenAPI
 * description, and HTML pages for browsers.
 */

import { dialectAdvice } from "../../../api/dialects/dialect-advice.ts";
import {
  allowEverybody,
  allowScopesOrOpenMarket,
  allowStaff,
  allowVisitors,
} from "../../../api/http/request/caller.ts";
import { headerValue } from "../../../api/http/request/header-value.ts";
import {
  type NodeHttpContext,
  respond,
  respondData,
  respondProblem,
} from "../../../api/http/request/http-context.ts";
import {
  describeValue,
  noLeader,
  type Problem,
  problem,
  stillStartingProblem,
} from "../../../api/http/request/problem.ts";
import { type Route, route } from "../../../api/http/route.ts";
import type { RouteContext } from "../../../api/http/route-context.ts";
import {
  array,
  boolean,
  data,
  integer,
  namedSchema,
  nullable,
  rawJsonSchema,
  reply,
  string,
  stringEnum,
} from "../../../api/http/schemas/replies.ts";
import { quoteCommand } from "../../../lib/command-to-type.ts";
import { builtinMarkets } from "../../../market/definition/builtin-markets.ts";
import type { ProcessHost } from "../../../protocol/process.ts";
import type { HtmlPages, Page } from "../../../ui/manual/html-pages.ts";
import { metricsContentType, renderMetrics } from "./metrics-page.ts";
import type { RolloutProbe } from "./rollout-probe.ts";

export interface OperationalRouteServices {
  /** The supervisor, which reports on all processes. */
  readonly supervisor: Pick<ProcessHost, "cluster" | "metrics">;
  readonly resource: string;
  readonly rolloutProbe: RolloutProbe;
  /** Whether the process is stopping. */
  isStopping(): boolean;
  /** Whether this front-end's host is draining, so that requests should go to other hosts. */
  isDraining(): boolean;
  /** Returns the OpenAPI document, as JSON text. */
  description(): Promise<string>;
  htmlPages(): Promise<HtmlPages>;
}

const supervisorUnavailableProblem = problem(
  "unavailable",
  "The supervisor does not answer. Try again shortly.",
);
const hostDrainingProblem = problem("unavailable", "This host is draining. Send requests to another host.");
const leaderStalledProblem = problem(
  "unavailable",
  `The leader cannot write to the log, for example because disks are full. ${quoteCommand("status")} says why.`,
);
const pageFilesMissingProblem = problem(
  "not-found",
  "The files for this page are missing. Install Bazaar again, and restart it.",
);

/** Removes the fields that are internal, or contain paths, addresses and log lines, because anybody may read `/cluster`. */
const omitPrivateFields = (name: string, value: unknown): unknown =>
  [
    "failure",
    "crashing",
    "scrub",
    "recentHashes",
    "warnings",
    "paused",
    "engineProblem",
    "isEngineUnreplicated",
    "engineTransport",
    "isAuthorityIgnored",
    "certificateProblem",
    "archive",
    "disks",
    "obstacle",
  ].includes(name)
    ? undefined
    : value;

function respondWithPage(http: NodeHttpContext, { html, policy }: Page): void {
  respond(http, 200, html, ["content-security-policy", policy], "text/html; charset=utf-8");
}

/** Whether the request comes from a browser, that is, `Accept` includes HTML. */
function isBrowser({ request }: NodeHttpContext): boolean {
  return /(?:^|[,\s])text\/html(?:[;,\s]|$)/i.test(headerValue(request, "accept") ?? "");
}

/** Returns why this front-end cannot take orders now, or `undefined` if it can. */
function readinessProblem(
  { replicas, sessionKeeper }: RouteContext,
  { isStopping, isDraining }: OperationalRouteServices,
): Problem | undefined {
  if (isStopping()) return problem("unavailable", "The front-end is stopping.");
  if (isDraining()) return hostDrainingProblem;
  if (sessionKeeper.session === undefined) return stillStartingProblem;
  if (replicas.leader === undefined) return noLeader.withoutKey;
  return replicas.isLeaderStalled ? leaderStalledProblem : undefined;
}

const respondWithReadiness = (http: NodeHttpContext, found: Problem | undefined): void =>
  found === undefined ? respondData(http, `{"status":"ready"}`) : respondProblem(http, found);

const processSchema = reply(
  {
    name: string,
    role: stringEnum("order", "catalog", "frontend"),
    id: integer,
    pid: nullable(integer),
    address: string,
    port: integer,
    up: boolean,
    life: stringEnum("starting", "ready", "paused", "down", "failed"),
    restarts: integer,
  },
  {
    state: stringEnum("leader", "follower", "candidate", "recovering"),
    membership: stringEnum("voter", "learner", "none"),
    position: integer,
    stateHash: string,
    hashes: array(reply({ position: integer, hash: string })),
    orders: integer,
    rules: integer,
    knownRules: integer,
    rssBytes: integer,
  },
);

const clusterSchema = namedSchema(
  "Cluster",
  reply({
    market: string,
    resource: string,
    engine: string,
    leader: nullable(string),
    term: integer,
    processes: array(processSchema),
  }),
);

const healthSchema = data(reply({ status: string }));

export const operationalRoutes: readonly Route<OperationalRouteServices>[] = [
  route("GET /leader", {
    summary: "Find out which of the processes that store orders is currently their leader.",
    allow: allowScopesOrOpenMarket("read"),
    reply: data(reply({ leader: string, id: integer, port: integer, term: integer })),
    errors: ["unavailable"],
    handle({
      http,
      context: {
        replicas: { leader },
      },
    }) {
      if (leader === undefined) return respondProblem(http, noLeader.withoutKey);
      const { name, id, port } = leader.address;
      return respondData(http, JSON.stringify({ leader: name, id, port, term: leader.term }));
    },
  }),
  route("GET /cluster", {
    summary: "List the market's processes and their states.",
    allow: allowScopesOrOpenMarket("read"),
    reply: data(clusterSchema),
    errors: ["unavailable"],
    handle({ http }, { supervisor }: OperationalRouteServices) {
      supervisor.cluster().then(
        (cluster) => respondData(http, JSON.stringify(cluster, omitPrivateFields)),
        () => respondProblem(http, supervisorUnavailableProblem),
      );
    },
  }),
  route("GET /livez", {
    summary: "Check that this front-end is running.",
    allow: allowEverybody,
    reply: healthSchema,
    handle: ({ http }) => respondData(http, `{"status":"live"}`),
  }),
  route("GET /readyz", {
    summary:
      "Check that this front-end can take orders now. The answer is 503 while it is starting, while it knows no leader that can store orders, and when it or its host is about to stop.",
    allow: allowEverybody,
    reply: healthSchema,
    errors: ["unavailable"],
    handle: ({ http, context }, services: OperationalRouteServices) =>
      respondWithReadiness(http, readinessProblem(context, services)),
  }),
  route("GET /readyz/rollout", {
    summary:
      "Check that a rolling upgrade may go on to the next host. The answer is 200 if `GET /readyz` succeeds and one of this host's order replicas has all orders placed before the host started.",
    allow: allowEverybody,
    reply: healthSchema,
    errors: ["unavailable"],
    handle({ http, context }, services: OperationalRouteServices) {
      const notReady = readinessProblem(context, services);
      const { session } = context.sessionKeeper;
      if (notReady !== undefined || session === undefined) return respondWithReadiness(http, notReady);
      services.rolloutProbe.obstacle(session.id, performance.now()).then(
        (why) => respondWithReadiness(http, why === undefined ? undefined : problem("unavailable", why)),
        () => respondProblem(http, supervisorUnavailableProblem),
      );
    },
  }),
  route("GET /metrics", {
    summary:
      "Get the metrics of all processes, in the Prometheus text format. They count orders and admissions, so a caller from whom the sales figures are hidden cannot get them.",
    allow: allowScopesOrOpenMarket("read"),
    reply: { "text/plain": string },
    errors: ["unavailable"],
    handle({ http }, { supervisor }: OperationalRouteServices) {
      const lacking = http.caller.market?.hidesFigures ? http.caller.lacks(allowStaff) : undefined;
      if (lacking !== undefined) return respondProblem(http, lacking);
      return void supervisor.metrics().then(
        (processes) => respond(http, 200, renderMetrics(processes), [], metricsContentType),
        () => respondProblem(http, supervisorUnavailableProblem),
      );
    },
  }),
  route("GET /openapi.json", {
    summary: "Get the API's description in OpenAPI 3.1, for programs.",
    allow: allowVisitors,
    reply: rawJsonSchema({ type: "object" }),
    errors: ["not-found"],
    handle({ http }, { description }: OperationalRouteServices) {
      description().then(
        (json) => respond(http, 200, json),
        () => respondProblem(http, pageFilesMissingProblem),
      );
    },
  }),
  route("GET /openapi.html", {
    summary: "Get the API's description as a web page, from which requests can be sent.",
    allow: allowVisitors,
    reply: { "text/html": string },
    errors: ["not-found"],
    handle({ http }, { htmlPages }: OperationalRouteServices) {
      htmlPages()
        .then(({ referencePage }) => referencePage(http.request.url?.includes("/-/openapi") ? "../" : ""))
        .then(
          (page) => respondWithPage(http, page),
          () => respondProblem(http, pageFilesMissingProblem),
        );
    },
  }),
];

const sampleResources = [...builtinMarkets.values()].map(({ resource }) => resource);

/** Points to this market's items if the path is that of another market's items, or else to a dialect or the manual. */
function unknownPathAdvice(path: string, resource: string, ofDialect: string | undefined): string {
  if (path.endsWith("/refunds/reverse"))
    return 'To withdraw a refund, send its "refundId" and "refundMinor": 0 to POST /orders/{number}/refunds/correct.';
  const [, first = ""] = path.split("/");
  if (first === resource || ![...sampleResources, "items"].includes(first))
    return ofDialect ?? "See /openapi.json, or open / in a browser for the manual.";
  const advice = `For this market's items, replace /${first} with /${resource}.`;
  // The clients of published systems expect a sample market, so a dialect would not help a shop.
  return ofDialect && sampleResources.includes(resource) ? `${advice} ${ofDialect}` : advice;
}

/** The payout program of release 2.0 retries every error but a 403. */
const outdatedPayoutProgram = problem(
  "forbidden",
  'This payout program was written for Bazaar 2.0, and pays nothing any more. Install the client of 3.0, and pass runPayouts the adapter from "bazaar-client/stripe". The manual\'s page on refunds describes other adapters. If you copied the example shop, copy it again. To mark a refund as made, use POST /orders/{number}/movements.',
);

/** An error repeats a path up to this length, which leaves room for a hold's id. */
const quotedPathMax = 200;

/**
 * Answers a request that matches no route. A browser gets an HTML page if one exists at that path. All other requests
 * get 404.
 */
export function answerUnknownPath(
  { supervisor, resource, htmlPages }: OperationalRouteServices,
  http: NodeHttpContext,
  path: string,
  showsProcesses: boolean,
): void {
  if (path.endsWith("/purchase/outcome")) return respondProblem(http, outdatedPayoutProgram);
  const { method, url = "" } = http.request;
  const advice = unknownPathAdvice(path, resource, dialectAdvice(method, url));
  const notFound = problem(
    "not-found",
    `There is nothing at ${describeValue(path, quotedPathMax)}. ${advice}`,
  );
  const isRead = method === "GET" || method === "HEAD";
  if (!isRead || !isBrowser(http)) return respondProblem(http, notFound);
  return void htmlPages()
    .then(({ pageAt }) => pageAt(path, { resource, supervisor: showsProcesses ? supervisor : undefined }))
    .then(
      (page) => (page === undefined ? respondProblem(http, notFound) : respondWithPage(http, page)),
      () => respondProblem(http, pageFilesMissingProblem),
    );
}
