/**
 * Compares the playground's views with the simulator's state. It reads the disks, the network and the processes' memory
 * itself, and imports nothing from the engine, so that it cannot share a mistake with the views.
 */
import { isDeepStrictEqual } from "node:util";
import type { Cache } from "../../../published/tiers/cache.ts";
import { FrontEnd } from "../../../published/tiers/frontend.ts";
import { LeaderRouter } from "../../../published/tiers/leader-router.ts";
import { decodeBatch } from "../../../src/app/schema.ts";
import { present } from "../../../src/lib/assert.ts";
import type { Raft } from "../../../src/replication/raft/raft.ts";
import type { Machine } from "../../sim/machines/machine.ts";
import { type Channel, Network, type Payload } from "../../sim/machines/network.ts";
import { currentMachine } from "../../sim/modules/clock.ts";
import { leasedReadsByMachine } from "../../sim/modules/leased-reads.ts";
import { raftWatchers } from "../../sim/modules/raft-step.ts";
import { diskOf } from "../../sim/modules/replica-disk.ts";
import { textAt } from "../../sim/modules/text-files.ts";
import type { LogView, PlaygroundView, StockView, SystemView } from "../protocol.ts";

const initialStock: Readonly<Record<string, number>> = { Lamp: 10, Rope: 5_000, Vase: 1 };
/** On a working link, every message arrives within this time, even one that TCP resends after a repair. */
const deliveryMsMax = 250;
const shownOrdersMin = 3;

let untruths: string[] = [];

function expectSame(what: string, shown: unknown, actual: unknown): void {
  if (!isDeepStrictEqual(shown, actual))
    untruths.push(`${what}: shown ${JSON.stringify(shown)}, but is ${JSON.stringify(actual)}`);
}

const byItem = (stock: readonly StockView[]) =>
  Object.fromEntries(stock.map((row) => [row.item, row.quantity]));
const linkName = (a: string, b: string): string => [a, b].sort().join(" to ");

/** What the oracle has seen of one simulated world. */
class WorldWitness {
  readonly network: Network;
  readonly undelivered = new Set<{
    channel: Channel;
    payload: Payload;
    sinceMs: number;
    generation: number;
  }>();

  constructor(network: Network) {
    this.network = network;
  }

  machine(name: string): Machine {
    return present(
      [...this.network.ports.values()].find((machine) => machine.name === name),
      name,
    );
  }

  check({ title, cluster, brokenLinks }: SystemView): void {
    const { network } = this;
    const machines = [...network.ports.values()];
    expectSame(
      `${title}'s processes`,
      cluster.processes.map(({ name, up, life }) => [name, up, life === "paused"]),
      machines.map(({ name, isRunning, isPaused }) => [name, isRunning, isPaused]),
    );
    const broken = new Set(brokenLinks.map(({ a, b }) => linkName(a, b)));
    const cut = machines.flatMap((a) =>
      machines.flatMap((b) => (network.isCut(a, b) ? linkName(a.name, b.name) : [])),
    );
    expectSame(`${title}'s broken links`, [...broken].sort(), [...new Set(cut)].sort());
    for (const message of this.undelivered) {
      const { channel, payload, generation } = message;
      const link = linkName(channel.from.name, channel.to.name);
      if (payload.socket.destroyed || channel.from.generation !== generation)
        this.undelivered.delete(message);
      else if (broken.has(link)) message.sinceMs = network.schedule.now;
      else if (network.schedule.now - message.sinceMs > deliveryMsMax)
        untruths.push(`${title}'s link from ${link} looks healthy, but delivers nothing`);
    }
  }
}

interface DiskEntry {
  readonly term: number;
  /** The term and the payload. */
  readonly content: string;
  readonly orders: readonly { id: string; request: number; item: string; quantity: number }[];
}

const decodedEntries = new Map<string, DiskEntry>();

function decodeEntry(term: number, payload: Buffer, isMembership: boolean): DiskEntry {
  const content = `${term} ${payload.toString("base64")}`;
  const known = decodedEntries.get(content);
  if (known !== undefined) return known;
  const commands = isMembership || payload.length === 0 ? [] : decodeBatch(payload).commands;
  const orders = commands.flatMap((command) =>
    command.kind !== "place"
      ? []
      : command.lines.map(({ item, quantity }) => ({
          id: JSON.stringify(command.id),
          request: Number(command.reference),
          item: item.kind === "name" ? item.name : "",
          quantity,
        })),
  );
  decodedEntries.set(content, { term, content, orders });
  return { term, content, orders };
}

