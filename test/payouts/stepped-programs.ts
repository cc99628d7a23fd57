/** Runs the real `payOut` in steps, so that a history can pause it, crash it, and delay its requests to the provider. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import type { PurchaseResult } from "../../src/client/order-types.ts";
import { type PayoutMarket, payOut } from "../../src/client/pay-out.ts";
import type { PaymentProvider } from "../../src/client/payout-types.ts";
import type { Answer, Fate, RefundRequest } from "./mock-provider.ts";
import type { RestorableShop } from "./restorable-shop.ts";
import type { TrueBooks } from "./true-books.ts";

interface Flight {
  readonly request: RefundRequest;
  /** `TrueBooks.raisedMinor` when its program began to read the provider. */
  readonly raisedMinor: number;
  answer?: Answer;
}

class ProviderError extends Error {}

export class SteppedPrograms {
  /** The requests that are on their way to the provider. They outlive a program that crashes. */
  readonly flights: Flight[] = [];
  readonly #running = new Map<number, () => Promise<boolean>>();
  readonly #shop: RestorableShop;
  readonly #books: TrueBooks;
  readonly #log: string[];

  constructor(shop: RestorableShop, books: TrueBooks, log: string[]) {
    [this.#shop, this.#books, this.#log] = [shop, books, log];
  }

  /** Runs a program to its next pause, or starts it. Returns false if it has ended. */
  async step(program: number): Promise<boolean> {
    const goesOn = await this.#running.getOrInsertComputed(program, () => this.#start(program))();
    if (!goesOn) this.crash(program);
    return goesOn;
  }

  crash(program: number): void {
    this.#running.delete(program);
  }

  /** Runs a new program to its end. Each request arrives at once. */
  async run(fate: () => Fate): Promise<void> {
    const earlier = this.flights.length;
    while (await this.step(0)) if (this.flights.length > earlier) this.land(earlier, fate());
  }

  /** Runs a program until it has sent a request to the provider, or has ended. */
  async runToRequest(program: number): Promise<void> {
    this.crash(program);
    const earlier = this.flights.length;
    while (this.flights.length === earlier && (await this.step(program)));
  }

  land(index: number, fate: Fate): void {
    const [books, [flight]] = [this.#books, this.flights.splice(index, 1)];
    assert.ok(flight);
    const before = books.provider.refunds.length;
    flight.answer = books.provider.receive(flight.request, fate, this.#shop.nowMs);
    const isPaid = books.provider.refunds.length > before;
    this.#log.push(`${JSON.stringify(flight.request)} arrives: ${flight.answer}${isPaid ? `, ${fate}` : ""}`);
    if (isPaid) books.assertNotPaidTwice("a program", books.raisedMinor - flight.raisedMinor);
  }

  #start(program: number): () => Promise<boolean> {
    let [paused, resumed] = [Promise.withResolvers<boolean>(), Promise.withResolvers<void>()];
    const pause = (): Promise<void> => {
      resumed = Promise.withResolvers();
      paused.resolve(true);
      return resumed.promise;
    };
    const ended = resumed.promise.then(() => this.#payOut(program, pause)).then(() => false);
    return () => {
      paused = Promise.withResolvers();
      resumed.resolve();
      return Promise.race([paused.promise, ended]);
    };
  }

  async #payOut(program: number, pause: () => Promise<void>): Promise<void> {
    const [shop, books] = [this.#shop, this.#books];
    let round = { state: books.providerState(), raisedMinor: 0, isComplete: false };
    const post = async (action: string, body: object) => {
      const headers = { "idempotency-key": randomUUID() };
      const { data, error } = await shop.send(`POST /orders/0/purchase/${action}`, body, headers);
      this.#log.push(
        `program ${program}: ${action} ${JSON.stringify(body)}: ${error?.reason ?? JSON.stringify(data)}`,
      );
      return error
        ? { kind: "refused", ...error }
        : { kind: action === "copy" ? "copied" : "recorded", ...data };
    };
    const market: PayoutMarket = {
      purchase: async () =>
        ({ kind: "found", purchase: await shop.ok("GET /orders/0/purchase") }) as PurchaseResult,
      async copy(body) {
        const result = await post("copy", body);
        if (result.kind === "copied" && round.isComplete && !books.isErased) books.copied = round.state;
        return result;
      },
      refusal: (body) => post("refusal", body),
      nowMs: () => shop.nowMs,
    };
    const provider: PaymentProvider = {
      async payments({ references }) {
        const isComplete = books.provider.payments.every(({ id }) => references.includes(id));
        round = { state: books.providerState(), raisedMinor: books.raisedMinor, isComplete };
        const payments = [];
        for (const id of references) {
          payments.push(...books.provider.read(id));
          await pause();
        }
        return payments;
      },
      refund: async (payment, amountMinor, key) => {
        const flight: Flight = { request: { payment, amountMinor, key }, raisedMinor: round.raisedMinor };
        this.flights.push(flight);
        while (flight.answer === undefined) await pause();
        if (flight.answer === "error") throw new ProviderError();
        return flight.answer;
      },
    };
    await payOut(market, provider).catch((error) => {
      if (!(error instanceof ProviderError)) throw error;
    });
  }
}
