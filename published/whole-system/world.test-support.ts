/**
 * Runs a published protocol in one process, without timers, sockets or disks. It uses the production
 * code of the front-end, the catalogs and the order servers, with links and files that the test controls.
 *
 * A message arrives immediately unless the test has specified otherwise, and a process runs until the test kills it.
 * Nothing else introduces delays, so a scenario always runs in the same way.
 */

import { setImmediate } from "node:timers/promises";
import { assert, present } from "../../src/lib/assert.ts";
import { type Design, designs } from "../../src/protocol/designs.ts";
import type { DialectName } from "../../src/protocol/dialects.ts";
import { adaptFrontEnd, type FrontEndAdapter } from "../adapter/front-end-adapter.ts";
import { servedWire } from "../adapter/routes.ts";
import {
  type CourseOrder,
  type Handler,
  type Link,
  NoAnswer,
  type Reply,
  type Request,
} from "../protocol/messages.ts";
import { type Emit, Trace } from "../protocol/trace.ts";
import { Cache } from "../tiers/cache.ts";
import { Catalog } from "../tiers/catalog.ts";
import type { CourseFiles } from "../tiers/files.ts";
import { FrontEnd } from "../tiers/frontend.ts";
import { OrderReplica } from "../tiers/order.ts";
import type { CourseRules } from "../tiers/stock-check.ts";
import { type Codecs, createCodecs } from "../wires/all.ts";

/**
 * Identifies a message. Its `leg` is "asks" for a request on its way to the receiver, and "answers" for the reply on
 * its way back.
 */
export interface Message {
  readonly leg: "asks" | "answers";
  /** The process that sent the request, even if this message is the reply. */
  readonly from: string;
  readonly to: string;
  readonly kind: Request["kind"];
}

/** Whether a simulated message arrives or is lost. If it is lost, its sender sees a broken connection. */
type MessageFate = "arrives" | "lost";

interface MessageRule {
  readonly message: Message;
  readonly decide: () => MessageFate | Promise<MessageFate>;
}

const neverSettles = new Promise<never>(() => undefined);

/**
 * One run of a simulated process, from its start until it is killed. Afterwards, its pending requests and writes never
 * complete.
 */
class Incarnation {
  readonly name: string;
  /** The request handler. It is `undefined` until the process listens. */
  handle: Handler | undefined;
  isOver = false;
  readonly #end = Promise.withResolvers<never>();

  constructor(name: string) {
    this.name = name;
    this.ended.catch(() => undefined);
  }

  /** Rejects when the process ends. Callers use it to simulate a broken connection. */
  get ended(): Promise<never> {
    return this.#end.promise;
  }

  end(): void {
    this.isOver = true;
    this.#end.reject(new NoAnswer(`${this.name} is gone`));
  }
}

export class CourseWorld {
  readonly #rules: CourseRules;
  readonly #incarnations = new Map<string, Incarnation>();
  /** Each process's files, keyed by the process's name. They survive a kill of the process. */
  readonly #disks = new Map<string, Map<string, string>>();
  /** Messages for paused processes, in order of arrival. */
  readonly #pausedInboxes = new Map<string, (() => void)[]>();
  #messageRules: MessageRule[] = [];
  #frontEnd: FrontEnd | undefined;

