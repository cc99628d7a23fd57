/** Plays a history through the API, and keeps the staff's own notes of what they asked for. It computes no shares. */
import assert from "node:assert/strict";
import { latestRules } from "../../../../../app/schema.ts";
import {
  startWorld,
  type World,
} from "../../../../../processes/frontend/test-support/fake-world.test-support.ts";
import { reverseRefund } from "../../../../../processes/frontend/test-support/shop.test-support.ts";
import { type Action, type History, orderBody, prices } from "./histories.test-support.ts";

// biome-ignore lint/suspicious/noExplicitAny: tests look into replies of every shape
export type Json = any;

export const total = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);
const dayMs = 86_400_000;

/** A refund as staff know it. A correction overwrites it. */
export interface Note {
  readonly kind: Action["kind"];
  id: number;
  minor: number;
  isElsewhere: boolean;
  isReversed: boolean;
}

export class Sale {
  readonly world: World;
  order: Json;
  readonly notes: Note[] = [];
  /** The requests so far, for the message of a failure. */
  readonly log: string[] = [];

  constructor(world: World) {
    this.world = world;
  }

  async post(path: string, body: object): Promise<Json> {
    const { data, error }: Json = (await this.world.post(path, body)).body;
    const result =
      error?.reason ??
      `refunded ${data.refundedMinor} of ${data.grandTotalMinor}, owed ${data.owedMinor ?? 0}`;
    this.log.push(`${path} ${JSON.stringify(body)}: ${result}`);
    assert.equal(error, undefined);
    return data;
  }

  async get(path: string): Promise<Json> {
    return (await this.world.get(path)).body.data;
  }

  get standing(): readonly Note[] {
    return this.notes.filter(({ isReversed }) => !isReversed);
  }

  get paid(): number {
    return this.order.grandTotalMinor ?? this.order.totalMinor;
  }

  get left(): number {
    return this.paid - total(this.standing.map(({ minor }) => minor));
  }

  get owed(): number {
    return this.order.owedMinor ?? 0;
  }

  /** All refunds that the order shows, oldest first. */
  get refunds(): readonly Json[] {
    const {
      returns = [],
      refunds = [],
      refundId,
      refundMinor,
      refundBreakdown,
      refundReversedAt,
    } = this.order;
    const cancellation = {
      refundId,
      refundMinor,
      breakdown: refundBreakdown,
      reversedAt: refundReversedAt,
      owedMinor: this.order.refundOwedMinor,
    };
    return [...returns, ...refunds, ...(refundId ? [cancellation] : [])].sort(
      (a, b) => a.refundId - b.refundId,
    );
  }

  /** The sums of the standing refunds' breakdowns, by column and by tax. Sums of 0 are left out. */
  get givenBack(): Readonly<Record<string, number>> {
    const sums = new Map<string, number>();
    for (const { breakdown } of this.refunds.filter(({ reversedAt }) => !reversedAt)) {
      const { taxes, ...columns } = breakdown;
      const named = taxes.map((tax: Json) => [`${tax.label} ${tax.included}`, tax.amountMinor]);
      for (const [name, minor] of [...Object.entries(columns), ...named])
        sums.set(name, (sums.get(name) ?? 0) + minor);
    }
    return Object.fromEntries([...sums].filter(([, minor]) => minor !== 0));
  }

  get balances(): object {
    const { refundedMinor = 0, returnableMinor } = this.order;
    return { refundedMinor, returnableMinor, owedMinor: this.owed, ...this.givenBack };
  }

  /** The refunds that the manual lets staff correct. A cancellation has paid the debts from before it. */
  get correctable(): readonly Note[] {
    return this.notes.filter(
      ({ id, kind, isReversed }) => kind !== "exchange" && (!isReversed || this.refunds[id - 1].owedMinor),
    );
  }

