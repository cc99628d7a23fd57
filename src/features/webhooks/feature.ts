/**
 * Webhooks: receivers to which front-ends deliver every change. The market stores how far each receiver has got, so
 * that any front-end can continue the deliveries.
 */

import { checked, choice, list, optional, type ValueOf, varint } from "../../lib/codec.ts";
import { quoteCommand } from "../../lib/command-to-type.ts";
import type { Position } from "../../lib/units.ts";
import { type AnyCommand, affectsNoItems, command, loadsNothing } from "../../market/core/command.ts";
import type { Feature, RewindFork } from "../../market/core/feature.ts";
import { query } from "../../market/core/query.ts";
import { type Market, rowsOf } from "../../market/state/market.ts";
import { refusal, reply } from "../../market/state/reply.ts";
import { putRow, removeRows } from "../../market/state/transaction.ts";
import { singleItemWork } from "../../market/values/work.ts";
import { accessSince, allocationsSince, connectorsSince, journalSince } from "../../market/versions.ts";
import { webhookEvents } from "./events.ts";
import { hasFailed, intervene, retryAll } from "./interventions.ts";
import { secretOverlapSeconds } from "./overlap.ts";
import { changeId, progressOf } from "./progress.ts";
import { expireWebhookClaims, recordReport, webhookReport } from "./reports.ts";
import { webhookSettings } from "./settings.ts";
import { webhookSubcommands } from "./subcommands.ts";
import {
  currentSecretPosition,
  stoppedByRestoreError,
  webhookOptions,
  webhookRow,
  webhookRules,
  webhooksTable,
  webhookUrl,
} from "./tables.ts";

const webhookReply = <const Kind extends string>(kind: Kind, code: number) =>
  reply({
    kind,
    code,
    fields: { webhook: webhookRow },
    remembered: "reply",
    describe: ({ webhook }) => `webhook ${webhook.id}`,
  });

const commandDefaults = {
  since: journalSince,
  loads: loadsNothing,
  affects: affectsNoItems,
  work: singleItemWork,
  changes: [],
} as const;

/** Adds a webhook. Its receiver gets every change after this command. */
const addCommand = command({
  ...commandDefaults,
  kind: "add-webhook",
  code: 30,
  from: "client",
  since: journalSince,
  body: { url: webhookUrl },
  later: { code: 70, body: { options: optional(1, webhookOptions) } },
  replies: [webhookReply("webhook-added", 40)],
  refusals: [refusal("too-many-webhooks", 40, {})],
  decide(transaction, { url, options }) {
    const { market, at } = transaction;
    if (rowsOf(market, webhooksTable).size >= webhookRules.of(market).webhooksMax)
      return { reason: "too-many-webhooks" } as const;
    const webhook = { id: market.position, url, at, delivered: market.position, ...(options && { options }) };
    putRow(transaction, webhooksTable, webhook);
    return { kind: "webhook-added", webhook } as const;
  },
  describe: ({ url, options }) => `add webhook ${url}${options ? ` with ${JSON.stringify(options)}` : ""}`,
});

const changeCommandDefaults = {
  ...commandDefaults,
  from: "client",
  body: { webhook: varint<Position>() },
  replies: [webhookReply("webhook-changed", 41)],
  refusals: [refusal("webhook-not-found", 41, {})],
} as const;

const removeCommand = command({
  ...changeCommandDefaults,
  kind: "remove-webhook",
  code: 31,
  decide(transaction, { webhook: id }) {
    const webhook = rowsOf(transaction.market, webhooksTable).get(id);
    if (webhook === undefined) return { reason: "webhook-not-found" } as const;
    removeRows(transaction, webhooksTable, id);
    return { kind: "webhook-changed", webhook } as const;
  },
  describe: ({ webhook }) => `remove webhook ${webhook}`,
});

/** Clears a webhook's failure, so that deliveries continue with the change that failed. */
const resumeCommand = command({
  ...changeCommandDefaults,
  kind: "resume-webhook",
  code: 32,
  decide(transaction, { webhook: id }) {
    const found = rowsOf(transaction.market, webhooksTable).get(id);
    if (found === undefined) return { reason: "webhook-not-found" } as const;
    const { failure: _, ...resumed } = found;
    const webhook = retryAll(resumed, transaction.market);
    putRow(transaction, webhooksTable, webhook);
    return { kind: "webhook-changed", webhook } as const;
  },
  describe: ({ webhook }) => `resume webhook ${webhook}`,
});

/** Retries one failing change at once, or gives it up. */
const interveneCommand = command({
  ...changeCommandDefaults,
  since: connectorsSince,
  kind: "resolve-delivery",
  code: 71,
  body: { ...changeCommandDefaults.body, change: changeId, action: choice(["retry", "skip"]) },
  refusals: [...changeCommandDefaults.refusals, refusal("change-not-failing", 70, {})],
  decide(transaction, { webhook: id, change, action }) {
    const found = rowsOf(transaction.market, webhooksTable).get(id);
    if (found === undefined) return { reason: "webhook-not-found" } as const;
    if (!progressOf(found).pending.some((one) => one.id === change && hasFailed(one)))
      return { reason: "change-not-failing" } as const;
    const webhook = intervene(found, action, transaction.market.position, change);
    putRow(transaction, webhooksTable, webhook);
    return { kind: "webhook-changed", webhook } as const;
  },
  describe: ({ webhook, change, action }) =>
    `${action} change ${JSON.stringify(change)} of webhook ${webhook}`,
});

