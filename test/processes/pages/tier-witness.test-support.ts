/**
 * A client of a published system that remembers its answers, and reads the tiers' files. From these alone it works out what
 * the console must state. It imports nothing of the console or of the tiers.
 */
import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

export const toys: readonly string[] = ["Tux", "Fox", "Whale"];
export const initialQuantity = 100;
/** The manual says that the console shows this many numbers of each log. */
const shownOrders = 20;

type Log = ReadonlyMap<number, string>;

/** What the console states, but a client can only refute. */
export interface Claims {
  /** No client can see the cache without changing it, so the caller tests these items by a look-up afterwards. */
  readonly cached: readonly string[];
  /** Which servers remember a request's executions is not in their files. The caller tests that the faults are found. */
  readonly findings: readonly string[];
  readonly sums: readonly (number | undefined)[];
}

const lastNumber = (log: Log): number => Math.max(-1, ...log.keys());
const isShown = (log: Log, number: number): boolean => number > lastNumber(log) - shownOrders;
const unitsOf = (orders: Iterable<string>, toy: string): number =>
  [...orders].reduce((sum, order) => sum + (order.endsWith(toy) ? Number.parseInt(order, 10) : 0), 0);

function compareLogs(logs: readonly (readonly [string, Log])[]): readonly string[] {
  const findings: string[] = [];
  for (const number of new Set(
    logs.flatMap(([, log]) => [...log.keys()].filter((each) => isShown(log, each))),
  )) {
    const showing = logs.filter(([, log]) => isShown(log, number));
    for (const [name, log] of showing) if (!log.has(number)) findings.push(`missing ${name} ${number}`);
    if (new Set(showing.flatMap(([, log]) => log.get(number) ?? [])).size > 1)
      findings.push(`differing ${number}`);
  }
  const skipped = (log: Log): number => (log.size === 0 ? Number.NaN : lastNumber(log) - log.size);
  const differs = (a: Log, b: Log): boolean =>
    skipped(a) > skipped(b) ||
    (a.size === b.size && [...a].some(([number, order]) => b.get(number) !== order));
  const older = logs.filter(([, a]) => findings.length === 0 && logs.some(([, b]) => differs(a, b)));
  const behind = logs.filter(([, a]) => logs.some(([, b]) => !isShown(b, lastNumber(a) + 1)));
  return [
    ...findings,
    ...older.map(([name]) => `older-orders ${name}`),
    ...behind.map(([name, log]) => `behind ${name} ${lastNumber(log)}`),
  ];
}

interface Answer {
  readonly line: string;
  readonly status: number;
  readonly isHit: boolean;
  readonly data: {
    readonly quantity?: number;
    readonly number?: number;
    readonly order_number?: number;
    readonly leader?: string;
  };
}

const textOfFiles = (folder: string): string =>
  (existsSync(folder) ? readdirSync(folder) : [])
    .filter((file) => /^(order|catalog|stock).*\.(csv|txt|json)$/.test(file))
    .map((file) => readFileSync(join(folder, file), "utf8"))
    .join("\n");

/** In each system's file, an order's line has its number, its item and, except in Pygmy, its quantity. */
function readOrders(folder: string): Map<number, string> {
  const lines = textOfFiles(folder).matchAll(/^\D*?(\d+)\D*?(Tux|Fox|Whale)[^\d\n]*(\d*)/gm);
  return new Map(
    [...lines].map(([, number, name, quantity]) => [Number(number), `${quantity || 1} ${name}`]),
  );
}

/** Pygmy's catalogs have no file before their first change. */
function readQuantity(folder: string, system: string, toy: string): number {
  const after = { pygmy: '.*?"stock": ?', flask: " \\S+ \\S+ " }[system] ?? '.*?"?(?:quantity|qty)"?: ?';
  const text = textOfFiles(folder);
  return text === "" ? initialQuantity : Number(new RegExp(`${toy}${after}(-?\\d+)`, "s").exec(text)?.[1]);
}

export class TierWitness {
  answers: Answer[] = [];
  /** Each item's last look-up, the least recently used first. Asterix's cache counts only a miss as a use. */
  readonly uses = new Map<string, { readonly quantity: number | undefined; readonly sentAt: number }>();
  #confirmed: (readonly [number, string])[] = [];
  /** Unlike `#confirmed`, these outlast a front-end. */
  readonly #bought: string[] = [];
  readonly #refused: string[] = [];
  readonly #refills = new Map<string, number>();
  readonly #system: string;
  readonly #market: { readonly url: string; readonly data: string };

  constructor(system: string, market: { readonly url: string; readonly data: string }) {
    this.#system = system;
    this.#market = market;
  }

