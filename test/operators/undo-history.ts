/**
 * Draws the history of an operator who undoes mistakes, goes back again, puts snapshots and backups back, and edits test copies. The
 * operator keeps one `--data`, notes times, and picks each choice from the printed text alone. After every choice, the
 * usual start must give the model's shop, and every dropped order must be counted, printed and in the CSV file.
 */
import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { present } from "../../src/lib/assert.ts";
import { integerBetween, type Random, seededRandom } from "../../src/lib/random.ts";
import { currentDataDirectory } from "../../src/processes/supervisor/data-directory/successor.ts";
import { nextDistinctTimeMs } from "./box-office.ts";
import { type Change, type Order, type ShopState, UndoModel } from "./undo-model.ts";

export interface RunningShop {
  /** Returns the number of a sale. */
  apply(change: Change): Promise<number | undefined>;
  read(): Promise<ShopState>;
}

/** A market with either kind of log. It is stopped except during `run`. */
export interface Site {
  readonly data: string;
  /** Starts with the usual settings, does the work, archives it and stops. Returns the market's warnings. */
  run(work: (shop: RunningShop) => Promise<unknown>): Promise<string>;
  /** Returns all that `recover` prints. */
  recover(untilMs: number | undefined, choose?: string): Promise<string>;
  /** Copies the data and the log. The copy shares the archive, and `putBack` replaces the original with it. */
  copy(): Promise<{ readonly site: Site; putBack(): Promise<void> }>;
  /** Writes a backup file. The result deletes the data, restores the file, and returns all that `restore` prints. */
  backUp?(): Promise<(archive: "with-archive" | "alone") => Promise<string>>;
}

export type Episode = "undo" | "go-back" | "snapshot" | "backup" | "test-copy";

/** The last run of a history, and the state that it left. */
interface HistoryEnd {
  readonly fromMs: number;
  readonly toMs: number;
  readonly state: ShopState;
}

const changeWarning = /has changes that this market lacks/;
const refusal = /The archive has changes that the market in .* lacks/;

const lastWriteIn = (line: string): number => Date.parse(/until (\d\S+Z)/.exec(line)?.[1] ?? "");
const positionIn = (offer: string): number => Number(/\(position (\d+)\)/.exec(offer)?.[1]);

/** Finds the offer to restore the history that is listed as written last during `end`. */
function offerOf({ fromMs, toMs }: HistoryEnd, offers: readonly string[], text: string): string | undefined {
  const [location] = text
    .split("\n")
    .filter((line) => lastWriteIn(line) >= fromMs && lastWriteIn(line) <= toMs)
    .map((line) => line.trim().split(" ")[0]);
  return offers.find((offer) => offer.includes(`Restore ${location},`));
}

class Operator {
  readonly trace: string[] = [];
  readonly #site: Site;
  readonly #random: Random;
  readonly #model = new UndoModel();
  readonly #moments: { readonly atMs: number; readonly state: ShopState }[] = [];
  readonly #givenUp: HistoryEnd[] = [];
  #end: HistoryEnd = { fromMs: 0, toMs: 0, state: this.#model.state };

  constructor(site: Site, random: Random) {
    [this.#site, this.#random] = [site, random];
  }

  async live(episodes: readonly Episode[]): Promise<void> {
    const sale = (): Change => this.#drawSale();
    await this.#runDay([() => ({ kind: "add-stock", delta: 9 }), sale, ...this.#drawDay(true, 5)]);
    for (const episode of episodes) {
      this.trace.push(`--- ${episode}`);
      if (episode === "undo") await this.#undo();
      else if (episode === "go-back") await this.#goBackTo(this.#pick(this.#givenUp));
      else if (episode === "snapshot") await this.#putSnapshotBack();
      else if (episode === "backup") await this.#restoreBackup();
      else await this.#editTestCopy();
      await this.#runDay(this.#random() < 0.2 ? [] : this.#drawDay(this.#random() < 0.75));
    }
  }

  /** Goes to any moment of any history. Of the histories that span it, the one that then ran has the highest position. */
  async #undo(): Promise<void> {
    const { atMs, state } = this.#pick(this.#moments);
    const latest = (offers: readonly string[]): string | undefined =>
      offers.toSorted((a, b) => positionIn(b) - positionIn(a))[0];
    await this.#choose(state, latest, atMs);
  }

