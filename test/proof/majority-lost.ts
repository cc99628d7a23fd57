/**
 * Proves what happens when two of three replicas are lost. Orders in flight must end as "outcome unknown" (504), later
 * orders must be refused at once, and reads must fail unless they allow stale data. After the replicas are back, each
 * order with an unknown outcome is retried with the idempotency key from its reply, and must then exist exactly once.
 * Refused orders must not have been placed.
 */
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { type Answer, call, dataOf, metricByProcess, metricTotal } from "../../lab/harness/http.ts";
import type { Market } from "../../lab/harness/market.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { sessionLimits } from "../../src/api/http/request/limits.ts";
import type { Findings } from "./findings.ts";

const orderBody = { lines: [{ id: 1, quantity: 1 }] };
/**
 * Once the majority has been lost for this long, the market must refuse every order at once. The guarantee allows a
 * delay of a few seconds.
 */
const refusalsRequiredAfterMs = 3_000;
const readWithinMs = 3_500;
const probeEveryMs = 200;
const extraAttemptsMax = 2;

interface SentOrder {
  readonly afterMs: number;
  readonly answer: Answer;
}

export async function proveMajorityLost(
  market: Market,
  { orders }: { readonly orders: number },
  findings: Findings,
): Promise<void> {
  const url = `${market.url}/orders`;
  const itemUrl = `${market.url}/${(await market.untilHealthy()).resource}/1`;
  const known = dataOf(await call(url, { body: orderBody })).order_number;
  const before = dataOf(await call(itemUrl));
  const answers = await loseMajority(market, { orders, known: Number(known) }, findings);
  // Repeat if no order had an unknown outcome. On a busy machine, the leader may notice that it is alone before the
  // first order reaches it.
  for (let again = 0; again < extraAttemptsMax && !answers.some(isUnknownWithIssuedKey); again++) {
    answers.push(...(await loseMajority(market, { orders, known: Number(known) }, findings)));
  }
  const unknown = answers.filter(({ status }) => status === 504);
  const numbers = await retryUnknownOrders(url, unknown, findings);
  const certain = answers.filter(({ status }) => status === 200).length;
  const others = answers.filter(({ status }) => ![200, 503, 504].includes(status));
  findings.addFaultUnless(
    others.length === 0,
    `an order was answered ${others[0]?.status} ${others[0]?.body}`,
  );
  const unkeyed = unknown.filter(isUnknownWithIssuedKey);
  findings.addFaultUnless(unkeyed.length > 0, "no order without a key of its own had an unknown outcome");
  const happened = numbers.size + certain;
  const taken = Number(before.quantity) - Number(dataOf(await call(itemUrl)).quantity);
  findings.addFaultUnless(taken === happened, `${happened} orders happened and ${taken} units were taken`);
  findings.addFigure("orders under way when the majority was lost, and sent after it", answers.length);
  findings.addFigure("outcome unknown (504)", unknown.length);
  findings.addFigure("of them sent without a key", unkeyed.length);
  findings.addFigure("refused (503)", answers.filter(({ status }) => status === 503).length);
  findings.addFigure("different orders after the retries", numbers.size);
  findings.addFaultIfAny(await market.findReplicaDifferences("--deep"));
}

/**
 * Whether this is a 504 (outcome unknown) that carries an idempotency key issued by the market, because the order was
 * sent without one.
 */
function isUnknownWithIssuedKey({ status, headers }: Answer): boolean {
  return status === 504 && headers.get("idempotency-key")?.startsWith("bz-") === true;
}

/** Takes down both followers while orders are in flight, brings them back, and returns the replies to all orders. */
async function loseMajority(
  market: Market,
  { orders, known }: { readonly orders: number; readonly known: number },
  findings: Findings,
): Promise<Answer[]> {
  const url = `${market.url}/orders`;
  const followers = await market.followers();

  const lostAt = performance.now();
  await market.pause(...followers);
  const underWay = Array.from({ length: orders }, (_, i) =>
    call(url, i % 2 === 0 ? { body: orderBody } : { body: orderBody, key: `own-${randomUUID()}` }),
  );
  await eventually("all orders under way", async () => {
    return (await metricTotal(market.url, "bazaar_orders_pending")) >= orders;
  });
  for (const name of followers) await market.killAndKeepDown(name);
  const probes = await probeUntilRefused(url, lostAt);
  await checkReadsWithoutMajority(market, known, findings);
  const answers = [...(await Promise.all(underWay)), ...probes.map(({ answer }) => answer)];
  checkPromptRefusals(probes, findings);

  for (const name of followers) await market.start(name);
  await market.untilHealthy();
  // Front-ends learn of the leader slightly later, and refuse orders until then.
  await eventually("all front-ends to know the leader", async () => {
    const known = [...(await metricByProcess(market.url, "bazaar_leader_known")).values()];
    return known.length > 0 && known.every((value) => value === 1);
  });
  return answers;
}

