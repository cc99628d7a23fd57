/** An order server's orders: in memory, and as one line each in a file. */

import { formatHash, HashSum, hash128 } from "../../src/lib/hash128.ts";
import { countWithNoun } from "../../src/protocol/process-events.ts";
import {
  contentsLimits,
  type OrderedUnits,
  type OrderLogContents,
} from "../../src/protocol/tier-contents.ts";
import type { CourseOrder } from "../protocol/messages.ts";
import type { Emit } from "../protocol/trace.ts";
import type { Codecs } from "../wires/all.ts";
import { type CourseFiles, DataFile } from "./files.ts";

const encoder = new TextEncoder();
const canonicalText = (order: CourseOrder): string => JSON.stringify(order, Object.keys(order).sort());

export class OrderLog {
  readonly #file: DataFile<CourseOrder>;
  /** The orders, keyed by number, in the order of the file. Numbers may be missing. */
  readonly #orders = new Map<number, CourseOrder>();
  /** By item, the one that was ordered last at the end. Only `inspect` reads them. */
  readonly #totals = new Map<string, OrderedUnits>();
  #hash = new HashSum();
  /** The highest order number in this log, whichever server assigned it. */
  lastNumber = -1;

  constructor(files: CourseFiles, { orderFile, items }: Codecs) {
    this.#file = new DataFile(files, orderFile, {
      name: "orders.log",
      convert: ({ priceMinor, ...order }) =>
        priceMinor === items.find(String(order.name))?.priceMinor
          ? order
          : { ...order, changedPriceMinor: priceMinor },
    });
  }

  async load(emit: Emit): Promise<void> {
    const { rows, unreadable } = await this.#file.load(true);
    for (const order of rows) this.#addIfNew(order);
    if (unreadable > 0)
      emit({
        kind: "warning",
        message: `skips ${countWithNoun(unreadable, "unreadable line")} of ${this.#file.name}, and keeps a copy in ${this.#file.name}.damaged`,
      });
  }

  get size(): number {
    return this.#orders.size;
  }

  /** A hash of the orders, which does not depend on their order in the file. */
  get hash(): string {
    return formatHash(this.#hash.value());
  }

  /** Shows the end of the log to the console. */
  inspect(): OrderLogContents {
    const numbers = Array.from({ length: contentsLimits.orders }, (_, i) => this.lastNumber - i);
    const latest = numbers
      .flatMap((number) => this.get(number) ?? [])
      .map(({ number, name, side, quantity }) => ({ number, name, side, quantity }));
    const totals = {
      size: this.#totals.size,
      items: [...this.#totals.values()].slice(-2 * contentsLimits.items),
    };
    return { size: this.size, hash: this.hash, from: Math.min(...numbers), latest, totals };
  }

  get(number: number): CourseOrder | undefined {
    return this.#orders.get(number);
  }

  /** Whether the log has this very order, and not just its number. */
  has(order: CourseOrder): boolean {
    const own = this.get(order.number);
    return own !== undefined && canonicalText(own) === canonicalText(order);
  }

  /** The orders with a higher number than `number`, sorted by number. */
  after(number: number): readonly CourseOrder[] {
    return [...this.#orders.values()]
      .filter((order) => order.number > number)
      .sort((a, b) => a.number - b.number);
  }

  modifiedAtMs(): Promise<number> {
    return this.#file.modifiedAtMs();
  }

  /**
   * Appends the order. Returns false if its number is already taken: as in Asterix's source, the order is then ignored,
   * even if it differs from the stored one.
   */
  async append(order: CourseOrder): Promise<boolean> {
    const isNew = this.#addIfNew(order);
    if (isNew) await this.#file.append(order, this.#orders.values());
    return isNew;
  }

  /** Replaces the whole log. Orders that only this log had are lost. */
  async replace(orders: readonly CourseOrder[]): Promise<void> {
    this.#orders.clear();
    this.#totals.clear();
    this.#hash = new HashSum();
    this.lastNumber = -1;
    for (const order of orders) this.#addIfNew(order);
    await this.#file.replace(this.#orders.values());
  }

  #addIfNew(order: CourseOrder): boolean {
    if (this.#orders.has(order.number)) return false;
    this.#orders.set(order.number, order);
    const { name, side, quantity } = order;
    const total = this.#totals.get(name) ?? { name, buy: 0, sell: 0 };
    this.#totals.delete(name);
    this.#totals.set(name, { ...total, [side]: total[side] + quantity });
    this.lastNumber = Math.max(this.lastNumber, order.number);
    this.#hash.add(hash128(encoder.encode(canonicalText(order))));
    return true;
  }
}
