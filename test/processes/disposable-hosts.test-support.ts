/**
 * Hosts that all have the same settings and start with an empty disk, as containers do. Unlike a `Market` of the harness,
 * they can be destroyed at any moment of their start.
 */
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { readdirSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import type { TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { type Answer, call, dataOf, type HttpRequestOptions } from "../../lab/harness/http.ts";
import {
  bazaarScriptPath,
  type CommandResult,
  collectOutput,
  commandLineIncludes,
  environmentWithoutBazaarSettings,
  hasExited,
  type Output,
  waitForExit,
} from "../../lab/harness/processes.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { present } from "../../src/lib/assert.ts";
import { systemErrorCode } from "../../src/lib/failure.ts";
import { choosePort } from "../../src/lib/net/choose-port.test-support.ts";
import { withEngine } from "../../src/processes/supervisor/hosts/shared-market.ts";
import { EtcdCluster } from "../../src/replication/external/etcd/etcd-cluster.test-support.ts";
import type { LogRecord } from "../../src/replication/external/port/engine.ts";
import { PostgresCluster } from "../../src/replication/external/postgres/postgres-cluster.test-support.ts";
import { isFullDepth, registerCleanup, temporaryDirectory } from "./market.test-support.ts";

export const operatorToken = "the-operator's-token";
const hostEnvironment = { BAZAAR_SECRET: "ab".repeat(32), BAZAAR_TOKEN: operatorToken };
export const recoveryTimeoutMs = 180_000;

/** Starts an engine, and returns a function that gives the address of a log there. */
export type StartEngine = (t: TestContext) => Promise<(name?: string) => string>;

export const startEtcd: StartEngine = async (t) => {
  const etcd = await EtcdCluster.start(1);
  registerCleanup(t, () => etcd.close());
  return (name) => (name === undefined ? etcd.url() : `${etcd.url()}/${name}`);
};

export const startPostgres: StartEngine = async (t) => {
  const postgres = await PostgresCluster.start("primary", "standby");
  registerCleanup(t, () => postgres.close());
  return (name = "shop") => postgres.url(name);
};

export interface Host {
  readonly name: string;
  readonly data: string;
  readonly url: string;
  readonly child: ChildProcess;
  readonly said: Output;
}

export class DisposableHosts {
  running: readonly Host[] = [];
  /** Further environment variables for the hosts that start from now on. */
  variables: Readonly<Record<string, string>> = {};
  /** The `--join` of the hosts that start from now on. */
  engineUrl: string;
  readonly #root: string;
  readonly #archive: string;
  readonly #ports: number[] = [];
  #starts = 0;

  constructor(t: TestContext, engineUrl: string, archive: string) {
    [this.#root, this.engineUrl, this.#archive] = [temporaryDirectory(t), engineUrl, archive];
    registerCleanup(t, () => this.destroy());
  }

  /** Starts a host for each name, empty or on `disk`, and does not wait for it. The host `a` creates the market. */
  async start(
    names: readonly string[],
    flags: readonly string[] = ["--auto-restore"],
    disk?: string,
  ): Promise<Host> {
    for (const name of names) {
      this.#ports[this.running.length] ??= await choosePort();
      const port = this.#ports[this.running.length];
      const data = disk ?? this.#emptyDisk();
      const child = this.#spawn("up", data, ["--port", `${port}`, "--host-name", name, ...flags]);
      const host = { name, data, url: `http://127.0.0.1:${port}`, child, said: collectOutput(child) };
      this.running = [...this.running, host];
    }
    return present(this.running.at(-1), "a host");
  }

  /** Runs `bazaar recover` as in a one-off container: with the hosts' settings, and an empty disk. */
  recover(...flags: readonly string[]): Promise<CommandResult> {
    return waitForExit(
      this.#spawn("recover", this.#emptyDisk(), ["--auto-restore", "--quiet-for", "0", ...flags]),
    );
  }

  #emptyDisk(): string {
    return join(this.#root, `disk-${this.#starts++}`, "data");
  }

  #spawn(subcommand: string, data: string, flags: readonly string[]): ChildProcess {
    const words = [
      ...[subcommand, "--data", data, "--join", this.engineUrl],
      ...["--create-on", "a", "--archive", this.#archive, "--access", "shop", "--allow-private-webhooks"],
      ...["--orders", "1", "--catalogs", "0", "--console", "off", ...flags],
    ];
    const env = { ...environmentWithoutBazaarSettings(), ...hostEnvironment, ...this.variables };
    return spawn(process.execPath, [bazaarScriptPath, ...words], { env, stdio: "pipe" });
  }

  /** Sends a signal to every process of every host, and returns their number. */
  signal(name: NodeJS.Signals): number {
    const pids = readdirSync("/proc")
      .map(Number)
      .filter((pid) => pid > 0 && this.running.some(({ data }) => commandLineIncludes(pid, data)));
    for (const pid of pids) signalIfRunning(pid, name);
    return pids.length;
  }

  /** Kills every process of every host, and deletes their disks, except for `kept`. */
  async destroy(kept?: string): Promise<void> {
    for (const { child } of this.running) child.kill("SIGKILL");
    const disks = this.running.map(({ data }) => data);
    await eventually("the hosts' processes to end", () => this.signal("SIGKILL") === 0);
    for (const data of disks)
      if (data !== kept) rmSync(data, { recursive: true, force: true, maxRetries: 5 });
    this.running = [];
  }

  /** Sends a request to one host after the other, until one gives a definite answer. Fails if a host has exited. */
  ask(path: string, request: HttpRequestOptions = {}): Promise<Answer> {
    let turn = 0;
    const answered = async (): Promise<Answer | undefined> => {
      assert.ok(!this.running.some(({ child }) => hasExited(child)), this.output);
      const url = `${this.running[turn++ % this.running.length]?.url}${path}`;
      const answer = await call(url, { token: operatorToken, ...request }).catch(() => undefined);
      return answer !== undefined && answer.status < 500 ? answer : undefined;
    };
    return eventually(`an answer to ${path}`, answered, recoveryTimeoutMs).catch((error: Error) =>
      assert.fail(`${error.message}\n${this.output}`),
    );
  }

  get output(): string {
    return this.running.map(({ name, said }) => `host ${name}:\n${said.stdout}${said.stderr}`).join("\n");
  }

  async logRecord(): Promise<LogRecord> {
    return present(await withEngine(this.engineUrl, (engine) => engine.read()), "a log");
  }

  /** Waits until the engine has trimmed its log, so that it no longer has the whole market. */
  async untilTrimmed(): Promise<void> {
    await eventually("a trimmed log", async () => (await this.logRecord()).base.index > 0, recoveryTimeoutMs);
  }
}

function signalIfRunning(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch (error) {
    if (systemErrorCode(error) !== "ESRCH") throw error;
  }
}

/** A shop with a key and a webhook. It orders until it is stopped, and repeats each order until it is acknowledged. */
export class Shop {
  readonly #hosts: DisposableHosts;
  /** The number of each acknowledged order, by its reference, which is also its idempotency key. */
  readonly #ledger = new Map<string, unknown>();
  /** The references of the orders that the webhook has received, in order and with repetitions. */
  readonly #delivered: string[] = [];
  #key = "";
  #buyers: readonly Promise<void>[] = [];
  #isStopped = false;

  private constructor(hosts: DisposableHosts) {
    this.#hosts = hosts;
  }

  static async open(t: TestContext, hosts: DisposableHosts, buyers: number): Promise<Shop> {
    const shop = new Shop(hosts);
    const port = await choosePort();
    const receiver = createServer((request, response) => {
      const record = (body: string): void => {
        const { type, data } = JSON.parse(body);
        if (type === "order.placed") shop.#delivered.push(data.order.reference);
        response.writeHead(204).end();
      };
      // A host that is killed breaks its request off, and the change is sent again.
      text(request).then(record, () => response.destroy());
    }).listen(port, "127.0.0.1");
    registerCleanup(t, () => {
      shop.#isStopped = true;
      receiver.close().closeAllConnections();
    });
    const key = { body: { name: "web", scopes: ["admin"] }, key: "the-key" };
    shop.#key = String(dataOf(await hosts.ask("/keys", key)).secret);
    dataOf(await hosts.ask("/webhooks", { body: { url: `http://127.0.0.1:${port}/` }, key: "the-webhook" }));
    shop.#buyers = Array.from({ length: buyers }, (_, buyer) => shop.#buy(buyer));
    return shop;
  }

  get acknowledged(): number {
    return this.#ledger.size;
  }

  async untilMoreOrders(count: number): Promise<void> {
    const goal = this.acknowledged + count;
    const isReached = (): boolean => {
      assert.ok(!this.#hosts.running.some(({ child }) => hasExited(child)), this.#hosts.output);
      return this.acknowledged >= goal;
    };
    await Promise.race([
      eventually(`${count} more orders`, isReached, recoveryTimeoutMs),
      ...this.#buyers,
    ]).catch((error: Error) => assert.fail(`${error.message}\n${this.#hosts.output}`));
  }

  /** Stops ordering, and checks the orders, the first idempotency key, the access rules and the webhook. */
  async verify(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#buyers);
    const [hosts, token] = [this.#hosts, this.#key];
    assert.equal(dataOf(await hosts.ask("/orders", this.#order(0, 0))).number, this.#ledger.get("0-0"));
    assert.equal((await hosts.ask("/orders", { token: "not-a-key" })).status, 401);
    const orders: { readonly number: number; readonly reference: string }[] = [];
    for (let before = ""; orders.at(-1)?.number !== 0; before = `&before=${orders.at(-1)?.number}`) {
      const { data } = JSON.parse((await hosts.ask(`/orders?limit=1000${before}`, { token })).body);
      assert.notEqual(data.length, 0, "the oldest orders are missing");
      orders.push(...data);
    }
    assert.equal(orders.length, this.#ledger.size);
    for (const { reference, number } of orders) assert.equal(number, this.#ledger.get(reference), reference);

    const references = orders.map(({ reference }) => reference).reverse();
    await eventually(
      "the last delivery",
      () => this.#delivered.at(-1) === references.at(-1),
      recoveryTimeoutMs,
    );
    assert.equal([...new Set(this.#delivered)].join(), references.join());
  }

  /** The webhook's cursor must not fall back to its start: returns how often the first order was delivered. */
  get deliveriesOfFirstOrder(): number {
    return this.#delivered.filter((reference) => reference === this.#delivered[0]).length;
  }

  #order(buyer: number, turn: number): HttpRequestOptions {
    const reference = `${buyer}-${turn}`;
    const body = { name: "FishCo", quantity: 1, type: turn % 2 === 0 ? "sell" : "buy", reference };
    return { body, key: reference, token: this.#key };
  }

  async #buy(buyer: number): Promise<void> {
    for (let turn = 0, isOpen = false; !this.#isStopped || (isOpen && this.#hosts.running.length > 0);) {
      const { running } = this.#hosts;
      const url = `${running[(buyer + turn) % running.length]?.url}/orders`;
      const answer = await call(url, this.#order(buyer, turn)).catch(() => undefined);
      isOpen = answer === undefined || answer.status >= 500;
      if (answer === undefined || isOpen) await sleep(50);
      else this.#ledger.set(`${buyer}-${turn++}`, dataOf(answer).number);
      // Without a pause, buyers use a whole core, and `verify` must wait for the delivery of all their orders.
      if (!isFullDepth) await sleep(100);
    }
  }
}
