/**
 * The HTTP routes that manage webhooks. Also describes a delivery for OpenAPI.
 */

import { randomInt } from "node:crypto";
import type { Decision } from "../../../app/schema.ts";
import { concurrencyMax, eventTypesMax } from "../../../features/webhooks/limits.ts";
import { secretOverlapSeconds } from "../../../features/webhooks/overlap.ts";
import { webhookSettings } from "../../../features/webhooks/settings.ts";
import type { WebhookRow } from "../../../features/webhooks/tables.ts";
import { currentSecretPosition, urlCharactersMax, webhookRow } from "../../../features/webhooks/tables.ts";
import { readSettingValues } from "../../../lib/command-line/setting.ts";
import { nearest } from "../../../lib/nearest.ts";
import { seededRandom } from "../../../lib/random.ts";
import { type Position, position } from "../../../lib/units.ts";
import { featureApi } from "../../http/feature-api.ts";
import { serveLinearizableQuery } from "../../http/reads/read-services.ts";
import { allowOperators } from "../../http/request/caller.ts";
import { rejectRequest } from "../../http/request/http-context.ts";
import type { WriteCounterDefinition } from "../../http/request/metrics.ts";
import { describeValue, malformed } from "../../http/request/problem.ts";
import { type Call, type NewCommand, noBody, route, submit } from "../../http/route.ts";
import type { RouteContext } from "../../http/route-context.ts";
import { integerIn, text } from "../../http/schemas/fields.ts";
import { describe, field, invalid, list, mustBe, object, optional } from "../../http/schemas/reader.ts";
import { anyChange, array, data, reply, string, timestamp } from "../../http/schemas/replies.ts";
import { allDigits, type PathParameter } from "../../http/schemas/url.ts";
import type { ViewContext } from "../../http/writes/change-context.ts";
import { eventTypes } from "../../services/webhooks/event-types.ts";
import { countDropped, secondsBehind } from "../../services/webhooks/feed-pages.ts";
import { webhookSecret } from "../../services/webhooks/signature.ts";
import { LazyDeliveries } from "../../services/webhooks/webhook-deliveries.ts";
import {
  failureFields,
  optionFields,
  optionMeanings,
  overlapEndsAt,
  webhookFields,
  webhookForApi,
  webhookReply,
} from "./webhook-view.ts";

const webhookWithSecretView = {
  show: ({ webhook }: { readonly webhook: WebhookRow }, { idempotencyKeys }: ViewContext) =>
    webhookForApi(webhook, { secret: webhookSecret(idempotencyKeys, currentSecretPosition(webhook)) }),
};

/** Validates a webhook's URL, and normalises it according to the URL standard. */
const webhookUrlField = field(
  {
    type: "string",
    description: "The address to which Bazaar sends the changes. It begins with http:// or https://.",
    maxLength: urlCharactersMax,
    examples: ["https://shop.example/changes"],
  },
  (value) => {
    const url = typeof value === "string" && URL.canParse(value) ? new URL(value) : undefined;
    if (url === undefined || !/^https?:$/.test(url.protocol))
      return mustBe("an http:// or https:// address", value);
    if (url.username !== "" || url.password !== "")
      return invalid(
        "must not contain a user name or password; to authenticate deliveries, verify their signature or put a secret in the URL's path",
      );
    url.hash = "";
    return url.href.length > urlCharactersMax
      ? invalid(`is longer than ${urlCharactersMax} characters`)
      : url;
  },
);

const webhookIdParameter: PathParameter<Position> = {
  schema: string,
  read: (given) =>
    allDigits.test(given) && Number.isSafeInteger(Number(given))
      ? { value: position(Number(given)) }
      : malformed(`a webhook's id must be an integer; got ${describeValue(given)}`),
};

const privateAddressProblem = malformed(
  "url points to this machine or to a private network, which webhooks may not reach by default. To allow that, start the market with --allow-private-webhooks.",
);

const allowsPrivateAddresses = ({ config }: RouteContext): boolean =>
  readSettingValues(webhookSettings, config).allowsPrivateWebhooks;

const addressBody = object("a webhook", { url: webhookUrlField });

/** A misspelled type is refused, because its events would silently never arrive. */
const eventTypeField = field({ type: "string", enum: eventTypes }, (value) => {
  const example = (typeof value === "string" && nearest(value, eventTypes)) || "order.placed";
  return eventTypes.find((type) => type === value) ?? mustBe(`an event's type, such as "${example}"`, value);
});
const eventTypeList = list("types", eventTypeField, eventTypesMax);