  #goBackTo(end: HistoryEnd): Promise<void> {
    return this.#choose(end.state, (offers, text) => offerOf(end, offers, text));
  }

  /** Loses a day without sales. The operator then either restores that day, or keeps the snapshot. */
  async #putSnapshotBack(): Promise<void> {
    const [{ putBack }, { state }] = [await this.#site.copy(), this.#model];
    await this.#runDay(this.#drawDay(false));
    const lost = this.#end;
    await putBack();
    this.#model.goTo(state);
    await this.#assertRefused();
    if (this.#random() < 0.5) {
      const isPlainRestore = (offer: string): boolean => /^restore-archive.*\n *Restore \S+\.\n/.test(offer);
      await this.#choose(lost.state, (offers) => offers.find(isPlainRestore));
    } else
      await this.#choose(this.#model.withWriteOffs(state, lost.state), (offers) =>
        offers.find((each) => /own log, and give up/.test(each)),
      );
  }

  /** Restores one file after each of two days. An operator who forgets the archive is told so, and tries again. */
  async #restoreBackup(): Promise<void> {
    const [restore, { state }] = [await present(this.#site.backUp, "a site with backups")(), this.#model];
    for (const hasSales of this.#random() < 0.5 ? [true, false] : [false, true]) {
      await this.#runDay(this.#drawDay(hasSales, 6));
      if (this.#random() < 0.4) {
        assert.match(await restore("alone"), /If that archive exists, restore with it/);
        await assert.rejects(this.#run([], state), /restore that file again.*--archive/);
      }
      const output = await restore("with-archive");
      this.trace.push("restore", output);
      this.#givenUp.push(this.#end);
      this.#assertListed(this.#model.goTo(this.#model.withWriteOffs(state, this.#model.state)), output);
    }
  }

  async #editTestCopy(): Promise<void> {
    const { site } = await this.#site.copy();
    await site.run((shop) => shop.apply({ kind: "set-price", priceMinor: 1 }));
    await this.#assertRefused();
    await this.#choose(this.#model.state, (offers) => offers.find((each) => each.includes("Continue from")));
  }

  #assertRefused(): Promise<void> {
    return assert.rejects(
      this.#site.run(async () => {}),
      refusal,
    );
  }

  async #choose(
    state: ShopState,
    select: (offers: readonly string[], text: string) => string | undefined,
    untilMs?: number,
  ): Promise<void> {
    const text = await this.#site.recover(untilMs);
    this.trace.push(`recover${untilMs ? ` --until ${new Date(untilMs).toISOString()}` : ""}`, text);
    const offer = present(
      select(text.match(/(?<=^ {2}--choose ).*(\n {6}.*)+/gm) ?? [], text),
      "a fitting choice",
    );
    const [id] = offer.split("\n");
    const output = await this.#site.recover(untilMs, id);
    this.trace.push(`--choose ${id}`, output);
    assert.doesNotMatch(text + output, /empty (--data |data )?director/);
    assert.doesNotMatch(text + output, /reach back|has a gap|cannot be counted:|\b0 (customer|key)-/);
    assert.doesNotMatch(text, /cannot be undone.*cannot be undone/s);
    assert.doesNotMatch(text, /To go back.*is no ancestor.*descends from it/s);
    const revived = state.orders.filter((order) => !this.#model.state.orders.includes(order));
    const dropped = this.#model.goTo(state);
    assert.match(offer, new RegExp(`Keeps ${state.orders.length} orders?\\. Loses ${dropped.length} order`));
    assert.equal(Number(/Brings back (\d+)/.exec(offer)?.[1] ?? 0), revived.length, "the revived orders");
    if (!offer.startsWith("restore")) return;
    this.#givenUp.push(this.#end);
    this.#assertListed(dropped, output);
  }

  #assertListed(dropped: readonly Order[], output: string): void {
    const lines = dropped.map(({ number, totalMinor, reference }) => {
      const payment = reference ? `payment "${reference}"` : "payment reference erased";
      return `order ${number}: ${(totalMinor / 100).toFixed(2)} USD, ${payment}`;
    });
    assert.deepEqual(output.match(/order \d+: \d.*/g) ?? [], lines);
    const file = join(currentDataDirectory(this.#site.data), "dropped-orders.csv");
    const listed = (existsSync(file) && readFileSync(file, "utf8").match(/^\d+/gm)) || [];
    assert.deepEqual(
      listed.map(Number),
      dropped.map(({ number }) => number),
      file,
    );
  }

  async #runDay(day: readonly (() => Change)[]): Promise<void> {
    assert.doesNotMatch(await this.#run(day, this.#model.state), changeWarning);
  }

  /** Notes a moment before each change, because `--until` refuses a time after a history's last entry. */
  async #run(day: readonly (() => Change)[], expected: ShopState): Promise<string> {
    const fromMs = Date.now();
    this.trace.push("up");
    const warnings = await this.#site.run(async (shop) => {
      assert.deepEqual(await shop.read(), expected);
      for (const draw of day) {
        const [atMs, change] = [await nextDistinctTimeMs(), draw()];
        this.#moments.push({ atMs, state: this.#model.state });
        this.trace.push(`${new Date(atMs).toISOString()} ${JSON.stringify(change)}`);
        this.#model.apply(change, await shop.apply(change));
      }
    });
    this.#end = { fromMs, toMs: Date.now(), state: this.#model.state };
    return warnings;
  }

  /** A change is drawn when it is due, because it depends on the state. A day ends with a new price. */
  #drawDay(hasSales: boolean, length = integerBetween(this.#random, 1, 4)): readonly (() => Change)[] {
    const draw = (): Change => (hasSales && this.#random() < 0.45 ? this.#drawSale() : this.#drawOther());
    const setPrice = (): Change => ({ kind: "set-price", priceMinor: 1_001 + this.#moments.length });
    return [...Array.from({ length }, () => draw), setPrice];
  }

  #drawSale(): Change {
    if (this.#model.state.quantity === 0) return { kind: "add-stock", delta: 10 };
    return {
      kind: "sell",
      customer: this.#pick(["ann", "bob", "cy"]),
      reference: `pi_${this.#moments.length}`,
    };
  }

  #drawOther(): Change {
    const {
      quantity,
      orders,
      keys: [key],
      webhooks: [webhook],
    } = this.#model.state;
    const name = `name-${this.#moments.length}`;
    const customers = new Set(orders.flatMap(({ customer }) => customer ?? []));
    return this.#pick<Change>([
      { kind: "add-stock", delta: quantity > 3 ? -2 : 5 },
      { kind: "add-stock", delta: quantity > 1 && this.#random() < 0.7 ? -1 : 1 },
      key ? { kind: "revoke-key", name: key } : { kind: "add-key", name },
      webhook ? { kind: "remove-webhook", name: webhook } : { kind: "add-webhook", name },
      ...[...customers].map((customer) => ({ kind: "erase", customer }) as const),
    ]);
  }

  #pick<T>(from: readonly T[]): T {
    return present(from[integerBetween(this.#random, 0, from.length - 1)], "something to pick");
  }
}

/** Runs the groups of episodes in a drawn order. In its group, `go-back` must follow an episode that restores. */
export async function runUndoHistory(
  site: Site,
  seed: number,
  groups: readonly (readonly Episode[])[],
): Promise<void> {
  const random = seededRandom(seed);
  const shuffled: (readonly Episode[])[] = [];
  for (const group of groups) shuffled.splice(integerBetween(random, 0, shuffled.length), 0, group);
  const operator = new Operator(site, random);
  await operator.live(shuffled.flat()).catch((cause: unknown) => {
    const replay = `To replay it, run this test with BAZAAR_TEST_SEED=${seed}.`;
    throw new Error([...operator.trace, cause, replay].join("\n"), { cause });
  });
}