/** Changes a webhook's URL. The new receiver gets every change that is not settled, signed with the same secret. */
const moveCommand = command({
  ...changeCommandDefaults,
  since: allocationsSince,
  kind: "move-webhook",
  code: 249,
  body: { ...changeCommandDefaults.body, url: webhookUrl },
  decide(transaction, { webhook: id, url }) {
    const found = rowsOf(transaction.market, webhooksTable).get(id);
    if (found === undefined) return { reason: "webhook-not-found" } as const;
    const webhook = { ...retryAll(found, transaction.market), url };
    putRow(transaction, webhooksTable, webhook);
    return { kind: "webhook-changed", webhook } as const;
  },
  describe: ({ webhook, url }) => `move webhook ${webhook} to ${url}`,
});

/**
 * Replaces a webhook's signing secret. The replaced secret stays valid for `overlapSeconds`, and any older one expires
 * immediately.
 */
const rotateCommand = command({
  ...changeCommandDefaults,
  since: accessSince,
  kind: "rotate-webhook",
  code: 40,
  body: {
    ...changeCommandDefaults.body,
    overlapSeconds: checked(varint(), (seconds) =>
      seconds > secretOverlapSeconds.max ? "the overlap of a webhook's secrets is too long" : undefined,
    ),
  },
  replies: [webhookReply("webhook-rotated", 48)],
  decide(transaction, command) {
    const { market, at } = transaction;
    const found = rowsOf(market, webhooksTable).get(command.webhook);
    if (found === undefined) return { reason: "webhook-not-found" } as const;
    const overlapEndsAt = at + command.overlapSeconds * 1_000;
    const webhook = {
      ...found,
      rotation: { current: market.position, previous: currentSecretPosition(found), overlapEndsAt },
    };
    putRow(transaction, webhooksTable, webhook);
    return { kind: "webhook-rotated", webhook } as const;
  },
  describe: (command) =>
    `rotate the secret of webhook ${command.webhook}, overlapping ${command.overlapSeconds} s`,
});

const reportCommand = command({
  ...commandDefaults,
  kind: "report-webhooks",
  code: 33,
  since: journalSince,
  from: "frontend",
  body: {
    /**
     * The number of the front-end that reports. It stays the same after a restart, so the front-end remains responsible
     * for delivering the same webhooks.
     */
    frontend: varint(),
    reports: list(webhookReport, 1, 1_000, "a number of reports"),
  },
  replies: [],
  refusals: [],
  decide(transaction, { frontend, reports }) {
    for (const each of reports) recordReport(transaction, frontend, each);
  },
  isRoutine: ({ reports }) =>
    reports.every(({ accepted, error, releases }) => !accepted && error === undefined && !releases),
  describe({ frontend, reports }) {
    const texts = reports.map(
      ({ webhook, delivered, error }) =>
        `webhook ${webhook} has changes up to ${delivered}${error === undefined ? "" : `, then ${error}`}`,
    );
    return `frontend-${frontend}: ${texts.join("; ")}`;
  },
});

const webhooksQuery = query({
  kind: "webhooks",
  code: 10,
  fields: {},
  row: webhookRow,
  // A webhook whose pending changes all fail takes up to 150 kB. One that was cut off would count as removed.
  bytesMax: 3 * 1024 * 1024,
  run: (market) => rowsOf(market, webhooksTable).all(),
});

/**
 * Keeps a point-in-time restore from reviving removed webhooks, old URLs or old secrets. Returns commands that replay
 * the removals, moves and rotations made after the restore point. `market` is the restored state, and `newest` is the
 * latest known state.
 */
function repeatWebhookChanges(market: Market, newest: Market, fork?: RewindFork): readonly AnyCommand[] {
  const shared = (fork ?? market).position;
  return rowsOf(market, webhooksTable)
    .all(({ id }) => id <= shared)
    .flatMap((row) => {
      const now = rowsOf(newest, webhooksTable).get(row.id);
      if (now === undefined) return [{ kind: "remove-webhook", webhook: row.id }];
      // A row does not record when it was moved, so after a fork either URL may be the newer one.
      if (now.url !== row.url)
        fork?.warn(
          `Webhook ${row.id} keeps its URL at ${new URL(row.url).host}, but the other history had another URL at ${new URL(now.url).host}. Check it before you resume the webhook.`,
        );
      const moves =
        fork || now.url === row.url ? [] : [{ kind: "move-webhook", webhook: row.id, url: now.url }];
      return currentSecretPosition(now) === currentSecretPosition(row) || currentSecretPosition(now) <= shared
        ? moves
        : [...moves, { kind: "rotate-webhook", webhook: row.id, overlapSeconds: 0 }];
    });
}

export const webhooks = {
  name: "webhooks",
  rules: webhookRules,
  tables: [webhooksTable],
  commands: [
    addCommand,
    removeCommand,
    resumeCommand,
    reportCommand,
    rotateCommand,
    moveCommand,
    interveneCommand,
  ],
  queries: [webhooksQuery],
  subcommands: webhookSubcommands,
  settings: webhookSettings,
  events: webhookEvents,
  tick: { changes: [], affects: affectsNoItems, run: expireWebhookClaims },
  rewind: {
    carryOver: repeatWebhookChanges,
    keeps: (market, later) =>
      (later.kind === moveCommand.name || later.kind === removeCommand.name) &&
      rowsOf(market, webhooksTable).get((later as ValueOf<typeof removeCommand>).webhook) !== undefined,
  },
  paused: (market) =>
    rowsOf(market, webhooksTable)
      .all(({ failure }) => failure?.error === stoppedByRestoreError)
      .map(({ id }) => ({
        title: `Nothing is delivered to webhook ${id}`,
        meaning: `The reason: ${stoppedByRestoreError}.`,
        advice: `Run ${quoteCommand("webhook", `resume ${id}`)}, or ${quoteCommand("webhook", `remove ${id}`)}.`,
      })),
  needsFrontends: (market) => rowsOf(market, webhooksTable).size > 0,
} as const satisfies Feature;
