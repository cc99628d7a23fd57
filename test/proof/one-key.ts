/**
 * Proves that an order sent many times at once with the same Idempotency-Key is placed once, and always gets the same
 * answer, even if the leader dies or the whole market restarts.
 */
import { type Answer, call, dataOf, metricTotal } from "../../lab/harness/http.ts";
import type { Market } from "../../lab/harness/market.ts";
import { eventually } from "../../lab/harness/wait.ts";
import type { Findings } from "./findings.ts";

const unitsPerOrder = 3;
const orderBodyWithUnits = (units: number) => ({ lines: [{ id: 1, quantity: units }] });
const orderBody = orderBodyWithUnits(unitsPerOrder);

async function orderCount(market: Market): Promise<number> {
  const { leader, processes } = await market.untilHealthy();
  return processes.find(({ name }) => name === leader)?.orders ?? Number.NaN;
}

async function readStock(market: Market): Promise<number> {
  const { resource } = await market.status();
  return Number(dataOf(await call(`${market.url}/${resource}/1`)).quantity);
}

const isNotReplayed = ({ headers }: Answer): boolean => headers.get("idempotent-replayed") === undefined;

export async function proveOneKey(
  market: Market,
  { copies, rounds }: { readonly copies: number; readonly rounds: number },
  findings: Findings,
): Promise<void> {
  const url = `${market.url}/orders`;
  await market.untilHealthy();
  const stockBefore = await readStock(market);
  const ordersBefore = await orderCount(market);
  const sent = new Map<string, Answer[]>();
  const send = (key: string, count: number): Promise<Answer[]> =>
    Promise.all(Array.from({ length: count }, () => call(url, { body: orderBody, key })));

  for (let round = 0; round < rounds; round++) {
    const key = `one-key-${round}`;
    // In even rounds, the leader dies before any duplicate reaches a replica. In odd rounds, it dies after answering some.
    if (round % 2 === 0) {
      const names = (await market.processes("order")).map(({ name }) => name);
      // Pause the leader before the other replicas. Otherwise it could step down before it is killed.
      const leader = await market.killOrPauseLeader("pause");
      await market.pause(...names);
      const answers = send(key, copies);
      await eventually("all copies under way", async () => {
        return (await metricTotal(market.url, "bazaar_orders_pending")) >= copies;
      });
      await market.kill(leader);
      await market.resume(...names.filter((name) => name !== leader));
      sent.set(key, await answers);
    } else {
      const answers = Array.from({ length: copies }, () => call(url, { body: orderBody, key }));
      await Promise.race(answers);
      await market.killOrPauseLeader("kill");
      sent.set(key, await Promise.all(answers));
    }
    await market.untilHealthy();
    sent.get(key)?.push(...(await send(key, copies)));
  }
  await market.stop();
  await market.up();
  await market.untilHealthy();
  for (const [key, answers] of sent) answers.push(...(await send(key, copies)));

  for (const [key, answers] of sent) checkAnswersForKey(key, answers, findings);
  const total = [...sent.values()].flat();
  findings.addFigure("keys", sent.size);
  findings.addFigure("requests", total.length);
  findings.addFigure("answers", new Set(total.map((answer) => answer.body)).size);
  findings.addFigure("first answers", total.filter(isNotReplayed).length);
  const placed = (await orderCount(market)) - ordersBefore;
  findings.addFaultUnless(placed === sent.size, `${sent.size} keys made ${placed} orders`);
  const taken = stockBefore - (await readStock(market));
  findings.addFaultUnless(
    taken === sent.size * unitsPerOrder,
    `${taken} units were taken for ${sent.size} orders`,
  );

  const other = await call(url, { body: orderBodyWithUnits(unitsPerOrder + 1), key: "one-key-0" });
  findings.addFaultUnless(
    other.status === 422 && other.body.includes("idempotency-key-reused"),
    `another body under a used key: ${other.status} ${other.body}`,
  );
  findings.addFaultIfAny(await market.findReplicaDifferences("--deep"));
}

function checkAnswersForKey(key: string, answers: readonly Answer[], findings: Findings): void {
  const refused = answers.find(({ status }) => status !== 200);
  findings.addFaultUnless(refused === undefined, `${key}: ${refused?.status} ${refused?.body}`);
  const bodies = new Set(answers.map((answer) => answer.body));
  findings.addFaultUnless(
    bodies.size === 1,
    `${key} has several answers: ${[...bodies].slice(0, 3).join(" ")}`,
  );
  const positions = new Set(answers.map(({ headers }) => headers.get("bazaar-position")));
  findings.addFaultUnless(positions.size === 1, `${key} has several positions: ${[...positions].join(" ")}`);
  // All answers except the original must be marked as replayed. The original may be missing, because it is lost if the
  // leader dies after committing the order.
  const first = answers.filter(isNotReplayed).length;
  findings.addFaultUnless(first <= 1, `${key}: ${first} answers claim to be the first`);
  const echoed = answers.every(({ headers }) => headers.get("idempotency-key") === key);
  findings.addFaultUnless(echoed, `${key} was not named in every answer`);
}
