/** How the API shows a webhook. */
import { progressOf } from "../../../features/webhooks/progress.ts";
import type { WebhookRow } from "../../../features/webhooks/tables.ts";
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

const isoTime = (at: number): string => new Date(at).toISOString();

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
  types: "Only these events are sent, and `customer.erased`. Default: all.",
  excludeTypes: "These events are never sent.",
  concurrency:
    "How many deliveries may run at once. The changes of one hold and its order still arrive in sequence. So do the changes that belong to no hold or order. By default, all changes are sent one by one.",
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
    "`failing`: a change has failed, and is retried. `failed`: nothing is sent until `resume`, `retry` or `skip`. Both come with `error` and `failingSince`.",
    stringEnum("active", "failing", "failed"),
  ),
  delivered: describe(
    "The log position up to which all changes of the webhook's types were delivered or skipped.",
    integer,
  ),
  addedAt: timestamp,
};
const failingChange = namedSchema(
  "FailingChange",
  reply({
    change: describe("The change's id.", string),
    error: describe("The receiver's last status, such as `status 500`, or why it gave none.", string),
    since: describe("When the first attempt failed. Resuming or moving the webhook resets it.", timestamp),
  }),
);
export const failureFields = {
  error: string,
  failingSince: timestamp,
  failing: describe("The changes whose last attempt has failed, oldest first.", array(failingChange)),
  pending: describe(
    "Present with `failing`: the number of changes that have failed, wait for a failed one, or were overtaken by later ones. At 1,000, the webhook waits.",
    integer,
  ),
};
const behindSeconds = describe(
  "In the list: the age of the oldest change that has not been delivered. A failing change counts until it is delivered or skipped.",
  integer,
);
export const overlapEndsAt = describe(
  "Until then, deliveries are also signed with the previous secret.",
  timestamp,
);
const removalFields = {
  dropped: describe("After a removal: the number of undelivered changes. The feed keeps them.", integer),
  countIncomplete: describe("True if more changes than `dropped` may be undelivered.", boolean),
};
export const webhookReply = namedSchema(
  "Webhook",
  reply(webhookFields, { ...optionFields, ...failureFields, behindSeconds, overlapEndsAt, ...removalFields }),
);
