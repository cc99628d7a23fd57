/**
 * Runs this front-end's share of the webhook deliveries. A front-end must *claim* a webhook before delivering to it.
 * The market stores each webhook's claim and progress. Every second, this class claims any unclaimed webhooks, and
 * reports its progress on all of its webhooks in one command. In an idle market it does so only when its claims need
 * renewal.
 */

import { encodeCommand } from "../../../app/schema.ts";
import type { WebhookReport } from "../../../features/webhooks/reports.ts";
import { currentSecretPosition, type WebhookRow, webhookRow } from "../../../features/webhooks/tables.ts";
import type { Random } from "../../../lib/random.ts";
import { type Position, position } from "../../../lib/units.ts";
import type { Renderer } from "../../../market/changes/renderer.ts";
import type { ProcessEvent } from "../../../protocol/process.ts";
import type { FeatureSample } from "../../http/feature-api.ts";
import type { ChangePage } from "../../http/pages/render-change-page.ts";
import { tryReadReply, tryReadRows } from "../../http/reads/decoding.ts";
import { askReplicas, freshnessAt } from "../../http/reads/read-services.ts";
import type { Tracing } from "../../http/request/tracing.ts";
import type { ReplicaClient } from "../../http/services/replica-client.ts";
import type { ConnectionOptions } from "./allowed-connection.ts";
import { type AttemptCounts, Delivery } from "./delivery.ts";
import { readFeedPage } from "./feed-pages.ts";
import { webhookLimits } from "./limits.ts";
import type { WebhookMessage } from "./messages.ts";
import type { AttemptResult } from "./receiver.ts";
import { ReceiverPool } from "./receiver-pool.ts";
import { signDelivery, signingSecretPositions } from "./signature.ts";

export interface DeliveriesOwner {
  /** This front-end's number. */
  readonly frontend: number;
  readonly replicas: Pick<
    ReplicaClient,
    "ask" | "askList" | "submit" | "admission" | "hasWork" | "isWorkIdle" | "rules"
  >;
  readonly renderer: Renderer;
  readonly connections: ConnectionOptions;
  readonly tracing?: Tracing | undefined;
  /** Returns the webhook secret that was created by the command at this position. */
  secretOf(made: Position): string;
  emit(event: ProcessEvent): void;
  readonly random: Random;
  /** Monotonic milliseconds. */
  now(): number;
  /** Unix milliseconds. */
  wallClock(): number;
}

interface RunningDelivery {
  readonly delivery: Delivery;
  readonly receiver: ReceiverPool;
  /** The counts of delivery attempts as of the last report to the market. */
  reported: AttemptCounts;
  /** The webhook's stored row. Of all the versions read so far, this is the one with the newest secret. */
  row: WebhookRow;
}

const emptyReport = { accepted: false, isFinal: false, releases: false } as const;

export class Deliveries {
  readonly #owner: DeliveriesOwner;
  readonly #runningDeliveries = new Map<Position, RunningDelivery>();
  #nextRoundMs = 0;
  #nextRenewalMs = 0;
  #wakeUp: PromiseWithResolvers<void> | undefined;
  #inRound = false;
  #stopped = false;
  /**
   * The position of this front-end's last progress report or read of the webhooks. They are never read from an earlier
   * state, which could bring back a former URL.
   */
  #lastSeenPosition = position(0);
  #failedWebhookCount = 0;
  readonly #endedDeliveryCounts = { delivered: 0, failed: 0 };

  constructor(host: DeliveriesOwner) {
    this.#owner = host;
  }

  tick(nowMs: number): void {
    if (!this.#owner.replicas.isWorkIdle) this.#wakeDeliveries();
    if (this.#inRound || this.#stopped || nowMs < this.#nextRoundMs) return;
    if (nowMs < this.#nextRenewalMs && this.#isIdle) return;
    if (!this.#owner.replicas.hasWork && this.#runningDeliveries.size === 0) {
      this.#failedWebhookCount = 0;
      return;
    }
    this.#inRound = true;
    this.#nextRoundMs = nowMs + webhookLimits.roundMs;
    void this.#claimAndReport().finally(() => {
      this.#inRound = false;
    });
  }

  get #isIdle(): boolean {
    return (
      this.#owner.replicas.isWorkIdle &&
      ![...this.#runningDeliveries.values()].some(({ delivery, reported }) =>
        delivery.hasUnreportedAttempts(reported),
      )
    );
  }

