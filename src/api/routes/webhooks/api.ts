/**
 * The HTTP routes that add, list, move, remove and resume webhooks and rotate their secrets. Also describes a delivery for
 * OpenAPI.
 */

import { randomInt } from "node:crypto";
import type { Decision } from "../../../app/schema.ts";
import { secretOverlapSeconds } from "../../../features/webhooks/overlap.ts";
import { webhookSettings } from "../../../features/webhooks/settings.ts";
import type { WebhookRow } from "../../../features/webhooks/tables.ts";
import { currentSecretPosition, urlCharactersMax, webhookRow } from "../../../features/webhooks/tables.ts";
import { readSettingValues } from "../../../lib/command-line/setting.ts";
import { seededRandom } from "../../../lib/random.ts";
import type { Position } from "../../../lib/units.ts";
import { position } from "../../../lib/units.ts";
import { featureApi } from "../../http/feature-api.ts";
import { serveLinearizableQuery } from "../../http/reads/read-services.ts";
import { allowOperators } from "../../http/request/caller.ts";
import { rejectRequest } from "../../http/request/http-context.ts";
import type { WriteCounterDefinition } from "../../http/request/metrics.ts";
import { describeValue, malformed } from "../../http/request/problem.ts";
import type { Call, NewCommand } from "../../http/route.ts";
import { noBody, route, submit } from "../../http/route.ts";
import type { RouteContext } from "../../http/route-context.ts";
import { integerIn } from "../../http/schemas/fields.ts";
import { describe, field, invalid, mustBe, object, optional } from "../../http/schemas/reader.ts";
import {
  anyChange,
  array,
  boolean,
  data,
  integer,
  namedSchema,
  reply,
  string,
  stringEnum,
  timestamp,
} from "../../http/schemas/replies.ts";
import type { PathParameter } from "../../http/schemas/url.ts";
import { allDigits } from "../../http/schemas/url.ts";
import type { ViewContext } from "../../http/writes/change-context.ts";
import { countDropped } from "./feed-pages.ts";
import { webhookSecret } from "./signature.ts";
import { LazyDeliveries } from "./webhook-deliveries.ts";

function renderWebhook({ id, url, at, delivered, failure, rotation }: WebhookRow, secret?: string): string {
  const status = failure === undefined ? "active" : failure.isFinal ? "failed" : "failing";
  const why = failure && { error: failure.error, failingSince: new Date(failure.at).toISOString() };
  const addedAt = new Date(at).toISOString();
  const overlapEndsAt = rotation && new Date(rotation.overlapEndsAt).toISOString();
  return JSON.stringify({ id, url, secret, status, ...why, delivered, addedAt, overlapEndsAt });
}

const webhookWithSecretView = {
  show: ({ webhook }: { readonly webhook: WebhookRow }, { idempotencyKeys }: ViewContext) =>
    renderWebhook(webhook, webhookSecret(idempotencyKeys, currentSecretPosition(webhook))),
};

const webhookFields = {
  id: integer,
  url: string,
  status: describe(
    "`failing`: the last attempt failed, and is repeated. `failed`: nothing is sent until `resume`. Both come with `error` and `failingSince`.",
    stringEnum("active", "failing", "failed"),
  ),
  delivered: describe("The receiver has every change up to this position.", integer),
  addedAt: timestamp,
};
const failureFields = { error: string, failingSince: timestamp };
const overlapEndsAt = describe("Until then, deliveries are also signed with the previous secret.", timestamp);
const removalFields = {
  dropped: describe(
    "After a removal: the number of changes after `delivered`. The feed keeps them.",
    integer,
  ),
  countIncomplete: describe("More than `dropped` may be undelivered.", boolean),
};
const webhookReply = namedSchema(
  "Webhook",
  reply(webhookFields, { ...failureFields, overlapEndsAt, ...removalFields }),
);