/** Reads a replica's whole log, keyed by index. The offsets are those that segment-format.ts documents. */
function readLog(name: string): ReadonlyMap<number, DiskEntry> {
  const { files, logBase } = diskOf(`/${name}`);
  const log = new Map<number, DiskEntry>();
  for (const path of files.paths.filter((each) => each.startsWith(`/${name}/log/`)).sort()) {
    const { buffer, byteOffset, length } = files.bytes(path);
    const file = Buffer.from(buffer, byteOffset, length);
    for (let group = 64; file.toString("latin1", group + 8, group + 12) === "BZG1";) {
      const [first, count] = [file.readUInt32LE(group + 24), file.readUInt32LE(group + 32)];
      if (count > 0) for (let index = first; log.delete(index);) index++;
      for (let i = 0, at = group + 48; i < count; i++) {
        const end = at + 12 + (file.readUInt32LE(at) & 0x7fff_ffff);
        const entry = decodeEntry(
          file.readUInt32LE(at + 4),
          file.subarray(at + 12, end),
          file.readInt32LE(at) < 0,
        );
        if (first + i > logBase) log.set(first + i, entry);
        at = end;
      }
      group += 48 + file.readUInt32LE(group + 12);
    }
  }
  return log;
}

class BazaarWitness extends WorldWitness {
  /** Each replica's Raft core, with the machine's generation and clock at its last step. */
  readonly #cores = new Map<string, { raft: Raft; generation: number; clock: number }>();
  /** The index and content of each entry that a majority has had at one time. */
  readonly #onMajority = new Set<string>();
  /** By index, the entries that were shown as committed, and those that a replica has committed. */
  readonly #shownCommitted = new Map<number, DiskEntry>();
  readonly #committed = new Map<number, DiskEntry>();
  #wasWiped = false;

  constructor(network: Network) {
    super(network);
    raftWatchers.add((raft) => {
      const { name, generation, clock } = currentMachine();
      this.#cores.set(name, { raft, generation, clock });
    });
  }

