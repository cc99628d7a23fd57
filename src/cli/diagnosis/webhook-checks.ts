/** What `doctor` says about a webhook. It never shows the URL, whose path may be a secret. */

import { isInMarketSequence } from "../../api/services/webhooks/event-types.ts";
import type { components } from "../../client/api.generated.ts";
import { pendingChangesMax } from "../../features/webhooks/progress.ts";
import { stoppedByRestoreError } from "../../features/webhooks/tables.ts";
import type { Problem } from "../../health/problems.ts";
import { quoteCommand } from "../../lib/command-to-type.ts";

export type WebhookFacts = Omit<components["schemas"]["Webhook"], "url" | "delivered" | "addedAt">;

/** The threshold of the alert in docs/alerts.yml. */
const lagSecondsMax = 600;
const listedFailuresMax = 5;

const warning = (title: string, meaning: string, advice: string): Problem => ({
  topic: "webhooks",
  severity: "warning",
  title,
  meaning,
  remedy: { advice },
});

const retryOrSkip = (id: number, change: string): string =>
  `Fix its receiver, then run ${quoteCommand("webhook", `retry ${id} ${change}`)}.\nTo give that change up: ${quoteCommand("webhook", `skip ${id} ${change}`)}.`;

function checkFailures({ id, status, error, concurrency, failing = [] }: WebhookFacts): Problem | undefined {
  if (status === "active") return undefined;
  const listed = failing.slice(0, listedFailuresMax).map((one) => `${one.change} (${one.error})`);
  if (failing.length > listed.length) listed.push(`and ${failing.length - listed.length} more`);
  // A restore's pause is worded as in the cluster's status, so that it is reported once.
  const [first] = error === stoppedByRestoreError ? [] : failing;
  const changes = first
    ? ` Failing: ${listed.join(", ")}.${concurrency ? "" : " All later changes wait."}`
    : "";
  const resume = `${quoteCommand("webhook", `resume ${id}`)}.\nIf the receiver has moved: ${quoteCommand("webhook", `move ${id} URL`)}. To drop the webhook with its undelivered changes: ${quoteCommand("webhook", `remove ${id}`)}.`;
  return warning(
    status === "failed" ? `Nothing is delivered to webhook ${id}` : `Deliveries to webhook ${id} fail`,
    `The reason: ${error}.${changes}`,
    first && status === "failing"
      ? `${retryOrSkip(id, first.change)}\nTo retry all: ${resume}`
      : `Check its receiver, then run ${resume}`,
  );
}

function checkErasures({
  id,
  status,
  concurrency,
  excludeTypes,
  failing = [],
}: WebhookFacts): Problem | undefined {
  if (status === "failed" || excludeTypes?.includes("customer.erased")) return undefined;
  const blocker = failing.find(({ change }) => concurrency === undefined || isInMarketSequence(change));
  return (
    blocker &&
    warning(
      `Erasures cannot reach webhook ${id}`,
      `${blocker.change} fails (${blocker.error}), and holds up the sequence that carries customer.erased.`,
      retryOrSkip(id, blocker.change) +
        (blocker.change.includes("customer-erased")
          ? " Then erase that customer in the receiver yourself."
          : ""),
    )
  );
}

function checkPendingBound({ id, pending = 0 }: WebhookFacts): Problem | undefined {
  if (pending < pendingChangesMax) return undefined;
  return warning(
    `Webhook ${id} sends no new changes`,
    `${pending.toLocaleString("en-US")} changes fail or wait for their sequence, which is the limit.`,
    `Retry or skip the failing changes. ${quoteCommand("webhook", "list --json")} shows all of them.`,
  );
}

/** Skips a stopped webhook: its lag says nothing about its receiver, and `checkFailures` reports it. */
function checkLag({ id, status, behindSeconds = 0 }: WebhookFacts): Problem | undefined {
  if (status === "failed" || behindSeconds <= lagSecondsMax) return undefined;
  return warning(
    `Webhook ${id} is behind`,
    `Its oldest undelivered change is ${Math.round(behindSeconds / 60)} minutes old.`,
    "Check that its receiver is reachable and responds quickly. A webhook with fewer --types or more --concurrency is faster (docs/build/webhooks.md).",
  );
}

/** How late a waiting list's offers reach this webhook; 0 if it gets none. */
export const offerLagSeconds = ({ types, excludeTypes, behindSeconds = 0 }: WebhookFacts): number =>
  types?.includes("hold.offered") === false || excludeTypes?.includes("hold.offered") ? 0 : behindSeconds;

function checkOffers(webhook: WebhookFacts, offerSeconds: readonly number[]): Problem | undefined {
  const lag = offerLagSeconds(webhook);
  const expiring = offerSeconds.filter((seconds) => seconds <= lag);
  if (lag === 0 || expiring.length === 0) return undefined;
  return warning(
    `Offers would expire before they reach webhook ${webhook.id}`,
    `It is ${lag} s behind, and the shortest offer of a waiting list lasts ${Math.min(...expiring)} s.`,
    (webhook.failing?.length ? "Failing changes count as lag, so retry or skip them first.\n" : "") +
      `Pause the offers until it has caught up (docs/build/waiting-lists.md), or give them their own webhook: ${quoteCommand("webhook", "add URL --types hold.offered --concurrency 64")}.`,
  );
}

/** `offerSeconds` has the durations of open offers, and of those that waiting customers will get. */
export const webhookProblems = (webhook: WebhookFacts, offerSeconds: readonly number[]): readonly Problem[] =>
  [checkFailures, checkErasures, checkPendingBound, checkLag, checkOffers].flatMap(
    (check) => check(webhook, offerSeconds) ?? [],
  );