const newWebhookBody = object("a webhook", {
  url: webhookUrlField,
  types: optional(describe(optionMeanings.types, eventTypeList)),
  excludeTypes: optional(describe(optionMeanings.excludeTypes, eventTypeList)),
  concurrency: optional(describe(optionMeanings.concurrency, integerIn(1, concurrencyMax))),
});

function submitIfAddressAllowed(
  call: Call<unknown, unknown, { readonly url: URL }>,
  command: NewCommand,
): void {
  const { url } = call.body;
  if (allowsPrivateAddresses(call.context)) return submit(call, command);
  // Loaded on demand, because most markets have no webhooks.
  return void import("../../services/webhooks/address-guard.ts")
    .then((guard) => guard.hostIsRefusedAddress(url, guard.publicAddressCheck()))
    .catch(() => true)
    .then((isRefused) =>
      isRefused ? rejectRequest(call.http, privateAddressProblem) : submit(call, command),
    );
}

const webhookChangeCounter: WriteCounterDefinition = {
  name: "bazaar_webhook_changes_total",
  help: "Answered requests to add, change or remove webhooks by outcome.",
};

const webhookChangeOptions = (kind: `${"move" | "remove" | "resume"}-webhook` | "resolve-delivery") =>
  ({
    allow: allowOperators(),
    parameter: webhookIdParameter,
    body: noBody,
    reply: data(webhookReply),
    changes: { commands: [kind], counter: webhookChangeCounter },
  }) as const;

const failingChangeRoute = (action: "retry" | "skip", summary: string) =>
  route(`POST /webhooks/:id/${action}`, {
    ...webhookChangeOptions("resolve-delivery"),
    summary,
    body: object("a failing change", {
      change: describe(
        "The id of a change whose delivery has failed. The webhook's field `failing` lists these changes.",
        text,
      ),
    }),
    handle: (call) =>
      submit(call, { kind: "resolve-delivery", webhook: call.parameter, change: call.body.change, action }),
  });

const requiredHeader = (name: string, description: string) => ({
  name,
  in: "header",
  required: true,
  description,
  schema: string,
});

const deliveryOperation = {
  operationId: "receiveChange",
  summary:
    "One change of the market, in the order of the feed unless the webhook has `concurrency`. A change may arrive more than once.",
  // A delivery has no token: the receiver checks its signature.
  security: [],
  parameters: [
    requiredHeader("webhook-id", "The change's id, the same in every attempt."),
    requiredHeader("webhook-timestamp", "The time of this attempt, in Unix seconds."),
    requiredHeader("webhook-signature", "As Standard Webhooks defines it."),
  ],
  requestBody: {
    required: true,
    content: { "application/json": { schema: reply({ type: string, timestamp, data: anyChange }) } },
  },
  responses: {
    "2XX": { description: "Received. After any other status the change is sent again." },
    410: { description: "Send nothing more until the webhook is resumed." },
  },
};

