/** Measures a market's peak memory while clients send batches of the maximum size: `npm run bench -- memory`. */
import { randomUUID } from "node:crypto";
import { call } from "../lab/harness/http.ts";
import { Market } from "../lab/harness/market.ts";
import { present } from "../src/lib/assert.ts";
import { memoryMiB, processorTime, processTree } from "./processes.ts";

/** A batch that times out is sent again with the same idempotency key, up to this many attempts in total. */
const attemptsMax = 6;
const bundleParts = Array.from({ length: 20 }, (_, i) => ({ name: `Part ${i}`, price: 1, quantity: 1e9 }));
const items = [...bundleParts, { name: "Box", price: 1, uses: bundleParts.map(({ name }) => ({ name })) }];
const batchScenarios = [
  { name: "3,800 orders of 47 plain lines", id: 1, count: 3_800, clients: 2 },
  // A front-end admits only one batch of this size at a time.
  { name: "2,330 orders of 47 bundles with 20 uses", id: items.length, count: 2_330, clients: 1 },
  { name: "3,800 such orders", id: items.length, count: 3_800, clients: 2 },
];

const market = await Market.start({ definition: { name: "boxes", resource: "goods", items } });
const pids = processTree(present(market.supervisor.pid, "a pid"));
const marketMemoryMiB = (): number => Math.round(memoryMiB(pids));
const marketProcessorSeconds = (): number =>
  processorTime(pids).userSeconds + processorTime(pids).systemSeconds;
let peakMemoryMiB = 0;
const memorySampler = setInterval(() => {
  peakMemoryMiB = Math.max(peakMemoryMiB, marketMemoryMiB());
}, 500);
try {
  console.log(`at rest: ${marketMemoryMiB()} MiB`);
  for (const { name, id, count, clients } of batchScenarios) {
    const body = { orders: new Array(count).fill({ lines: new Array(47).fill({ id, quantity: 1 }) }) };
    const client = async (): Promise<void> => {
      const key = randomUUID();
      for (let attempt = 0; attempt < attemptsMax; attempt++) {
        const reply = await call(`${market.url}/orders/batch`, { body, key, answerWithinMs: 60_000 });
        const placed = reply.body.match(/"number":/g)?.length ?? 0;
        console.log(`  status ${reply.status}, ${placed} placed, ${Math.round(reply.tookMs)} ms`);
        if (placed === count || reply.status === 413) return;
      }
    };
    const before = marketProcessorSeconds();
    peakMemoryMiB = marketMemoryMiB();
    await Promise.all(Array.from({ length: clients }, client));
    await market.untilHealthy();
    console.log(
      `${name}: ${peakMemoryMiB} MiB, ${Math.round(marketProcessorSeconds() - before)} s of processor time`,
    );
  }
} finally {
  clearInterval(memorySampler);
  await market.close();
}