/** Sends orders at intervals, without waiting for replies, until three in a row are promptly refused with 503. */
async function probeUntilRefused(url: string, lostAt: number): Promise<readonly SentOrder[]> {
  const probes: Promise<SentOrder>[] = [];
  let refusals = 0;
  await eventually("orders to be refused at once", async () => {
    const afterMs = performance.now() - lostAt;
    const probe = call(url, { body: orderBody }).then((answer) => ({ afterMs, answer }));
    probes.push(probe);
    const first = await Promise.race([probe, sleep(probeEveryMs)]);
    refusals = first?.answer.status === 503 ? refusals + 1 : 0;
    return refusals >= 3;
  });
  return await Promise.all(probes);
}

function checkPromptRefusals(probes: readonly SentOrder[], findings: Findings): void {
  const last = probes.at(-1);
  findings.addFaultUnless(
    last?.answer.headers.get("retry-after") !== undefined,
    "a refusal has no Retry-After",
  );
  const atOnce = probes.find(({ answer }) => answer.status === 503 && answer.tookMs < probeEveryMs);
  const fromMs = Math.round(atOnce?.afterMs ?? Number.POSITIVE_INFINITY);
  findings.addFigure("orders refused at once, ms after the loss", fromMs);
  findings.addMissedTimeLimitUnless(
    fromMs <= refusalsRequiredAfterMs,
    `orders were refused at once only after ${fromMs} ms`,
  );
}

async function checkReadsWithoutMajority(market: Market, known: number, findings: Findings): Promise<void> {
  const itemUrl = `${market.url}/${(await market.status()).resource}/1`;
  const fresh = await call(itemUrl);
  findings.addFaultUnless(fresh.status === 503, `a read without a majority: ${fresh.status} ${fresh.body}`);
  findings.addFigure("a read's 503 took, ms", Math.round(fresh.tookMs));
  findings.addMissedTimeLimitUnless(
    fresh.tookMs <= readWithinMs,
    `a read was refused only after ${fresh.tookMs} ms`,
  );
  const stale = await call(`${itemUrl}?consistency=stale`);
  findings.addFaultUnless(
    stale.status === 200 && stale.headers.has("age") && stale.headers.has("bazaar-position"),
    `a stale read: ${stale.status} ${[...stale.headers].join(" ")}`,
  );
  const orderUrl = `${market.url}/orders/${known}`;
  const [order, staleOrder] = await Promise.all([call(orderUrl), call(`${orderUrl}?consistency=stale`)]);
  findings.addFaultUnless(order.status === 503, `an order without a majority: ${order.status} ${order.body}`);
  findings.addFaultUnless(
    staleOrder.status === 200 && staleOrder.headers.has("age"),
    `a stale read of an order: ${staleOrder.status} ${staleOrder.body}`,
  );
}

/**
 * Retries each order whose outcome was unknown, using the idempotency key from its reply, and returns the order
 * numbers.
 *
 * Each order is retried twice, as if the first retry's reply had been lost too. The second retry comes after the
 * front-end has told the replicas that it delivered the first replies.
 */
async function retryUnknownOrders(
  url: string,
  unknown: readonly Answer[],
  findings: Findings,
): Promise<Set<unknown>> {
  const numbers = new Set<unknown>();
  const firsts = new Map<string, Answer>();
  for (const { headers } of unknown) {
    const key = headers.get("idempotency-key");
    if (key === undefined) {
      findings.faults.push("an answer of unknown outcome names no key");
      continue;
    }
    const first = await call(url, { body: orderBody, key });
    findings.addFaultUnless(first.status === 200, `retried under ${key}: ${first.status} ${first.body}`);
    if (first.status === 200) numbers.add(dataOf(first).order_number);
    firsts.set(key, first);
  }
  await sleep(sessionLimits.acknowledgeMs * 2);
  for (const [key, first] of firsts) {
    const second = await call(url, { body: orderBody, key });
    const replayed = second.body === first.body && second.headers.get("idempotent-replayed") === "true";
    findings.addFaultUnless(replayed, `retried again under ${key}: ${second.status} ${second.body}`);
  }
  findings.addFaultUnless(
    numbers.size === unknown.length,
    `${unknown.length} keys made ${numbers.size} orders`,
  );
  return numbers;
}
