/**
 * Draws three copies of a market that all serve customers and share an archive folder, and restores one in each possible
 * way. Every real sale, shipment and refund that a restored market would repeat must be listed for the operator.
 */
import assert from "node:assert/strict";
import { cpSync, existsSync, mkdtempSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { present } from "../../src/lib/assert.ts";
import { integerBetween, seededRandom } from "../../src/lib/random.ts";
import { readMarketOrigin } from "../../src/processes/inspection/market-origin.ts";
import { openArchive } from "../../src/storage/archive/objects/location.ts";
import { objectsInFolder } from "../../src/storage/archive/objects/objects.ts";
import { BoxOffice, nextDistinctTimeMs } from "./box-office.ts";
import { runRecover, runRestore } from "./commands.ts";
import { Ledger } from "./ledger.ts";

/** A line of not-carried.jsonl. */
interface Listed {
  readonly order: number;
  readonly kind: string;
  readonly totalMinor?: number;
  readonly refundedMinor?: number;
  readonly lines?: readonly { readonly name: string; readonly shipped: number }[];
}

async function assertAllListed(ledger: Ledger, data: string): Promise<void> {
  const read = (name: string): string =>
    existsSync(join(data, name)) ? readFileSync(join(data, name), "utf8") : "";
  const listed: Listed[] = (read("not-carried.jsonl").match(/.+/g) ?? []).map((line) => JSON.parse(line));
  // An order's payment reference is the name of its seat.
  for (const { lines: _, ...rest } of listed)
    assert.doesNotMatch(JSON.stringify(rest), /seat \d/, "no reference is listed");
  const inCsv: readonly string[] = read("dropped-orders.csv").match(/seat \d+/g) ?? [];
  const office = await BoxOffice.open(data);
  const [{ repeatable }, kept] = [await ledger.audit(office), await office.orderNumbersBySeat()];
  await office.close();
  for (const event of ledger.events) {
    const { seat, action } = event;
    const failure = `${seat} was ${action}, and the restore lists ${inCsv} and\n${read("not-carried.jsonl")}`;
    const dropped = listed.filter(({ lines }) => lines?.[0]?.name === seat);
    if (kept.has(seat)) {
      const expected = action === "shipped" ? "order-fulfilled" : "order-refunded";
      const isListed = listed.some(
        ({ order, kind, lines }) => !lines && order === kept.get(seat) && kind === expected,
      );
      assert.ok(dropped.length === 0 && (isListed || !repeatable.has(event)), failure);
    } else if (action !== "shipped") {
      const isShown = (each: Listed): boolean =>
        action === "sold" ? each.totalMinor === 1_000 : each.refundedMinor === 400;
      assert.ok(inCsv.includes(seat) || dropped.some(isShown), failure);
    } else if (repeatable.has(event)) {
      assert.ok(
        dropped.some(({ lines }) => lines?.[0]?.shipped === 1),
        failure,
      );
      assert.match(read("archive-notes/warnings/not-carried.json"), /count their stock/);
    }
    const wasOnlySold = ledger.events.every((each) => each === event || each.seat !== seat);
    if (wasOnlySold) assert.ok(dropped.length + Number(inCsv.includes(seat)) <= 1, `twice: ${failure}`);
  }
}

export async function runForkHistory(root: string, seed: number): Promise<void> {
  const [random, ledger] = [seededRandom(seed), new Ledger()];
  const pick = <T>(from: readonly T[]): T =>
    present(from[integerBetween(random, 0, from.length - 1)], "something to pick");
  const newDirectory = (copyOf?: string): string => {
    const path = mkdtempSync(`${root}/`);
    if (copyOf !== undefined) cpSync(copyOf, path, { recursive: true });
    return path;
  };
  const [archive, original] = [newDirectory(), newDirectory()];
  await BoxOffice.create(original);
  const folder = objectsInFolder(openArchive(archive, {}), `${readMarketOrigin(original).cluster}/`);
  /** Returns the location of the copy's timeline. */
  const runDay = async (data: string): Promise<string> => {
    const office = await BoxOffice.open(data);
    try {
      await office.connectToArchive(archive, folder, true);
      for (let sales = integerBetween(random, 1, 2); sales > 0; sales--) {
        await ledger.sell(office);
        if (random() < 0.5) await ledger.shipNewest(office);
        await ledger.changeOldestOrder(office, pick(["shipped", "refunded"]));
      }
      assert.ok(await office.shipToArchive(folder, false), "the day is archived");
      return join(archive, readMarketOrigin(data).cluster, present(office.mark, "a mark"));
    } finally {
      await office.close();
    }
  };

  await runDay(original);
  const [beforeForks, second] = [await nextDistinctTimeMs(), newDirectory(original)];
  await runDay(second);
  const copies = [original, second, newDirectory(pick([original, second]))];
  const timelines: string[] = [];
  for (const data of copies) timelines.push(await runDay(data));

  const restored = newDirectory();
  await runRestore(pick(timelines), restored, random() < 0.5 ? beforeForks : undefined);
  await assertAllListed(ledger, restored);
  for (const action of ["restore-archive", "restore-log"]) {
    const { choices, choose } = await runRecover(newDirectory(pick(copies)), archive);
    const data = await choose(pick(choices.filter((each) => each.action === action)));
    await assertAllListed(ledger, present(data, "a restored directory"));
  }
}