  /** A new front-end knows nothing of the former one's clients. */
  forget(): void {
    [this.answers, this.#confirmed] = [[], []];
    this.uses.clear();
  }

  async send(path: string, body?: object, method = body ? "POST" : "GET"): Promise<Answer> {
    const reply = await fetch(`${this.#market.url}/api/${path}`, {
      method,
      ...(body && { body: JSON.stringify(body) }),
    });
    const { data = {} } = (await reply.json()) as Partial<Answer>;
    const answer = {
      line: `${method} /api/${path}`,
      status: reply.status,
      isHit: reply.headers.get("x-cache") === "hit",
      data,
    };
    this.answers.push(answer);
    return answer;
  }

  async lookUp(toy: string): Promise<Answer> {
    const sentAt = Date.now();
    const answer = await this.send(`toys/${toy}`);
    if (answer.isHit && this.#system === "asterix") return answer;
    this.uses.delete(toy);
    if (answer.status === 200) this.uses.set(toy, { quantity: answer.data.quantity, sentAt });
    return answer;
  }

  async order(name: string, quantity = 1): Promise<Answer> {
    const answer = await this.send("orders", { name, quantity });
    const order = `${quantity} ${name}`;
    if (answer.status === 409) this.#refused.push(order);
    if (answer.data.order_number === undefined) return answer;
    this.#confirmed = [...this.#confirmed, [answer.data.order_number, order] as const].slice(-shownOrders);
    this.#bought.push(order);
    return answer;
  }

  /** Sets the stock by a change that is no trade. All catalogs must be reachable. */
  async refill(toy: string, quantity: number): Promise<void> {
    const delta = quantity - readQuantity(join(this.#market.data, "catalog-1"), this.#system, toy);
    const sentAt = Date.now();
    assert.equal((await this.send(`toys/${toy}`, { delta }, "PATCH")).status, 200);
    this.#refills.set(toy, (this.#refills.get(toy) ?? 0) + delta);
    // Asterix's front-end looks the changed item up.
    this.uses.delete(toy);
    if (this.#system === "asterix") this.uses.set(toy, { quantity, sentAt });
  }

  /** What the console must state while the processes `ready` run. */
  expect(ready: readonly string[], leader: string | null, claims: Claims): object {
    const folders = (role: string): (readonly [string, string])[] =>
      ready.filter((name) => name.startsWith(role)).map((name) => [name, join(this.#market.data, name)]);
    const logs = new Map(folders("order").map(([name, folder]) => [name, readOrders(folder)]));
    const stock = folders("catalog").map(
      ([name, folder]) => [name, toys.map((toy) => readQuantity(folder, this.#system, toy))] as const,
    );
    const quantities = (toy: string): unknown[] => stock.map(([, all]) => all[toys.indexOf(toy)]);
    const isServed = ready.includes("frontend-1");
    const answers = isServed ? this.answers : [];
    const cache = [...this.uses].filter(([toy]) => isServed && claims.cached.includes(toy));
    const findings: string[] = [];
    for (const [of, start] of [
      ["order", "POST"],
      ["look-up", "GET /api/toys/"],
    ] as const)
      if (answers.findLast(({ line }) => line.startsWith(start))?.status === 500)
        findings.push(`failing ${of}`);
    for (const [toy, { quantity }] of cache)
      if (stock.length > 0 && !quantities(toy).includes(quantity)) findings.push(`stale ${toy}`);
    for (const toy of toys) if (new Set(quantities(toy)).size > 1) findings.push(`unequal-stock ${toy}`);
    if (this.#system !== "pygmy") findings.push(...compareLogs([...logs]));
    const leaderLog = logs.get(leader ?? "");
    for (const [number, order] of isServed ? this.#confirmed : [])
      if (leaderLog && isShown(leaderLog, number) && leaderLog.get(number) !== order)
        findings.push(`lost ${number} ${order}`);
    const books =
      this.#system === "pygmy" ? (logs.size === 2 ? [...logs.values()] : []) : leaderLog ? [leaderLog] : [];
    const supplied = (toy: string): number => initialQuantity + (this.#refills.get(toy) ?? 0);
    const sum = (toy: string): number =>
      supplied(toy) -
      unitsOf(
        books.flatMap((log) => [...log.values()]),
        toy,
      );
    for (const [server, held] of stock)
      for (const [i, toy] of toys.entries()) {
        const lacking = sum(toy) - Number(held[i]);
        if (Number(held[i]) < 0) findings.push(`oversold ${server} ${toy}`);
        if (books.length > 0 && lacking !== 0) findings.push(`wrong-sum ${server} ${toy} ${lacking}`);
      }
    for (const [i, toy] of toys.entries())
      if (claims.sums[i] !== undefined && sum(toy) < 0) findings.push(`negative-sum ${toy} ${sum(toy)}`);
    // Only Asterix resends an order, and its catalog has then given out units that no client was told of.
    for (const claim of this.#system === "asterix" ? claims.findings : []) {
      const [, kind, units, toy = ""] = /^(twice|refused) (\d+) (\w+)$/.exec(claim) ?? [];
      if (kind === undefined || (kind === "refused" && !this.#refused.includes(`${units} ${toy}`))) continue;
      const taken = supplied(toy) - readQuantity(join(this.#market.data, "catalog-1"), "asterix", toy);
      if (taken - unitsOf(this.#bought, toy) >= Number(units)) findings.push(claim);
    }
    const failed = answers.filter(({ status }) => status >= 500).length;
    const has = (pattern: RegExp): boolean => findings.some((finding) => pattern.test(finding));
    const broken = {
      Answered: failed > 0,
      "Fresh cache": has(/^stale/),
      "Never oversold": has(/^(oversold|negative-sum)/),
      "Stock adds up": has(/^wrong-sum/),
      "At most once": has(/^(twice|refused)/),
      "Same stock": has(/^unequal/),
      "Same orders": has(/^(missing|differing|behind|older)/),
      "Orders are kept": has(/^lost/),
    };
    return {
      logs: Object.fromEntries(
        [...logs].map(([name, log]) => [
          name,
          Object.fromEntries([...log].filter(([number]) => isShown(log, number))),
        ]),
      ),
      sums: toys.map((toy, i) => (claims.sums[i] === undefined ? undefined : sum(toy))),
      stock: Object.fromEntries(stock),
      cache: cache.map(([toy, { quantity }]) => `${toy} ${quantity}`),
      counts: isServed ? [answers.length, failed] : undefined,
      answers: answers.slice(-3).map(({ line, status, isHit }) => `${line} ${status} ${isHit}`),
      findings: [...new Set(findings)].sort(),
      broken: Object.entries(broken).flatMap(([title, isBroken]) => (isBroken ? [title] : [])),
      hasAlarm: !isServed || findings.length > 0,
    };
  }
}