/** Validates a webhook's URL, and normalises it according to the URL standard. */
const webhookUrlField = field(
  {
    type: "string",
    description: "An address that begins with http:// or https://.",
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

function submitIfAddressAllowed(
  call: Call<unknown, unknown, { readonly url: URL }>,
  command: NewCommand,
): void {
  const { url } = call.body;
  if (allowsPrivateAddresses(call.context)) return submit(call, command);
  // Loaded on demand, because most markets have no webhooks.
  return void import("./address-guard.ts")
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

const webhookChangeOptions = (kind: `${"move" | "remove" | "resume"}-webhook`) =>
  ({
    allow: allowOperators(),
    parameter: webhookIdParameter,
    body: noBody,
    reply: data(webhookReply),
    changes: { commands: [kind], counter: webhookChangeCounter },
  }) as const;

const requiredHeader = (name: string, description: string) => ({
  name,
  in: "header",
  required: true,
  description,
  schema: string,
});

const deliveryOperation = {
  operationId: "receiveChange",
  summary: "One change of the market, in the order of the feed. A change may arrive more than once.",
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
      frontend: context.config.id,
      ...{ replicas: context.replicas, renderer: context.renderer, now: context.now, emit: context.emit },
      allowsPrivate: allowsPrivateAddresses(context),
      secretOf: (webhook) => webhookSecret(context.idempotencyKeys, webhook),
      random: seededRandom(randomInt(2 ** 47)),
      wallClock: () => Date.now(),
    }),
  routes: [
    route("GET /webhooks", {
      summary: "All webhooks, and how far each of them is.",
      allow: allowOperators(),
      since: 4,
      query: {},
      reply: data(array(webhookReply)),
      handle: ({ context, http }) =>
        serveLinearizableQuery(
          context,
          http,
          { kind: "webhooks" },
          webhookRow,
          (rows) => `[${rows.map((row) => renderWebhook(row)).join()}]`,
        ),
    }),
    route("POST /webhooks", {
      summary:
        "Add a webhook: a URL that gets every further change by POST, signed as Standard Webhooks says. Only this reply contains the secret.",
      allow: allowOperators(),
      body: addressBody,
      reply: data(reply({ ...webhookFields, secret: string })),
      changes: { commands: ["add-webhook"], counter: webhookChangeCounter },
      handle: (call) => submitIfAddressAllowed(call, { kind: "add-webhook", url: call.body.url.href }),
    }),
    route("PATCH /webhooks/:id", {
      ...webhookChangeOptions("move-webhook"),
      summary:
        "Change a webhook's URL. The new one gets every change after `delivered`, with the same secret.",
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
      summary: "Remove a webhook, and count the changes that it has not received.",
      handle(call) {
        const readFields = async (done: Decision): Promise<object> =>
          "webhook" in done ? await countDropped(call.context, done.webhook.delivered, done.position) : {};
        submit(call, { kind: "remove-webhook", webhook: call.parameter }, { readFields });
      },
    }),
    route("POST /webhooks/:id/resume", {
      ...webhookChangeOptions("resume-webhook"),
      summary: "Try to deliver again now, beginning with the first change that the receiver lacks.",
      handle: (call) => submit(call, { kind: "resume-webhook", webhook: call.parameter }),
    }),
    route("POST /webhooks/:id/rotate", {
      summary:
        "Give a webhook a new secret, which only this reply contains. During the overlap, deliveries are signed with the previous secret too.",
      allow: allowOperators(),
      parameter: webhookIdParameter,
      body: object("a rotation", {
        overlapSeconds: optional(describe("Default: a day.", integerIn(0, secretOverlapSeconds.max))),
      }),
      reply: data(reply({ ...webhookFields, secret: string, overlapEndsAt }, failureFields)),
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
    "webhook-changed": { show: ({ webhook }) => renderWebhook(webhook) },
  },
  refusals: {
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
      help: "Age of the oldest change that a webhook has not received; 0: it has all of them.",
    },
    bazaar_webhooks_failed: {
      type: "gauge",
      help: "Webhooks to which nothing is delivered until they are resumed.",
    },
  },
  sends: { change: { post: deliveryOperation } },
});
