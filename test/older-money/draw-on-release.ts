/** Runs a front-end and the client of 2.0 in this process, draws histories on them, and records the market's log. */
import assert from "node:assert/strict";
import { formatHash } from "../../src/lib/hash128.ts";
import { seededRandom } from "../../src/lib/random.ts";
import type { World } from "../../src/processes/frontend/test-support/fake-world.test-support.ts";
import { readMoney } from "./kept-money.ts";
import { OlderHistory, type OlderShop, prices } from "./older-history.ts";
import { Provider } from "./provider.ts";

export interface LoggedEntry {
  readonly at: number;
  readonly commands: readonly Uint8Array[];
  readonly replies: readonly Uint8Array[];
  readonly stateHash: string;
}

/** Spreads a market's entries over several days of the cash book. */
const entryIntervalMs = 20 * 60_000;

export const stateHashOf = ({ rowChanges }: World["market"]): string =>
  formatHash(rowChanges.at(-1)?.counters.hash ?? assert.fail());

function recordLog(market: World["market"], log: LoggedEntry[]): void {
  const submit = market.submit.bind(market);
  market.submit = (commands) => {
    market.wallClock += entryIntervalMs;
    const applied = submit(commands);
    log.push({
      at: market.wallClock,
      commands: commands.map((command) => Uint8Array.from(command)),
      replies: applied.replies,
      stateHash: stateHashOf(market),
    });
    return applied;
  };
}

/** `release` is the root of the files of 2.0. All histories of one seed share a market. */
export async function drawOnRelease(release: URL, seed: number, count: number) {
  const load = (path: string) => import(new URL(path, release).href);
  const { startWorld } = await load("src/processes/frontend/test-support/fake-world.test-support.ts");
  const { BazaarClient } = await load("src/client/index.ts");
  const log: LoggedEntry[] = [];
  const world: World = await startWorld({ prepare: ({ market }: World) => recordLog(market, log) });
  const client = new BazaarClient({ url: world.url });
  try {
    const shop: OlderShop = {
      async send(request, body) {
        const [method = "", path] = request.split(" ");
        const init = { method, headers: { "content-type": "application/json" }, body: JSON.stringify(body) };
        const response = await fetch(world.url + path, init);
        const text = await response.text();
        assert.ok([200, 201, 409, 422].includes(response.status), `${request} ${init.body}: ${text}`);
        return JSON.parse(text).data;
      },
      payOut: (...call) => client.payOut(...call),
    };
    for (const [name, priceMinor] of Object.entries(prices))
      assert.ok(await shop.send("POST /stocks", { name, priceMinor, quantity: 500 }));
    const [provider, random, histories] = [new Provider(), seededRandom(seed), [] as OlderHistory[]];
    const recordedMoney = [];
    for (let i = 0; i < count; i++) {
      const history = new OlderHistory(`buyer${i}`, shop, provider, random, histories.at(-1));
      await history.draw();
      histories.push(history);
      recordedMoney.push(await history.recordedMoney());
    }
    const firstOrders = histories.map(({ first }) => first);
    return { log, provider, histories, recordedMoney, answers: await readMoney(world.url, firstOrders) };
  } finally {
    client.close();
    await world.close();
  }
}
