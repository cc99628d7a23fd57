/**
 * A test client that remembers every acknowledged order, so that it can verify them all later. Every request has an
 * idempotency key, so an order with an unknown outcome can be retried. Buy and sell orders alternate, so that nothing
 * sells out.
 */
import assert from "node:assert/strict";
import { type Answer, call } from "../../lab/harness/http.ts";
import type { Market } from "../../lab/harness/market.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { present } from "../../src/lib/assert.ts";
import { isFullDepth } from "./market.test-support.ts";

interface OrderBody {
  readonly lines: readonly { readonly id: number; readonly quantity: number }[];
  readonly type: "buy" | "sell";
  readonly reference: string;
}

type OrderFields = Readonly<Record<string, unknown>>;

const ordersPerBatch = 1_000;
const itemCount = 10;
const ordersPerPage = 1_000;
const newestOrdersChecked = 1_000;
/**
 * The maximum length of an order's reference. `wide` orders are padded to it, so that each takes about 1 kB to store.
 */
const referenceCharacters = 128;
const retryTimeoutMs = 60_000;

function orderBody(count: number, wide: boolean): OrderBody {
  const first = (count >> 1) % itemCount;
  const lines = Array.from({ length: wide ? itemCount : 1 }, (_, i) => {
    return { id: ((first + i) % itemCount) + 1, quantity: 1 };
  });
  const reference = `order ${count}`.padEnd(wide ? referenceCharacters : 0, ".");
  return { lines, type: count % 2 === 0 ? "buy" : "sell", reference };
}

interface OrderAnswer {
  readonly data?: OrderFields;
  readonly error?: { readonly code: number };
}

interface VerifyOptions {
  /** Unless this is set, only the newest 1,000 orders are checked. */
  readonly all?: boolean;
}

export class Ledger {
  readonly #market: Market;
  /** The acknowledged orders by order number, with the fields that the market returned. */
  readonly #acknowledgedOrders = new Map<number, OrderFields>();
  /** Orders whose outcome is unknown (status 504), by idempotency key. */
  readonly #ordersWithUnknownOutcome = new Map<string, OrderBody>();
  #orderCount = 0;
  #idempotencyKeyCount = 0;

  constructor(market: Market) {
    this.#market = market;
  }

  get acknowledgedCount(): number {
    return this.#acknowledgedOrders.size;
  }

  /**
   * Places `count` orders in batches. Each batch is retried with the same idempotency key until all its orders are
   * decided.
   */
  async placeOrders(count: number, { wide = false }: { readonly wide?: boolean } = {}): Promise<void> {
    for (let left = count; left > 0; left -= ordersPerBatch) {
      const orders = Array.from({ length: Math.min(left, ordersPerBatch) }, () => this.#nextOrderBody(wide));
      const key = this.#nextIdempotencyKey();
      const data = await eventually(
        "an answer for every order",
        async () => {
          const answers = (await this.#sendUntilAnswered(
            "/orders/batch",
            { orders },
            key,
          )) as readonly OrderAnswer[];
          return answers.every(({ error }) => error === undefined || error.code < 500) && answers;
        },
        retryTimeoutMs,
      );
      assert.equal(data.length, orders.length);
      for (const one of data) {
        assert.equal(one.error, undefined, `an order was refused: ${JSON.stringify(one.error)}`);
        this.#recordAcknowledged(one.data);
      }
    }
  }

  /** Sends one order without retrying, records the outcome, and returns the response even if it is an error. */
  async tryOneOrder({ wide = false }: { readonly wide?: boolean } = {}): Promise<Answer> {
    const order = this.#nextOrderBody(wide);
    const key = this.#nextIdempotencyKey();
    const answer = await call(`${this.#market.url}/orders`, { body: order, key });
    if (answer.status === 200)
      this.#recordAcknowledged((JSON.parse(answer.body) as { data: OrderFields }).data);
    else if (answer.status === 504) this.#ordersWithUnknownOutcome.set(key, order);
    return answer;
  }

  /** Retries the orders with an unknown outcome, and then asserts that the market has exactly the acknowledged orders. */
  async verify(options: VerifyOptions = {}): Promise<void> {
    for (const [key, order] of this.#ordersWithUnknownOutcome)
      this.#recordAcknowledged((await this.#sendUntilAnswered("/orders", order, key)) as OrderFields);
    this.#ordersWithUnknownOutcome.clear();
    await this.verifyWithoutRetries(options);
  }

  /**
   * Asserts that the market has every acknowledged order unchanged, and no more others than have an unknown outcome.
   * It only reads, so it works while orders are refused.
   */
  async verifyWithoutRetries({ all = isFullDepth }: VerifyOptions = {}): Promise<void> {
    const unacknowledged: unknown[] = [];
    let found = 0;
    let lowest = Number.POSITIVE_INFINITY;
    for (let before = ""; all || found < newestOrdersChecked; before = `&before=${lowest}`) {
      const { status, body } = await call(`${this.#market.url}/orders?limit=${ordersPerPage}${before}`);
      assert.equal(status, 200, body);
      const page = (JSON.parse(body) as { data: readonly OrderFields[] }).data;
      for (const { number, order_number: _, ...facts } of page) {
        const acknowledged = this.#acknowledgedOrders.get(Number(number));
        if (acknowledged === undefined) unacknowledged.push(number);
        else assert.deepEqual(facts, acknowledged, `order ${String(number)}`);
        lowest = Number(number);
      }
      found += page.length;
      if (page.length === 0) {
        lowest = 0;
        break;
      }
    }
    const expected = [...this.#acknowledgedOrders.keys()].filter((number) => number >= lowest);
    assert.equal(found - unacknowledged.length, expected.length, "acknowledged orders are missing");
    assert.ok(
      unacknowledged.length <= this.#ordersWithUnknownOutcome.size,
      `the orders ${unacknowledged.join(", ")} were never acknowledged`,
    );
  }

  /** Retries a request with the same idempotency key while it gets 503 or 504. Returns the `data` of the reply. */
  async #sendUntilAnswered(path: string, body: unknown, key: string): Promise<unknown> {
    const answered = async (): Promise<Answer | undefined> => {
      const answer = await call(`${this.#market.url}${path}`, { body, key });
      return answer.status === 503 || answer.status === 504 ? undefined : answer;
    };
    const answer = await eventually("a request to be answered", answered, retryTimeoutMs);
    assert.equal(answer.status, 200, answer.body);
    return (JSON.parse(answer.body) as { data: unknown }).data;
  }

  #nextOrderBody(wide: boolean): OrderBody {
    return orderBody(this.#orderCount++, wide);
  }

  #nextIdempotencyKey(): string {
    return `ledger-${this.#idempotencyKeyCount++}`;
  }

  #recordAcknowledged(data: OrderFields | undefined): void {
    // Remove the fields that an order query does not return.
    const {
      number,
      order_number: _order,
      transaction_number: _transaction,
      name,
      quantity,
      price,
      ...facts
    } = present(data, "an order");
    assert.ok(!this.#acknowledgedOrders.has(Number(number)), `order ${String(number)} was made twice`);
    this.#acknowledgedOrders.set(Number(number), facts);
  }
}