  /** Sends a change on a day of its own. Returns the refunds that it has added. */
  async #change(path: string, body: object): Promise<readonly Json[]> {
    const [known, url] = [this.refunds.length, `/orders/${this.order.number}`];
    this.world.market.wallClock += dayMs;
    const reply = await this.post(`${url}/${path}`, body);
    this.#see(path === "exchange" ? await this.get(url) : reply);
    return this.refunds.slice(known);
  }

  #see(order: Json): void {
    this.order = order;
    assert.equal(total(this.refunds.map(({ owedMinor = 0 }) => owedMinor)), this.owed, "the refunds' debts");
  }

  #note(kind: Note["kind"], { refundId, refundMinor }: Json, isElsewhere = false, minor = refundMinor): Note {
    const note = { kind, id: refundId, minor, isElsewhere, isReversed: false };
    this.notes.push(note);
    return note;
  }

  #target({ part }: Pick<Action, "part">): object {
    return typeof part === "number" ? { line: part % this.order.lines.length } : { of: part };
  }

  async correct(note: Note, action: Omit<Action, "kind">): Promise<Note> {
    const { minor, paidElsewhere, freedPaidElsewhere, reference } = action;
    const byDefault = this.refunds[note.id - 1].owedMinor ?? note.minor;
    const amount = Math.min(minor ?? byDefault, this.left + (note.isReversed ? 0 : note.minor));
    // A reversal's debt stops the purchase, and staff must look before they pay by hand.
    const purchase = `/orders/${this.order.number}/purchase`;
    const { version, balance } =
      paidElsewhere && this.owed > 0 ? await this.get(purchase) : { version: 0, balance: {} };
    if (balance.stop === "unchecked") await this.post(`${purchase}/resume`, { version });
    const [replacement, freed] = await this.#change("refunds/correct", {
      ...{ refundId: note.id, paidElsewhere, freedPaidElsewhere, reference },
      ...(amount !== byDefault && { refundMinor: amount }),
      ...(note.kind === "refund" && this.#target(action)),
    });
    if (freed) this.#note("correct", freed, freedPaidElsewhere);
    const isElsewhere = paidElsewhere ?? note.isElsewhere;
    return Object.assign(note, { id: replacement.refundId, minor: amount, isElsewhere, isReversed: false });
  }

  /** Skips an action that the order's state rules out. Returns the refund that the action concerned. */
  async act(action: Action): Promise<Note | undefined> {
    const { kind, minor, paidElsewhere, reference, index = 0 } = action;
    const refundMinor = minor === undefined ? undefined : Math.min(minor, this.left);
    if (kind === "erase") {
      await this.post("/customers/forget", { customer: "ann", force: true });
      this.order = await this.get(`/orders/${this.order.number}`);
      return undefined;
    }
    if (kind === "correct" || kind === "reverse") {
      const notes = this.correctable.filter(({ isReversed }) => kind === "correct" || !isReversed);
      const note = notes[index % notes.length];
      if (note === undefined || kind === "correct") return note && this.correct(note, action);
      this.world.market.wallClock += dayMs;
      this.log.push(`reversal of refund ${note.id}`);
      this.#see(await reverseRefund(this.world, this.order.number, note.id));
      return Object.assign(note, { isReversed: true });
    }
    if (kind === "refund") {
      if (!refundMinor) return undefined;
      const target = action.part !== "order" && this.#target(action);
      const isAmbiguous = reference !== undefined || this.owed > refundMinor;
      const mustSayHow = isAmbiguous && this.world.market.rules.version === latestRules;
      const mark = {
        paidElsewhere: paidElsewhere ?? (mustSayHow ? reference !== undefined : undefined),
        reference,
      };
      const [refund] = await this.#change("refunds", { refundMinor, ...target, ...mark });
      return this.#note(kind, refund, paidElsewhere ?? reference !== undefined, refundMinor);
    }
    if (this.order.cancelledAt) return undefined;
    if (kind === "cancel") {
      const [refund] = await this.#change("cancel", { paidElsewhere, restock: false });
      this.notes.splice(0, this.notes.length, ...this.standing);
      return this.#note(kind, refund, paidElsewhere, this.left);
    }
    const returned: readonly Json[] = (this.order.returns ?? []).flatMap((each: Json) => each.lines);
    const lines = [...new Set(action.lines?.map((line) => line % this.order.lines.length))]
      .filter(
        (line) => returned.filter((each) => each.line === line).length < this.order.lines[line].quantity,
      )
      .map((line) => ({ line, quantity: 1 }));
    if (lines.length === 0) return undefined;
    const exchange = { return: lines, lines: [{ name: "item 1", quantity: 1 }], adjustments: [] };
    const [refund] = await this.#change(
      kind,
      kind === "return" ? { lines, refundMinor, paidElsewhere } : exchange,
    );
    return this.#note(kind, refund, paidElsewhere, refundMinor);
  }
}

/** Places equal orders in a new market, plays the history on each, and calls `check`. `afterEach` sees every step. */
export async function withSales(
  count: number,
  { basket, rules, early, later }: History,
  check: (...sales: Sale[]) => Promise<void>,
  afterEach?: (sale: Sale, action: Action, note: Note | undefined) => Promise<void>,
): Promise<void> {
  const world = await startWorld({ replayedRules: rules });
  const sales = Array.from({ length: count }, () => new Sale(world));
  const play = async (actions: readonly Action[]): Promise<void> => {
    for (const action of actions)
      for (const sale of sales) {
        const note = await sale.act(action);
        await afterEach?.(sale, action, note);
      }
  };
  try {
    for (const item of new Set([1, ...basket.lines.map((line) => line.item)]))
      await world.post("/stocks", { name: `item ${item}`, priceMinor: prices[item], quantity: 99 });
    const lines = basket.lines.map((line) => (rules < 12 ? { ...line, rates: line.rates.slice(-1) } : line));
    for (const sale of sales)
      sale.order = await sale.post("/orders", { ...orderBody({ ...basket, lines }), customer: "ann" });
    await play(early.map((action) => ({ ...action, paidElsewhere: undefined })));
    world.market.adoptLatestRules();
    world.replicas[0]?.lead(1, 1, true);
    // The front-end gets the notice of the new rules before the answer to this read.
    await world.get("/orders/0");
    await play(later);
    await check(...sales);
  } catch (cause) {
    throw new Error([`under rules ${rules}:`, ...sales.flatMap(({ log }) => log), `${cause}`].join("\n"), {
      cause,
    });
  } finally {
    await world.close();
  }
}
