/** Generates random webhook commands for property tests. */

import * as fc from "fast-check";
import type { CommandOf } from "../../../src/app/schema.ts";
import type { webhooks } from "../../../src/features/webhooks/feature.ts";
import { position } from "../../../src/lib/units.ts";
import { type CommandGenerator, requestId } from "../generator.test-support.ts";

/** A webhook's id is the log position of the command that added it. Those positions are low in these tests. */
const webhookId = fc.integer({ min: 3, max: 12 }).map(position);
const options = fc.constantFrom(
  {},
  {},
  { options: { concurrency: 8 } },
  { options: { types: ["order.placed"], excludeTypes: ["customer.erased"] } },
);
const addCommand: fc.Arbitrary<CommandOf<"add-webhook">> = fc
  .tuple(requestId, options)
  .map(([id, chosen]) => ({ kind: "add-webhook", id, url: "https://shop.example/", ...chosen }));
const changeId = fc.constantFrom("a", "b");
const progress = fc
  .tuple(fc.integer({ min: 1, max: 40 }).map(position), changeId, fc.array(changeId, { maxLength: 1 }))
  .map(([at, id, settled]) => ({
    next: { position: at, index: 1 },
    pending: [{ place: { position: at, index: 0 }, id, error: "status 500", isHeldUp: false }],
    settled,
    intervention: position(0),
  }));
const url = fc.constantFrom("https://shop.example/", "https://moved.example/");
const singleWebhookCommand = fc.record({ id: requestId, webhook: webhookId });
const reportCommand: fc.Arbitrary<CommandOf<"report-webhooks">> = fc
  .record(
    {
      webhook: webhookId,
      delivered: fc.integer({ min: 0, max: 40 }).map(position),
      accepted: fc.boolean(),
      error: fc.constantFrom("status 500", "ECONNREFUSED"),
      isFinal: fc.boolean(),
      releases: fc.boolean(),
      url,
      progress,
    },
    { requiredKeys: ["webhook", "delivered", "accepted", "isFinal", "releases"], noNullPrototype: true },
  )
  .map((report) => ({ kind: "report-webhooks", frontend: 1, reports: [report] }));

export const generator: CommandGenerator<typeof webhooks> = {
  "add-webhook": { weight: 4, arbitrary: addCommand },
  "remove-webhook": {
    weight: 2,
    arbitrary: singleWebhookCommand.map((fields) => ({ kind: "remove-webhook", ...fields })),
  },
  "resume-webhook": {
    weight: 2,
    arbitrary: singleWebhookCommand.map((fields) => ({ kind: "resume-webhook", ...fields })),
  },
  "move-webhook": {
    weight: 2,
    arbitrary: fc
      .tuple(singleWebhookCommand, url)
      .map(([fields, url]) => ({ kind: "move-webhook", ...fields, url })),
  },
  "rotate-webhook": {
    weight: 2,
    arbitrary: fc
      .tuple(singleWebhookCommand, fc.constantFrom(0, 60, 86_400))
      .map(([fields, overlapSeconds]) => ({ kind: "rotate-webhook", ...fields, overlapSeconds })),
  },
  "resolve-delivery": {
    weight: 2,
    arbitrary: fc
      .tuple(singleWebhookCommand, changeId, fc.constantFrom("retry", "skip"))
      .map(([fields, change, action]) => ({ kind: "resolve-delivery", ...fields, change, action })),
  },
  "report-webhooks": { weight: 4, arbitrary: reportCommand },
};
