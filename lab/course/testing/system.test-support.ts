/** The processes of the published protocol inside a test's process, over real TCP and files. */
import assert from "node:assert/strict";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import type { ServiceAddress } from "../../../src/lib/net/address.ts";
import { Listener } from "../../../src/lib/net/listener.ts";
import type { MarketDefinition } from "../../../src/market/definition/definition.ts";
import type { DialectName } from "../../../src/protocol/dialects.ts";
import type { ProcessEvent, ProcessHost, RunningProcess } from "../../../src/protocol/process.ts";
import { startCourseCatalog, startCourseFrontend, startCourseOrder } from "../processes.ts";

const cluster = "c";
const logKind = "course";

async function freeAddress(name: string, id: number): Promise<ServiceAddress> {
  const listener = await Listener.open({ host: "127.0.0.1", port: 0 }, () => ({
    frame: () => undefined,
    closed: () => undefined,
  }));
  const { port } = listener;
  await listener.close();
  return { name, id, host: "127.0.0.1", port };
}

export class CourseSystem {
  readonly folder: string;
  readonly events: ProcessEvent[] = [];
  readonly #addresses: { readonly [name: string]: ServiceAddress };
  readonly #market: MarketDefinition;
  readonly #runningProcesses = new Map<string, RunningProcess>();

  private constructor(
    folder: string,
    addresses: { readonly [name: string]: ServiceAddress },
    market: MarketDefinition,
  ) {
    this.#market = market;
    this.folder = folder;
    this.#addresses = addresses;
  }

  static async start(t: TestContext, market: MarketDefinition, dialect?: DialectName): Promise<CourseSystem> {
    const folder = await mkdtemp(join(tmpdir(), "bazaar-course-"));
    const addresses: Record<string, ServiceAddress> = {};
    for (const id of [1, 2, 3]) addresses[`order-${id}`] = await freeAddress(`order-${id}`, id);
    for (const name of ["catalog-1", "frontend-1"]) addresses[name] = await freeAddress(name, 1);
    const system = new CourseSystem(folder, addresses, market);
    t.after(async () => {
      await Promise.all([...system.#runningProcesses.keys()].map((name) => system.stop(name)));
      await rm(folder, { recursive: true, force: true });
    });
    const orders = [1, 2, 3].map((id) => system.startOrderReplica(id));
    await Promise.all([system.startCatalog(), ...orders]);
    const reached = { orders: system.orders, catalog: system.address("catalog-1") };
    const own = { name: "frontend-1", id: 1, listen: system.address("frontend-1") };
    const config = {
      log: logKind,
      role: "frontend",
      ...own,
      cluster,
      ...reached,
      cache: 1,
      market,
      ...(dialect && { dialect }),
    } as const;
    system.#runningProcesses.set("frontend-1", await startCourseFrontend(config, system.#host));
    return system;
  }

  get url(): string {
    const { host, port } = this.address("frontend-1");
    return `http://${host}:${port}`;
  }

  get orders(): readonly ServiceAddress[] {
    return [1, 2, 3].map((id) => this.address(`order-${id}`));
  }

  address(name: string): ServiceAddress {
    const address = this.#addresses[name];
    assert.ok(address !== undefined, name);
    return address;
  }

  async startCatalog(): Promise<void> {
    const [name, id, listen] = ["catalog-1", 1, this.address("catalog-1")] as const;
    const config = {
      log: logKind,
      role: "catalog",
      name,
      id,
      cluster,
      listen,
      directory: join(this.folder, name),
    } as const;
    this.#runningProcesses.set(name, await startCourseCatalog({ ...config, market: this.#market }));
  }

  async startOrderReplica(id: number): Promise<void> {
    const name = `order-${id}`;
    const where = {
      orders: this.orders,
      catalog: this.address("catalog-1"),
      directory: join(this.folder, name),
    };
    const config = { log: logKind, role: "order", name, id, cluster, ...where } as const;
    this.#runningProcesses.set(name, await startCourseOrder(config, this.#host));
  }

  async stop(name: string): Promise<void> {
    const running = this.#runningProcesses.get(name);
    this.#runningProcesses.delete(name);
    await running?.stop();
  }

  status(name: string) {
    return this.#runningProcesses.get(name)?.status();
  }

  readOrderLog(name: string): Promise<string> {
    return readFile(join(this.folder, name, "orders.log"), "utf8");
  }

  async httpRequest(path: string, order?: unknown) {
    const body = order === undefined ? {} : { method: "POST", body: JSON.stringify(order) };
    const reply = await fetch(this.url + path, body);
    const { data, error } = JSON.parse(await reply.text());
    return { status: reply.status, data, error, headers: reply.headers };
  }

  get #host(): ProcessHost {
    return {
      emit: (event) => this.events.push(event),
      watched: false,
      cluster: () => Promise.reject(new Error("there is no supervisor")),
      metrics: () => Promise.reject(new Error("there is no supervisor")),
      fatal: (error) => assert.fail(String(error)),
    };
  }
}