  readonly #codecs: Codecs;
  readonly #design: Design;
  readonly #orderIds: readonly number[];
  readonly #catalogIds: readonly number[];
  /** The number of writes so far, which stands for the time at which a file was modified. */
  #writeCount = 0;
  readonly #modifiedAt = new Map<string, number>();
  /** What the processes have logged, each line with its process's name. */
  readonly log: string[] = [];
  /** A trace for the test's own calls of the front-end. */
  readonly trace = new Trace(this.#emitter("frontend-1"));

  private constructor(rules: CourseRules, protocol: DialectName, catalogIds: readonly number[]) {
    const design = designs[protocol];
    this.#codecs = createCodecs(
      protocol,
      { ...rules, currency: "USD" },
      { id: 1, port: 0 },
      [],
      servedWire(protocol, false),
    );
    this.#rules = rules;
    this.#design = design;
    [this.#orderIds, this.#catalogIds] =
      design.replicates === "orders" ? [[1, 2, 3], [1]] : [[1, 2], catalogIds];
  }

  /** `catalogIds` is for Pygmy. */
  static async start(
    rules: CourseRules,
    protocol: DialectName = "asterix",
    catalogIds = [1, 2],
  ): Promise<CourseWorld> {
    const world = new CourseWorld(rules, protocol, catalogIds);
    for (const id of world.#catalogIds) await world.startCatalog(id);
    for (const id of world.#orderIds) await world.startReplica(id);
    await world.#startFrontEnd();
    world.log.length = 0;
    return world;
  }

  get frontEnd(): FrontEnd {
    return present(this.#frontEnd, "the front-end");
  }

  /** The front-end, with the replies of Bazaar's API. */
  get api(): FrontEndAdapter {
    return adaptFrontEnd(this.frontEnd, { items: this.#codecs.items, currency: "USD" });
  }

  /** Lose the next matching message. */
  loseMessage(message: Message): void {
    this.#messageRules.push({ message, decide: () => "lost" });
  }

  /**
   * Calls `happens` while the next message that matches `message` is in flight. The returned promise resolves after
   * that call.
   */
  onMessage(message: Message, happens: () => void): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const decide = (): MessageFate => {
      happens();
      resolve();
      return "arrives";
    };
    this.#messageRules.push({ message, decide });
    return promise;
  }

  /** Delay the next matching message: it is in flight once `reached` resolves, and arrives after `release`. */
  delayMessage(message: Message): { readonly reached: Promise<void>; release(): void } {
    const released = Promise.withResolvers<MessageFate>();
    const reached = Promise.withResolvers<void>();
    const decide = (): Promise<MessageFate> => {
      reached.resolve();
      return released.promise;
    };
    this.#messageRules.push({ message, decide });
    return { reached: reached.promise, release: () => released.resolve("arrives") };
  }

  kill(name: string): void {
    this.#incarnation(name).end();
  }

  /**
   * Pauses a process like SIGSTOP: messages to it are queued. Their senders time out immediately, except senders of
   * trades, which wait for the answer.
   */
  pause(name: string): void {
    this.#pausedInboxes.set(name, []);
  }

  /** Resumes a paused process, and delivers its queued messages one after another. */
  async resume(name: string): Promise<void> {
    const inbox = this.#pausedInboxes.get(name) ?? [];
    this.#pausedInboxes.delete(name);
    for (const arrive of inbox) {
      arrive();
      // Wait one turn of the event loop, so that this message has had all its effects before the next is delivered.
      await setImmediate();
    }
  }

  async startReplica(id: number): Promise<void> {
    const incarnation = this.#beginIncarnation(`order-${id}`);
    const peers = this.#links(incarnation, "order", this.#orderIds.toReversed());
    const catalogs = this.#links(incarnation, "catalog", this.#catalogIds);
    const replica = new OrderReplica({ id, ...this.#serverParts(incarnation), catalogs, peers });
    incarnation.handle = replica.handle;
    await replica.load();
  }

  /** The content of a replica's order log. */
  orderLog(id: number): readonly CourseOrder[] {
    const { orderFile } = this.#codecs;
    return orderFile.read(this.#disk(`order-${id}`).get(orderFile.name) ?? "").rows;
  }

  /** An item's stock according to the catalog's file. */
  stock(name: string, catalog = 1): number {
    const { catalogFile } = this.#codecs;
    const { rows } = catalogFile.read(this.#disk(`catalog-${catalog}`).get(catalogFile.name) ?? "");
    const item = [...rows, ...this.#rules.items].find((one) => one.name === name);
    return present(item, name).quantity;
  }

  /** Asserts that every message that the test wanted to lose, delay or intercept was really sent. */
  assertAllMessagesSeen(): void {
    const waiting = this.#messageRules.map(({ message }) => message);
    assert(waiting.length === 0, () => `these messages were never sent: ${JSON.stringify(waiting)}`);
  }

  async startCatalog(id: number): Promise<void> {
    const incarnation = this.#beginIncarnation(`catalog-${id}`);
    const twins = [...this.#links(incarnation, "catalog", this.#catalogIds).values()];
    const catalog = new Catalog({ id, ...this.#serverParts(incarnation), twins });
    incarnation.handle = catalog.handle;
    await catalog.load();
  }

  async #startFrontEnd(): Promise<void> {
    const incarnation = this.#beginIncarnation("frontend-1");
    const frontEnd = new FrontEnd({
      design: this.#design,
      items: this.#codecs.items,
      orders: this.#links(incarnation, "order", this.#orderIds),
      catalogs: this.#links(incarnation, "catalog", this.#catalogIds),
      cache: new Cache(3, this.#design, this.#emitter(incarnation.name)),
      emit: this.#emitter(incarnation.name),
    });
    incarnation.handle = frontEnd.handle;
    this.#frontEnd = frontEnd;
    await frontEnd.router.heartbeat();
  }

  #serverParts(own: Incarnation) {
    const ports = {
      files: this.#files(own),
      frontEnd: this.#link(own, "frontend-1"),
      emit: this.#emitter(own.name),
    };
    return { design: this.#design, rules: this.#rules, codecs: this.#codecs, ...ports };
  }

  #emitter(name: string): Emit {
    return (event) => "text" in event && this.log.push(`${name} ${event.text}`);
  }

  /** Links to the servers of a role, except the process itself. */
  #links(own: Incarnation, role: string, ids: readonly number[]): ReadonlyMap<number, Link> {
    const others = ids.filter((id) => `${role}-${id}` !== own.name);
    return new Map(others.map((id) => [id, this.#link(own, `${role}-${id}`)]));
  }

  #beginIncarnation(name: string): Incarnation {
    const incarnation = new Incarnation(name);
    this.#incarnations.set(name, incarnation);
    return incarnation;
  }

  #incarnation(name: string): Incarnation {
    return present(this.#incarnations.get(name), name);
  }

  #link(own: Incarnation, to: string): Link {
    return {
      name: to,
      ask: async (request) => {
        if (own.isOver) return await neverSettles;
        try {
          return await this.#ask(own.name, to, request);
        } finally {
          if (own.isOver) await neverSettles;
        }
      },
    };
  }

  async #ask(from: string, to: string, request: Request): Promise<Reply> {
    const other = this.#incarnations.get(to);
    if (other?.handle === undefined || other.isOver) throw new NoAnswer(`${to} does not listen`);
    const answered = this.#deliverAndHandle(from, other, request);
    answered.catch(() => undefined);
    if (this.#pausedInboxes.has(to) && request.kind !== "trade") throw new NoAnswer(`${to} is silent`);
    return await Promise.race([answered, other.ended]);
  }

  async #deliverAndHandle(from: string, other: Incarnation, request: Request): Promise<Reply> {
    const message = { from, to: other.name, kind: request.kind };
    await this.#applyMessageRule({ ...message, leg: "asks" });
    await this.#waitWhilePaused(other.name);
    if (other.isOver) return await other.ended;
    const reply = await present(other.handle, "its handler")(request);
    await this.#applyMessageRule({ ...message, leg: "answers" });
    await this.#waitWhilePaused(from);
    return reply;
  }

  async #waitWhilePaused(name: string): Promise<void> {
    const inbox = this.#pausedInboxes.get(name);
    if (inbox !== undefined) await new Promise<void>((resolve) => inbox.push(resolve));
  }

  async #applyMessageRule(message: Message): Promise<void> {
    const rule = this.#messageRules.find((one) => matchesMessage(one.message, message));
    if (rule === undefined) return;
    this.#messageRules = this.#messageRules.filter((one) => one !== rule);
    if ((await rule.decide()) === "lost") throw new NoAnswer(`${message.kind} to ${message.to} was lost`);
  }

  #disk(name: string): Map<string, string> {
    const disk = this.#disks.get(name) ?? new Map<string, string>();
    this.#disks.set(name, disk);
    return disk;
  }

  #files(own: Incarnation): CourseFiles {
    const disk = this.#disk(own.name);
    const write = async (file: string, text: string): Promise<void> => {
      if (own.isOver) await neverSettles;
      disk.set(file, text);
      this.#modifiedAt.set(`${own.name}/${file}`, ++this.#writeCount);
    };
    return {
      read: async (file) => disk.get(file) ?? "",
      append: (file, line) => write(file, `${disk.get(file) ?? ""}${line}\n`),
      replace: (file, text) => write(file, text),
      remove: async (file) => void disk.delete(file),
      modifiedAtMs: async (file) => this.#modifiedAt.get(`${own.name}/${file}`) ?? 0,
    };
  }
}

function matchesMessage(a: Message, b: Message): boolean {
  return a.leg === b.leg && a.from === b.from && a.to === b.to && a.kind === b.kind;
}