  #runningCore(name: string) {
    const core = this.#cores.get(name);
    return core?.generation === this.machine(name).generation ? core : undefined;
  }

  override check(view: SystemView): void {
    super.check(view);
    const logs = new Map(view.logs.map(({ process }) => [process, readLog(process)]));
    this.#wasWiped ||= [...logs.values()].some((log) => log.size === 0);
    if (!this.#wasWiped) this.#onMajority.clear();
    for (const [name, log] of logs)
      for (const [index, entry] of log) {
        const holders = [...logs.values()].filter((other) => other.get(index)?.content === entry.content);
        if (holders.length >= 2) this.#onMajority.add(`${index} ${entry.content}`);
        if (index <= (this.#runningCore(name)?.raft.delivered ?? 0)) this.#committed.set(index, entry);
      }
    for (const shown of view.logs) this.#checkLog(shown, present(logs.get(shown.process), "a log"));
    this.#checkRoles(view);
    this.#checkStock(view);
    this.#checkCache(view);
  }

  #checkLog({ process, entries }: LogView, log: ReadonlyMap<number, DiskEntry>): void {
    const raft = this.#runningCore(process)?.raft;
    for (const row of entries)
      for (let index = row.firstIndex ?? row.index; index <= row.index; index++) {
        const what = `entry ${index} of ${process}`;
        const entry = log.get(index);
        expectSame(
          what,
          [row.term, row.requests],
          [entry?.term, entry?.orders.map(({ request }) => request)],
        );
        if (raft !== undefined && index <= Math.min(raft.commit, raft.durable))
          expectSame(`whether ${what} is committed`, row.isCommitted, true);
        if (!row.isCommitted || entry === undefined) continue;
        if (!this.#onMajority.has(`${index} ${entry.content}`))
          untruths.push(`${what} is shown as committed, but no majority has it`);
        if ((this.#shownCommitted.get(index) ?? entry).content !== entry.content)
          untruths.push(`two different entries are shown as committed at index ${index}`);
        this.#shownCommitted.set(index, entry);
      }
    expectSame(`the last index of ${process}`, entries.at(-1)?.index, [...log.keys()].at(-1));
    for (const [index] of [...log].filter(([, { orders }]) => orders.length > 0).slice(-shownOrdersMin))
      if (!entries.some((row) => row.index === index))
        untruths.push(`the order in entry ${index} of ${process} is not shown`);
  }

  #checkRoles({ cluster, logs }: SystemView): void {
    let leader = { name: null as string | null, term: 0 };
    for (const { process: name, electionTimer } of logs) {
      const { isRunning, isPaused, clock } = this.machine(name);
      const core = this.#runningCore(name);
      const isCounting = core && !isPaused && core.raft.role !== "leader" && !core.raft.recovery;
      const leftMs = isCounting
        ? Math.max(0, core.raft.electionAt - core.raft.now - (clock - core.clock))
        : undefined;
      if (!(electionTimer && leftMs !== undefined && Math.abs(electionTimer.leftMs - leftMs) < 1))
        expectSame(`the election timer of ${name}`, electionTimer?.leftMs, leftMs);
      if (electionTimer && electionTimer.leftMs > electionTimer.lengthMs)
        untruths.push(`the election timer of ${name} is more than full`);
      const row = cluster.processes.find((each) => each.name === name);
      if (!isRunning) expectSame(`the state of ${name}`, row?.state, undefined);
      if (core === undefined) continue;
      const { role, term } = core.raft;
      if (role === "leader" && term > leader.term) leader = { name, term };
      if (row?.state !== undefined || role === "leader")
        expectSame(
          `the term of ${name}, and whether it leads`,
          [row?.term, row?.state === "leader"],
          [term, role === "leader"],
        );
    }
    expectSame("Bazaar's leader", { name: cluster.leader, term: cluster.term }, leader);
  }

  /** The stock must follow from the committed orders, up to some entry that is no older than the last confirmed one. */
  #checkStock({ stock, requests }: SystemView): void {
    const confirmed = requests
      .filter(({ answer }) => answer?.text.startsWith("Confirmed"))
      .map(({ id }) => id);
    const left = { ...initialStock };
    const ids = new Set<string>();
    let possible = [{ ...left }];
    for (const [, { orders }] of [...this.#committed].sort(([a], [b]) => a - b))
      for (const { id, request, item, quantity } of orders) {
        if (ids.has(id)) continue;
        ids.add(id);
        if ((left[item] ?? 0) >= quantity) left[item] = (left[item] ?? 0) - quantity;
        if (confirmed.includes(request) && !this.#wasWiped) possible = [];
        possible.push({ ...left });
      }
    if (stock.length === 0 && this.#wasWiped) return;
    if (!possible.some((each) => isDeepStrictEqual(each, byItem(stock))))
      expectSame("Bazaar's stock", byItem(stock), left);
  }

  #checkCache({ cache, cluster }: SystemView): void {
    const machine = this.machine("frontend-1");
    const isUp = cluster.processes.some(({ name, cache }) => name === machine.name && cache !== undefined);
    const reads = machine.isRunning && isUp ? leasedReadsByMachine.get(machine) : undefined;
    const rows = [1, 2, 3].flatMap((id) => reads?.cache.find(id)?.content?.rows ?? []);
    expectSame(
      "Bazaar's cache",
      byItem(cache.items),
      Object.fromEntries(rows.map((row) => [row.name, row.quantity])),
    );
    const { leftMs = 0 } = cache.lease ?? {};
    const holds = (afterMs: number): boolean => reads?.holds(machine.clock + afterMs) ?? false;
    expectSame(`the lease now, and in ${leftMs} ms`, [leftMs > 0, false], [holds(0), holds(leftMs)]);
    if (leftMs > 0) expectSame("the lease just before its end", true, holds(leftMs - 1));
  }
}

/** Reads an order server's file. Fields that its document does not have follow a tab, as a URL's query. */
function readPublishedOrders(title: string, server: string): readonly Record<string, string>[] {
  const [file, headerLines, pattern] =
    title === "Pygmy"
      ? ["order_log.txt", 0, /^(?<number>\d+):Bought - (?<name>\w+)/]
      : [
          `order_log_${9088 + 2 * Number(server.at(-1))}.csv`,
          1,
          /^(?<number>\d+),(?<name>\w+),buy,(?<quantity>\d+)/,
        ];
  const lines = (textAt(`/${server}/${file}`) ?? "").split("\n").slice(headerLines, -1);
  return lines.map((line) => ({
    quantity: "1",
    ...pattern.exec(line)?.groups,
    ...Object.fromEntries(new URLSearchParams(line.split("\t")[1])),
  }));
}

class PublishedWitness extends WorldWitness {
  /** The objects of the front-end, each with the generation of the process that used it. */
  frontEnd: { object: FrontEnd; generation: number } | undefined;
  router: { object: LeaderRouter; generation: number } | undefined;

  override check(view: SystemView): void {
    super.check(view);
    const { title, logs, catalogs, stock, cache, cluster } = view;
    for (const { process, entries, electionTimer } of logs) {
      const rows = readPublishedOrders(title, process).map(({ number, quantity, name, reference }, i) => {
        return [i + 1, `order #${number}: ${quantity} ${name}`, [Number(reference)], undefined];
      });
      expectSame(
        `${title}'s log on ${process}`,
        [
          electionTimer,
          entries.map(({ index, label, requests, isCommitted }) => [index, label, requests, isCommitted]),
        ],
        [undefined, rows.slice(-Math.max(shownOrdersMin, entries.length))],
      );
    }
    for (const { process, stock: shown } of catalogs) {
      const [file, name, quantity] =
        title === "Pygmy" ? ["catalog.json", "title", "stock"] : ["stock.json", "name", "quantity"];
      const text = textAt(`/${process}/${file}`);
      const items: Record<string, unknown>[] | undefined = text ? JSON.parse(text) : undefined;
      const actual = items && Object.fromEntries(items.map((item) => [item[name], item[quantity]]));
      expectSame(`${title}'s stock on ${process}`, byItem(shown), actual ?? initialStock);
    }
    for (const item of Object.keys(initialStock)) {
      const lowest = Math.min(...catalogs.map((each) => byItem(each.stock)[item] ?? Number.NaN));
      expectSame(`${title}'s stock of ${item}`, byItem(stock)[item], lowest);
    }
    const { generation } = this.machine("frontend-1");
    const frontEnd = this.frontEnd?.generation === generation ? this.frontEnd.object : undefined;
    const cached = Object.keys(initialStock).flatMap((item) => {
      const kept = (frontEnd?.cache as Cache | undefined)?.peek(`"${item}"`);
      return kept?.kind === "item" ? { item, quantity: kept.item.quantity } : [];
    });
    expectSame(`${title}'s cache`, cache.items, cached);
    const id = this.router?.generation === generation ? this.router.object.leader : undefined;
    if (cluster.processes[0]?.life !== "starting")
      expectSame(`${title}'s leader`, cluster.leader, id === undefined ? null : `order-${id}`);
  }
}

/** Begins to observe the simulator. Returns a function that lists what is untrue in the view of the present moment. */
export function watchSimulator(): (view: PlaygroundView) => readonly string[] {
  let bazaar: BazaarWitness | undefined;
  let published: PublishedWitness | undefined;
  const witnessOf = (network: Network): WorldWitness => {
    if (network.schedule === diskOf("/order-1").times.machine.schedule) {
      if (bazaar?.network !== network) bazaar = new BazaarWitness(network);
      return bazaar;
    }
    if (published?.network !== network) published = new PublishedWitness(network);
    return published;
  };

  const { carry } = Network.prototype;
  Network.prototype.carry = function (channel, deliver, payload) {
    if (payload === undefined) return carry.call(this, channel, deliver);
    const { undelivered } = witnessOf(this);
    const message = { channel, payload, sinceMs: this.schedule.now, generation: channel.from.generation };
    undelivered.add(message);
    const observed = (): void => {
      undelivered.delete(message);
      if (this.isCut(channel.from, channel.to))
        untruths.push(`a message crossed the cut link from ${linkName(channel.from.name, channel.to.name)}`);
      deliver();
    };
    return carry.call(this, channel, observed, payload);
  };
  const { item } = FrontEnd.prototype;
  FrontEnd.prototype.item = function (...parameters) {
    present(published, "a world").frontEnd = { object: this, generation: currentMachine().generation };
    return item.apply(this, parameters);
  };
  const { chooseLeader } = LeaderRouter.prototype;
  LeaderRouter.prototype.chooseLeader = function () {
    present(published, "a world").router = { object: this, generation: currentMachine().generation };
    return chooseLeader.call(this);
  };

  return (view) => {
    present(bazaar, "Bazaar's world").check(view.bazaar);
    present(published, "the published protocol's world").check(view.published);
    const found = [...new Set(untruths)].map((text) => `seed ${view.seed} at ${view.elapsedMs} ms: ${text}`);
    untruths = [];
    return found;
  };
}
