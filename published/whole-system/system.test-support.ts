/** The processes of the published protocol inside a test's process, over real TCP and files. */

import assert from "node:assert/strict";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import type { ServiceAddress } from "../../src/lib/net/address.ts";
import { choosePort } from "../../src/lib/net/choose-port.test-support.ts";
import type { MarketDefinition } from "../../src/market/definition/definition.ts";
import type { DialectName } from "../../src/protocol/dialects.ts";
import type { ProcessEvent, ProcessHost, RunningProcess } from "../../src/protocol/process.ts";
import { startCourseCatalog, startCourseFrontend, startCourseOrder } from "../programs/processes.ts";
import { createCodecs } from "../wires/all.ts";

const cluster = "c";

interface CourseSystemOptions {
  readonly protocol?: DialectName;
  readonly dialect?: DialectName;
}

export class CourseSystem {
  readonly folder: string;
  readonly events: ProcessEvent[] = [];
  readonly #addresses = new Map<string, ServiceAddress>();
  readonly #market: MarketDefinition;
  readonly #options: CourseSystemOptions;
  readonly #runningProcesses = new Map<string, RunningProcess>();
  /** Every start so far. If one fails, the others go on, and must be stopped too. */
  readonly #starts: Promise<unknown>[] = [];

  private constructor(folder: string, market: MarketDefinition, options: CourseSystemOptions) {
    this.#market = market;
    this.folder = folder;
    this.#options = options;
  }

  static async start(
    t: TestContext,
    market: MarketDefinition,
    options: CourseSystemOptions = {},
  ): Promise<CourseSystem> {
    const folder = await mkdtemp(join(tmpdir(), "bazaar-course-"));
    const system = new CourseSystem(folder, market, options);
    const names = ["order-1", "order-2", options.protocol === "pygmy" ? "catalog-2" : "order-3"];
    for (const name of ["catalog-1", ...names, "frontend-1"])
      system.#addresses.set(name, {
        name,
        id: Number(name.at(-1)),
        host: "127.0.0.1",
        port: await choosePort(),
      });
    t.after(async () => {
      await Promise.allSettled(system.#starts);
      await Promise.all([...system.#runningProcesses.keys()].map((name) => system.stop(name)));
      await rm(folder, { recursive: true, force: true });
    });
    await Promise.all([...system.#addresses.keys()].map((name) => system.start(name)));
    return system;
  }

  /** The processes, in an order in which they can be started one by one. */
  get names(): readonly string[] {
    return [...this.#addresses.keys()];
  }

  get url(): string {
    const { host, port } = this.address("frontend-1");
    return `http://${host}:${port}`;
  }

  address(name: string): ServiceAddress {
    const address = this.#addresses.get(name);
    assert.ok(address !== undefined, name);
    return address;
  }

  async start(name: string): Promise<void> {
    const { protocol = "asterix", dialect } = this.#options;
    const all = (role: string) => [...this.#addresses.values()].filter((one) => one.name.startsWith(role));
    const listen = this.address(name);
    const config = {
      ...({ log: "course", protocol, cluster, name, id: listen.id, market: this.#market } as const),
      ...{ orders: all("order"), catalogs: all("catalog"), directory: join(this.folder, name) },
      frontend: this.address("frontend-1"),
    };
    const running = name.startsWith("order")
      ? startCourseOrder({ ...config, role: "order" }, this.#host)
      : name.startsWith("catalog")
        ? startCourseCatalog({ ...config, role: "catalog" }, this.#host)
        : startCourseFrontend(
            { ...config, role: "frontend", listen, cache: 1, ...(dialect && { dialect }) },
            this.#host,
          );
    const started = running.then((process) => this.#runningProcesses.set(name, process));
    this.#starts.push(started);
    await started;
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
    const { orderFile } = createCodecs(this.#options.protocol ?? "asterix", this.#market, this.address(name));
    return readFile(join(this.folder, name, orderFile.name), "utf8");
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
