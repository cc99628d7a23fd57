/** An order server's orders: in memory, and as one line of JSON each in a file. */
import { formatHash, HashSum, hash128 } from "../../src/lib/hash128.ts";
import type { CourseOrder } from "../protocol/messages.ts";
import type { Emit } from "../protocol/trace.ts";
import { type CourseFiles, parseJsonLines } from "./files.ts";

const orderFile = "orders.log";
const encoder = new TextEncoder();

export class OrderLog {
  readonly #files: CourseFiles;
  /** The orders, keyed by number, in the order of the file. Numbers may be missing. */
  readonly #orders = new Map<number, CourseOrder>();
  #hash = new HashSum();
  /** The highest order number in this log, whichever server assigned it. */
  lastNumber = -1;

  constructor(files: CourseFiles) {
    this.#files = files;
  }

  async load(emit: Emit): Promise<void> {
    const { lines, torn } = parseJsonLines<CourseOrder>(await this.#files.read(orderFile));
    for (const order of lines) this.#addIfNew(order);
    if (torn === 0) return;
    emit({ kind: "warning", message: `${torn} lines of ${orderFile} are torn` });
    // End the incomplete line, so that the next order is written on a line of its own.
    await this.#files.append(orderFile, "");
  }

  get size(): number {
    return this.#orders.size;
  }

  /** A hash of the orders, which does not depend on their order in the file. */
  get hash(): string {
    return formatHash(this.#hash.value());
  }

  get(number: number): CourseOrder | undefined {
    return this.#orders.get(number);
  }

  /** The orders with a higher number than `number`, sorted by number. */
  after(number: number): readonly CourseOrder[] {
    return [...this.#orders.values()]
      .filter((order) => order.number > number)
      .sort((a, b) => a.number - b.number);
  }

  modifiedAtMs(): Promise<number> {
    return this.#files.modifiedAtMs(orderFile);
  }

  /**
   * Appends the order. Returns false if its number is already taken: as in Asterix's source, the order is then ignored,
   * even if it differs from the stored one.
   */
  async append(order: CourseOrder): Promise<boolean> {
    const isNew = this.#addIfNew(order);
    if (isNew) await this.#files.append(orderFile, JSON.stringify(order));
    return isNew;
  }

  /** Replaces the whole log. Orders that only this log had are lost. */
  async replace(orders: readonly CourseOrder[]): Promise<void> {
    this.#orders.clear();
    this.#hash = new HashSum();
    this.lastNumber = -1;
    for (const order of orders) this.#addIfNew(order);
    await this.#files.replace(orderFile, orders.map((order) => `${JSON.stringify(order)}\n`).join(""));
  }

  #addIfNew(order: CourseOrder): boolean {
    if (this.#orders.has(order.number)) return false;
    this.#orders.set(order.number, order);
    this.lastNumber = Math.max(this.lastNumber, order.number);
    this.#hash.add(hash128(encoder.encode(JSON.stringify(order))));
    return true;
  }
}