  /**
   * Ends all deliveries, and releases this front-end's webhooks, so that other front-ends can take them over at once.
   */
  stop(): void {
    if (this.#stopped) return;
    this.#stopped = true;
    const reports = Array.from(this.#runningDeliveries.values(), (running) =>
      this.#buildReport(running, true),
    );
    for (const webhook of this.#runningDeliveries.keys()) this.#endDelivery(webhook);
    void this.#submitReports(reports);
  }

  samples(): readonly FeatureSample[] {
    const counts = { ...this.#endedDeliveryCounts };
    const lags: FeatureSample[] = [];
    for (const [webhook, { delivery }] of this.#runningDeliveries) {
      counts.delivered += delivery.attemptCounts.delivered;
      counts.failed += delivery.attemptCounts.failed;
      const labels = { webhook: String(webhook) };
      lags.push({ name: "bazaar_webhook_lag_seconds", labels, value: delivery.lagMs / 1_000 });
    }
    return [
      ...lags,
      { name: "bazaar_webhooks_failed", value: this.#failedWebhookCount },
      ...Object.entries(counts).map(([outcome, value]) => {
        return { name: "bazaar_webhook_attempts_total", labels: { outcome }, value };
      }),
    ];
  }

  #wakeDeliveries(): void {
    this.#wakeUp?.resolve();
    this.#wakeUp = undefined;
  }

  /**
   * Returns a function that reads the next page of the change feed. If the last page was empty and the market is idle,
   * that function does not poll: it first sleeps until a new change or the next periodic check wakes it.
   */
  #createPageReader(limit: number): (after: Position) => Promise<ChangePage | undefined> {
    let hasCaughtUp = false;
    return async (after) => {
      if (hasCaughtUp && this.#owner.replicas.isWorkIdle) {
        this.#wakeUp ??= Promise.withResolvers();
        await this.#wakeUp.promise;
        // Read up to the leader's position, because a follower may not yet have applied the change that the leader
        // announced.
        if (!this.#owner.replicas.isWorkIdle) return await this.#readLatest(after, limit);
      }
      const page = await readFeedPage(this.#owner, after, after, limit);
      // The encoded rows begin with their count, so a first byte of 0 means an empty page.
      hasCaughtUp = page?.rows[0] === 0;
      return page;
    };
  }

  async #claimAndReport(): Promise<void> {
    this.#wakeDeliveries();
    const webhooks = await this.#readWebhooks();
    if (webhooks === undefined || this.#stopped) return;
    this.#failedWebhookCount = webhooks.filter(({ failure }) => failure?.isFinal).length;
    this.#endObsoleteDeliveries(webhooks);
    const claims: WebhookReport[] = [];
    for (const row of webhooks) {
      const running = this.#runningDeliveries.get(row.id);
      if (running !== undefined) {
        running.delivery.adopt(row);
        retryIfResumed(running, row);
        // Adopt the row only if its secret is newer. A read from a lagging replica must not bring back a secret that
        // was rotated out.
        if (currentSecretPosition(row) > currentSecretPosition(running.row)) running.row = row;
      } else if (row.failure?.isFinal === true) continue;
      else if (row.claim === undefined)
        claims.push({ webhook: row.id, delivered: row.delivered, ...emptyReport });
      // This also resumes deliveries after a restart, because a restarted process keeps its claims.
      else if (row.claim.frontend === this.#owner.frontend) this.#startDelivery(row);
    }
    await this.#reportProgress(claims);
  }

  /** Ends deliveries to webhooks that were removed, have failed or moved, or belong to another front-end. */
  #endObsoleteDeliveries(webhooks: readonly WebhookRow[]): void {
    for (const [webhook, { delivery, row: known }] of this.#runningDeliveries) {
      const row = webhooks.find(({ id, url }) => id === webhook && url === known.url);
      if (row?.failure?.isFinal === true) {
        const { error } = row.failure;
        this.#owner.emit({ kind: "webhook-failed", webhook, error });
      } else if (row !== undefined && (row.claim?.frontend ?? this.#owner.frontend) === this.#owner.frontend)
        continue;
      delivery.stop();
      this.#endDelivery(webhook);
    }
  }

  /**
   * Reports the progress of deliveries to the market, and takes over the webhooks in `claims`. It also periodically
   * renews this front-end's right to deliver to its webhooks.
   */
  async #reportProgress(claims: readonly WebhookReport[]): Promise<void> {
    const nowMs = this.#owner.now();
    const renews = nowMs >= this.#nextRenewalMs;
    const sent = Array.from(this.#runningDeliveries.values())
      .filter(({ delivery, reported }) => renews || delivery.hasUnreportedAttempts(reported))
      .map((running) => ({
        running,
        attempts: { ...running.delivery.attemptCounts },
        report: this.#buildReport(running, false),
      }));
    const reports = [...claims, ...sent.map(({ report }) => report)];
    if (reports.length > 0 && !(await this.#submitReports(reports))) return;
    for (const { running, attempts, report } of sent) {
      running.reported = attempts;
      // The delivery has given up for good, so remove it. If the webhook is resumed, a new delivery is started.
      if (report.isFinal) this.#endFailedDelivery(running.delivery);
    }
    if (renews) this.#nextRenewalMs = nowMs + webhookLimits.renewMs;
    if (claims.length > 0) [this.#nextRoundMs, this.#nextRenewalMs] = [nowMs, nowMs];
  }

  /**
   * Ends the delivery to a receiver that wants no more changes. Call it after the market has recorded the webhook's
   * final failure.
   */
  #endFailedDelivery({ webhook, error = "" }: Delivery): void {
    if (!this.#runningDeliveries.has(webhook)) return;
    this.#failedWebhookCount++;
    this.#owner.emit({ kind: "webhook-failed", webhook, error });
    this.#endDelivery(webhook);
  }

  /** The report names the URL, so that the market ignores what a former receiver has accepted or refused. */
  #buildReport({ delivery, reported, row: { url } }: RunningDelivery, releases: boolean): WebhookReport {
    const { progress, ...report } = delivery.buildReport(reported, releases);
    return { ...report, url, ...(progress && { progress }) };
  }

  /** Submits progress reports as one command. Resolves to whether the market has applied it. */
  #submitReports(reports: readonly WebhookReport[]): Promise<boolean> {
    const { replicas, frontend, now } = this.#owner;
    const nowMs = now();
    if (reports.length === 0 || replicas.admission(nowMs, 1) !== "open") return Promise.resolve(false);
    const command = encodeCommand({ kind: "report-webhooks", frontend, reports });
    return new Promise((resolve) => {
      replicas.submit(nowMs, command, ({ outcome }) => {
        const reply = outcome.kind === "reply" ? tryReadReply(outcome.reply) : undefined;
        if (reply !== undefined) this.#lastSeenPosition = reply.position;
        resolve(reply !== undefined);
      });
    });
  }

  async #readWebhooks(): Promise<readonly WebhookRow[] | undefined> {
    const freshness = freshnessAt(this.#lastSeenPosition);
    const found = await askReplicas(this.#owner, { kind: "webhooks" }, freshness, "replica");
    if (found.kind !== "rows") return undefined;
    this.#lastSeenPosition = found.position;
    return tryReadRows(found.rows, webhookRow);
  }

  #startDelivery(row: WebhookRow): void {
    const { renderer, connections, secretOf, emit, random, now, wallClock } = this.#owner;
    const webhook = row.id;
    const receiver = new ReceiverPool(row.url, connections);
    const post = async (message: WebhookMessage): Promise<AttemptResult> => {
      const { id, body } = message;
      const span = this.#owner.tracing?.beginDelivery(webhook, row.url, message);
      const at = wallClock();
      const timestamp = Math.floor(at / 1_000);
      const secrets = signingSecretPositions(running.row, at).map(secretOf);
      const headers = {
        "content-type": "application/json",
        "user-agent": "Bazaar",
        "webhook-id": id,
        "webhook-timestamp": String(timestamp),
        "webhook-signature": secrets.map((secret) => signDelivery(secret, id, timestamp, body)).join(" "),
        ...span?.headers,
      };
      const result = await receiver.post(body, headers, span?.recordStatus);
      span?.end(result.kind === "failed" ? (result.code ?? result.error) : undefined);
      return result;
    };
    const { page, pagePerRequest, longestPage } = webhookLimits;
    const limit = Math.min(Math.max(page, pagePerRequest * (row.options?.concurrency ?? 1)), longestPage);
    const delivery = new Delivery(row, {
      ...{ renderer, post, random, now, wallClock },
      readPage: this.#createPageReader(limit),
      readLatest: (after) => this.#readLatest(after, limit),
      onFailing: (error) => emit({ kind: "webhook-failing", webhook, error }),
      onRecovered: () => emit({ kind: "webhook-recovered", webhook }),
    });
    const running: RunningDelivery = { delivery, receiver, reported: { ...delivery.attemptCounts }, row };
    this.#runningDeliveries.set(webhook, running);
    delivery.run().catch((error: unknown) => {
      if (this.#runningDeliveries.get(webhook)?.delivery !== delivery) return;
      // The webhook stays assigned to this front-end, so the next periodic check restarts its delivery.
      delivery.attemptCounts.failed++;
      emit({ kind: "webhook-failing", webhook, error: `unexpected error: ${String(error)}` });
      this.#endDelivery(webhook);
    });
  }

  #endDelivery(webhook: Position): void {
    const running = this.#runningDeliveries.get(webhook);
    if (running === undefined) return;
    this.#runningDeliveries.delete(webhook);
    running.delivery.stop();
    running.receiver.close();
    this.#endedDeliveryCounts.delivered += running.delivery.attemptCounts.delivered;
    this.#endedDeliveryCounts.failed += running.delivery.attemptCounts.failed;
  }

  async #readLatest(after: Position, limit: number): Promise<ChangePage | undefined> {
    const barrier = await askReplicas(this.#owner, { kind: "position" }, { kind: "latest" }, "leader");
    return barrier.kind === "rows"
      ? await readFeedPage(this.#owner, after, barrier.position, limit)
      : undefined;
  }
}

/** Under rules that store no progress, only a cleared failure shows that an operator has resumed the webhook. */
function retryIfResumed({ delivery, reported }: RunningDelivery, { failure, progress }: WebhookRow): void {
  if (
    delivery.error !== undefined &&
    !delivery.hasUnreportedAttempts(reported) &&
    (failure ?? progress) === undefined
  )
    delivery.retryNow();
}
