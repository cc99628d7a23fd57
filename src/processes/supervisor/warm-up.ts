/**
 * `up --warm-up`: lets Node compile the path of an order before the first buyer comes. Every process runs its role a second
 * time, for a scratch market with its own directory, ports and identity. Warming only the rules and codecs gains little,
 * because most of that path is sockets, the log and their callbacks.
 */
import { randomBytes, randomUUID } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, rmSync } from "node:fs";
import { Agent, type IncomingMessage, request } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { present } from "../../lib/assert.ts";
import { internalHost } from "../../lib/net/port-blocks.ts";
import type { MarketDefinition } from "../../market/definition/definition.ts";
import { configsOf, type LayoutOptions, layOut, type RunShape } from "./children/layout.ts";
import type { Supervisor } from "./children/supervisor.ts";
import { createCluster, type SystemFormats } from "./data-directory/data-directory.ts";

const load = { orders: 20_000, clients: 16, items: 100, withinMs: 60_000 } as const;
/** A market that has applied this many commands meanwhile has real buyers, and needs the processor for them. */
const busyAfterCommands = 300;
const answerWithinMs = 30_000;

export interface WarmUpOptions extends Pick<SystemFormats, "format"> {
  /** The market's data directory. */
  readonly directory: string;
  readonly shape: RunShape;
  readonly output: LayoutOptions["output"];
}

const market: MarketDefinition = {
  name: "warm-up",
  resource: "stocks",
  currency: "USD",
  sides: ["buy"],
  items: Array.from({ length: load.items }, (_, i) => ({
    name: `item ${i}`,
    priceMinor: 100 + i,
    quantity: load.orders,
  })),
};

/** Resolves to the number of scratch orders. Whether or not it fails, it leaves no files. */
export async function warmUp(supervisor: Supervisor, given: WarmUpOptions): Promise<number> {
  const directory = join(given.directory, "warm-up");
  const remove = (): void => rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
  const inRole = (role: string) => supervisor.processes.filter((each) => each.role === role);
  remove();
  process.once("exit", remove);
  try {
    const configs = await createScratch({ ...given, directory }, inRole("order").length);
    for (const config of configs) {
      const host = present(inRole(config.role)[config.id - 1], "a process for each role");
      const answer = await host.ask("scratch", { config }, answerWithinMs);
      if (answer === undefined || answer.error !== undefined)
        throw new Error(`${host.name}: ${answer?.error ?? "no answer"}`);
    }
    const ports = configs.flatMap((config) => (config.role === "frontend" ? config.listen.port : []));
    const { processes } = await supervisor.status();
    const busyAt = Math.max(...processes.map(({ position = 0 }) => position)) + busyAfterCommands;
    return await placeOrders(ports, () => supervisor.highestPosition.value > busyAt);
  } finally {
    for (const each of supervisor.processes.toReversed()) await each.ask("scratch", {}, answerWithinMs);
    process.off("exit", remove);
    remove();
  }
}

/** Returns the configurations of its processes, in the order in which they start. */
async function createScratch(given: WarmUpOptions, orders: number) {
  const { directory, output } = given;
  const shape = { ...given.shape, archive: undefined, dialect: undefined, settings: {} };
  const options: LayoutOptions = {
    directory,
    host: internalHost,
    port: 0,
    engine: "embedded",
    shape,
    output,
  };
  const [secret, token] = [randomBytes(32).toString("hex"), randomUUID()];
  // The replicas get so small a market with their configuration.
  const formats = { ...given, writeBootstrapFile: () => {} };
  mkdirSync(directory, { mode: 0o700 });
  const cluster = await createCluster(directory, market, { orders, secret }, "embedded", formats);
  const layout = await layOut(
    options,
    Array.from({ length: orders }, (_, i) => i + 1),
  );
  await Promise.all(layout.plans.map(({ log }) => log.close()));
  return configsOf(options, layout, { ...cluster, token, bootstrapFile: undefined });
}

/** A quarter of the buyers look the item up, hold it and confirm the hold. The others order at once. */
async function placeOrders(ports: readonly number[], isBusy: () => boolean): Promise<number> {
  const agent = new Agent({ keepAlive: true });
  const endMs = performance.now() + load.withinMs;
  let placed = 0;
  const shop = async (port: number | undefined): Promise<void> => {
    const send = async (path: string, body?: object): Promise<string> => {
      const headers = body && { "content-type": "application/json", "idempotency-key": randomUUID() };
      const sent = request({
        host: internalHost,
        port,
        path,
        agent,
        method: body ? "POST" : "GET",
        headers,
        timeout: answerWithinMs,
      });
      sent
        .on("timeout", () => sent.destroy())
        .on("error", () => {})
        .end(body && JSON.stringify(body));
      const [response] = (await once(sent, "response")) as [IncomingMessage];
      const reply = await text(response);
      if (response.statusCode !== 200) throw new Error(reply);
      return reply;
    };
    while (placed < load.orders && performance.now() < endMs && !isBusy()) {
      const number = placed++;
      const item = number % load.items;
      const units =
        number % 3 === 0 ? { name: `item ${item}`, quantity: 1 } : { lines: [{ id: item + 1, quantity: 1 }] };
      const order = { ...units, customer: `customer-${number}` };
      if (number % 4 > 0) await send("/orders", order);
      else {
        await send(`/stocks/${item + 1}`);
        await send(`/holds/${JSON.parse(await send("/holds", order)).data.id}/confirm`, {});
      }
    }
  };
  try {
    await Promise.all(Array.from({ length: load.clients }, (_, i) => shop(ports[i % ports.length])));
    return placed;
  } finally {
    agent.destroy();
  }
}
