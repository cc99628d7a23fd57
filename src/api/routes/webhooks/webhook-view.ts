/** How the API shows a webhook. */

import { progressOf } from "../../../features/webhooks/progress.ts";
import type { WebhookRow } from "../../../features/webhooks/tables.ts";
import { isoTime } from "../../../lib/iso-time.ts";
import { describe } from "../../http/schemas/reader.ts";
import {
  array,
  boolean,
  integer,
  namedSchema,
  reply,
  string,
  stringEnum,
  timestamp,
} from "../../http/schemas/replies.ts";

export function webhookForApi(
  row: WebhookRow,
  { secret, behindSeconds }: { readonly secret?: string; readonly behindSeconds?: number | undefined } = {},
) {
  const { id, url, at, delivered, rotation, options } = row;
  const { pending } = progressOf(row);
  const failing = pending.flatMap(({ id: change, failure: own }) =>
    own === undefined ? [] : { change, error: own.error, since: isoTime(own.at) },
  );
  const failures = [row, ...pending].flatMap((one) => one.failure ?? []);
  const [failure] = failures;
  const status = failure === undefined ? "active" : row.failure?.isFinal ? "failed" : "failing";
  return {
    ...{ id, url, secret, status, ...options },
    ...(failure && {
      error: failure.error,
      failingSince: isoTime(Math.min(...failures.map((one) => one.at))),
    }),
    ...(failing.length > 0 && { failing, pending: pending.length }),
    ...{
      delivered,
      behindSeconds,
      addedAt: isoTime(at),
      overlapEndsAt: rotation && isoTime(rotation.overlapEndsAt),
    },
  };
}

export const optionMeanings = {
  types:
    "The types of event that the webhook sends; by default all. `customer.erased` is sent even if you do not list it.",
  excludeTypes: "The types of event that the webhook never sends.",
  concurrency:
    "How many deliveries may run at once. The changes of one hold and its order still arrive in sequence. Changes that concern no hold or order, such as price changes, are sent one by one, oldest first. By default, only one delivery runs at a time.",
} as const;

export const optionFields = {
  types: describe(optionMeanings.types, array(string)),
  excludeTypes: describe(optionMeanings.excludeTypes, array(string)),
  concurrency: describe(optionMeanings.concurrency, integer),
};
export const webhookFields = {
  id: integer,
  url: string,
  status: describe(
    "`failing` means that the delivery of a change has failed, and is being retried. `failed` means that nothing is sent until you call `resume`, `retry` or `skip`. In both states, the webhook has the fields `error` and `failingSince`.",
    stringEnum("active", "failing", "failed"),
  ),
  delivered: describe(
    "Up to this position in the log, every change that the webhook subscribes to has been delivered or skipped.",
    integer,
  ),
  addedAt: timestamp,
};
const failingChange = namedSchema(
  "FailingChange",
  reply({
    change: describe("The change's id.", string),
    error: describe(
      "The HTTP status with which your server last answered this change, such as `status 500`, or the reason why no answer came.",
      string,
    ),
    since: describe(
      "When the first attempt to deliver this change failed. Resuming the webhook or changing its URL resets this time.",
      timestamp,
    ),
  }),
);
export const failureFields = {
  error: string,
  failingSince: timestamp,
  failing: describe("The changes whose latest delivery attempt failed, oldest first.", array(failingChange)),
  pending: describe(
    "The number of changes whose delivery is held up, for example because it failed or must wait for an earlier change. If this number reaches 1,000, the webhook sends no newer changes until some of these are delivered or skipped. The field is present whenever the list `failing` is.",
    integer,
  ),
};
const behindSeconds = describe(
  "The age of the oldest change that the webhook has yet to deliver, including changes whose delivery is failing. This field appears only when you list the webhooks.",
  integer,
);
export const overlapEndsAt = describe(
  "After the webhook got a new secret: the time until which deliveries are also signed with the previous secret.",
  timestamp,
);
const removalFields = {
  dropped: describe(
    "Only in the reply to removing the webhook: the number of changes that it had not delivered. You can still read them in the change feed.",
    integer,
  ),
  countIncomplete: describe(
    "True if Bazaar could not count all of a removed webhook's undelivered changes, for example because there were too many. `dropped` may then be too low.",
    boolean,
  ),
};
export const webhookReply = namedSchema(
  "Webhook",
  reply(webhookFields, { ...optionFields, ...failureFields, behindSeconds, overlapEndsAt, ...removalFields }),
);