export const api = featureApi({
  start: (context) =>
    new LazyDeliveries({
      tracing: context.tracing,
      frontend: context.config.id,
      ...{ replicas: context.replicas, renderer: context.renderer, now: context.now, emit: context.emit },
      allowsPrivate: allowsPrivateAddresses(context),
      secretOf: (webhook) => webhookSecret(context.idempotencyKeys, webhook),
      random: seededRandom(randomInt(2 ** 47)),
      wallClock: () => Date.now(),
    }),
  routes: [
    route("GET /webhooks", {
      summary: "List the webhooks, with the progress and failures of their deliveries.",
      allow: allowOperators(),
      query: {},
      reply: data(array(webhookReply)),
      handle: ({ context, http }) =>
        serveLinearizableQuery(context, http, { kind: "webhooks" }, webhookRow, async (rows, _, read) => {
          const now = { position: read, at: Date.now() };
          const show = async (row: WebhookRow): Promise<object> =>
            webhookForApi(row, { behindSeconds: await secondsBehind(context, row, now) });
          return JSON.stringify(await Promise.all(rows.map(show)));
        }),
    }),
    route("POST /webhooks", {
      summary:
        "Add a webhook: a URL to which Bazaar sends future changes by POST. Deliveries are signed according to the Standard Webhooks specification. Only this reply contains the signing secret.",
      allow: allowOperators(),
      body: newWebhookBody,
      reply: data(reply({ ...webhookFields, secret: string }, optionFields)),
      changes: { commands: ["add-webhook"], counter: webhookChangeCounter },
      handle(call) {
        const { url, ...options } = call.body;
        const hasOptions = Object.values(options).some((value) => value !== undefined);
        submitIfAddressAllowed(call, { kind: "add-webhook", url: url.href, ...(hasOptions && { options }) });
      },
    }),
    route("PATCH /webhooks/:id", {
      ...webhookChangeOptions("move-webhook"),
      summary:
        "Change a webhook's URL. Undelivered changes go to the new URL, and the signing secret stays the same.",
      body: addressBody,
      handle: (call) =>
        submitIfAddressAllowed(call, {
          kind: "move-webhook",
          webhook: call.parameter,
          url: call.body.url.href,
        }),
    }),
    route("DELETE /webhooks/:id", {
      ...webhookChangeOptions("remove-webhook"),
      summary: "Remove a webhook. The reply says how many changes were not delivered to it.",
      handle(call) {
        const readFields = async (done: Decision): Promise<object> =>
          "webhook" in done ? await countDropped(call.context, done.webhook, done.position) : {};
        submit(call, { kind: "remove-webhook", webhook: call.parameter }, { readFields });
      },
    }),
    route("POST /webhooks/:id/resume", {
      ...webhookChangeOptions("resume-webhook"),
      summary:
        "Make a webhook whose deliveries have failed try again now, beginning with the first change that its receiver lacks.",
      handle: (call) => submit(call, { kind: "resume-webhook", webhook: call.parameter }),
    }),
    failingChangeRoute("retry", "Repeat the failed delivery of one change now."),
    failingChangeRoute(
      "skip",
      "Stop trying to deliver one change, so that the changes queued behind it are sent. You can still read the skipped change with `GET /changes`.",
    ),
    route("POST /webhooks/:id/rotate", {
      summary:
        "Give a webhook a new secret, which only this reply contains. For `overlapSeconds`, deliveries are signed with the previous secret too.",
      allow: allowOperators(),
      parameter: webhookIdParameter,
      body: object("a rotation", {
        overlapSeconds: optional(
          describe(
            "For how long deliveries are also signed with the previous secret. Default: a day.",
            integerIn(0, secretOverlapSeconds.max),
          ),
        ),
      }),
      reply: data(
        reply({ ...webhookFields, secret: string, overlapEndsAt }, { ...optionFields, ...failureFields }),
      ),
      changes: { commands: ["rotate-webhook"], counter: webhookChangeCounter },
      handle: (call) =>
        submit(call, {
          kind: "rotate-webhook",
          webhook: call.parameter,
          overlapSeconds: call.body.overlapSeconds ?? secretOverlapSeconds.default,
        }),
    }),
  ],
  replies: {
    "webhook-added": webhookWithSecretView,
    "webhook-rotated": webhookWithSecretView,
    "webhook-changed": { show: ({ webhook }) => webhookForApi(webhook) },
  },
  refusals: {
    "change-not-failing": {
      status: 409,
      meaning:
        "You asked to retry or skip a change that is not among this webhook's failed deliveries. It may have been delivered or skipped meanwhile.",
      message:
        "This change is not failing; it may have been delivered or skipped meanwhile. `GET /webhooks` lists the failing changes.",
    },
    "too-many-webhooks": {
      status: 409,
      meaning: "A market has at most 20 webhooks.",
      message: "The market has reached its maximum number of webhooks. Remove one first.",
    },
    "webhook-not-found": {
      status: 404,
      meaning: "There is no such webhook.",
      message: "There is no such webhook. `GET /webhooks` lists them.",
    },
  },
  metrics: {
    bazaar_webhook_attempts_total: {
      type: "counter",
      labels: ["outcome"],
      help: "Changes that were sent to webhooks, by outcome. A change may be sent several times.",
    },
    bazaar_webhook_lag_seconds: {
      type: "gauge",
      labels: ["webhook"],
      help: "Age of the oldest change that a webhook has not received, or 0 if it has received all changes.",
    },
    bazaar_webhooks_failed: {
      type: "gauge",
      help: "Webhooks that Bazaar has stopped, for example because deliveries kept failing. They get nothing until you resume them.",
    },
  },
  sends: { change: { post: deliveryOperation } },
});
