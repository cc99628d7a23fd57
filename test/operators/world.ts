/**
 * Simulates an operator's data directories, backup files and archive. Every start, and every choice of `recover`
 * that the operator makes, is checked against a ledger of what has really been sold, shipped and refunded.
 */

import assert from "node:assert/strict";
import { cpSync, globSync, mkdirSync, renameSync, rmSync, symlinkSync } from "node:fs";
import { basename, join, relative } from "node:path";
import { tick } from "../../src/app/fixture.test-support.ts";
import { readMarketOrigin } from "../../src/processes/inspection/market-origin.ts";
import { containsCluster } from "../../src/processes/supervisor/data-directory/data-directory.ts";
import type { Choice } from "../../src/recovery/plan/choices.ts";
import { listArchiveInventory } from "../../src/storage/archive/maintenance/inventory.ts";
import { deleteCopy } from "../../src/storage/archive/objects/full-copy.ts";
import { openArchive } from "../../src/storage/archive/objects/location.ts";
import { type MarketObjects, objectsInFolder } from "../../src/storage/archive/objects/objects.ts";
import { listHistoriesAt } from "../../src/storage/archive/reading/find-market.ts";
import {
  openArchiveNotes,
  readUnacknowledgedWarnings,
} from "../../src/storage/archive/shipping/local-notes.ts";
import { openFileOutput } from "../../src/storage/backup/output.ts";
import { BoxOffice, nextDistinctTimeMs } from "./box-office.ts";
import { assertClientsGoOn, droppedSeats } from "./clients.ts";
import { findStartupRefusal, runArchiveComparison, runRecover, runRestore } from "./commands.ts";
import { type Action, Ledger, type RealWorldEvent } from "./ledger.ts";

/** A data directory, a backup file, or a market's folder in the archive. */
export interface RestoreSource {
  readonly path: string;
  /**
   * The real-world events, such as sales, and the other markets' folders, whose loss the operator has accepted. All
   * copies of one market share this set.
   */
  readonly excused: Set<RealWorldEvent | ArchiveFolder>;
  /** A created market shares this with its copies and restores. It has the shops that the operator knows beside it. */
  readonly shop: Set<unknown>;
}

export interface DataDirectory extends RestoreSource {
  /**
   * For each archive folder, the real-world events (such as sales) whose loss the operator has explicitly accepted.
   * `up` must not refuse to start because they are missing.
   */
  readonly chosen: Map<ArchiveFolder, readonly RealWorldEvent[]>;
}

export interface ArchiveFolder extends RestoreSource {
  readonly objects: MarketObjects;
  /** The events of all its histories. */
  facts: readonly RealWorldEvent[];
  /** The events that the market had, for each time that it was archived. */
  readonly histories: (readonly RealWorldEvent[])[];
  /** The times that a point-in-time restore from this archive folder can target. */
  moments: number[];
  isHidden: boolean;
}

/**
 * One event between the start and the stop of a market. `crash` makes the database lose everything written since the
 * start. `lose-writes` makes both the database and the log lose it.
 */
export type Step =
  | Action
  | "sold-and-held"
  | "sold-and-shipped"
  | "idle"
  | "archive"
  | "full-copy"
  | "back-up"
  | "compact"
  | "crash"
  | "lose-writes";

/**
 * If the steps include a crash or lost writes, saves the affected files, and returns a function that puts them back to
 * simulate the loss.
 */
function prepareWriteLoss(data: string, steps: readonly Step[]): (() => void) | undefined {
  if (!steps.includes("crash") && !steps.includes("lose-writes")) return undefined;
  const [replica, saved] = [join(data, "order-1"), `${data}.saved`];
  const pattern = join(replica, steps.includes("lose-writes") ? "*" : "orders.sqlite*");
  mkdirSync(saved);
  for (const path of globSync(pattern)) cpSync(path, join(saved, basename(path)), { recursive: true });
  return () => {
    for (const path of globSync(pattern)) rmSync(path, { recursive: true });
    cpSync(saved, replica, { recursive: true });
    rmSync(saved, { recursive: true });
  };
}

const areSeparateShops = (a: Pick<RestoreSource, "shop">, b: Pick<RestoreSource, "shop">): boolean =>
  a.shop.has(b.shop) || b.shop.has(a.shop);

/** The folder's events that the market must have. A history that it has given up may go on selling. */
function unexcusedEvents(
  { excused, shop }: DataDirectory,
  folder: ArchiveFolder,
  lacks: (fact: RealWorldEvent) => boolean,
): readonly RealWorldEvent[] {
  if (excused.has(folder) || areSeparateShops({ shop }, folder)) return [];
  const isGivenUp = (facts: readonly RealWorldEvent[]): boolean =>
    folder.excused === excused && facts.some((fact) => excused.has(fact) && lacks(fact));
  return folder.histories
    .flatMap((facts) => (isGivenUp(facts) ? [] : facts))
    .filter((fact) => !excused.has(fact));
}

export class OperatorWorld {
  readonly directories: DataDirectory[] = [];
  readonly backups: RestoreSource[] = [];
  readonly folders: ArchiveFolder[] = [];
  readonly trace: string[] = [];
  readonly archive: string;
  readonly #root: string;
  readonly #ledger = new Ledger();

  readonly sellsAfterChoices: boolean;

  constructor(root: string, sellsAfterChoices = false) {
    this.sellsAfterChoices = sellsAfterChoices;
    this.#root = root;
    this.archive = join(root, "archive");
    mkdirSync(this.archive, { recursive: true });
  }

  #addDirectory(
    what: string,
    { excused, shop }: Omit<RestoreSource, "path"> = { excused: new Set(), shop: new Set() },
    chosen: DataDirectory["chosen"] = new Map(),
    path = join(this.#root, `data-${this.directories.length}`),
  ): DataDirectory {
    const directory = { path, excused, shop, chosen };
    mkdirSync(path, { recursive: true });
    const known = this.directories.findIndex((each) => each.path === path);
    this.directories[known < 0 ? this.directories.length : known] = directory;
    this.trace.push(`${relative(this.#root, path)} is ${what}`);
    return directory;
  }

  /**
   * Saves this world's files in `saved`. The returned function puts them back, and returns a new world in the saved state.
   * These worlds share one path, because a market's notes name its archive. So only the newest one can be used.
   */
  save(saved: string): () => OperatorWorld {
    const { directories, backups, trace } = this;
    const { events, receipts } = this.#ledger;
    const folders = this.folders.map(({ objects: _, ...folder }) => folder);
    // A single clone preserves the references between these parts.
    const state = structuredClone({ directories, backups, trace, folders, events, receipts });
    cpSync(this.#root, saved, { recursive: true });
    return () => {
      rmSync(this.#root, { recursive: true });
      const world = new OperatorWorld(this.#root, this.sellsAfterChoices);
      cpSync(saved, this.#root, { recursive: true });
      const { events, receipts, folders, ...lists } = structuredClone(state);
      Object.assign(world.#ledger, { events, receipts });
      for (const folder of folders) world.folders.push({ ...folder, objects: world.#objectsOf(folder.path) });
      return Object.assign(world, lists);
    };
  }

  #objectsOf(folderPath: string): MarketObjects {
    return objectsInFolder(openArchive(this.archive, {}), `${basename(folderPath)}/`);
  }

  discardLastDirectory(): void {
    for (const { path } of this.directories.splice(-1)) rmSync(path, { recursive: true });
  }

  addEmptyDirectory(): DataDirectory {
    return this.#addDirectory("empty");
  }

  copy({ path, chosen, ...market }: DataDirectory): DataDirectory {
    const copy = this.#addDirectory(
      `a copy of ${relative(this.#root, path)}`,
      containsCluster(path) ? market : undefined,
      new Map(chosen),
    );
    cpSync(path, copy.path, { recursive: true });
    return copy;
  }

  /**
   * Restores a backup or archive folder into a new data directory. `untilMs` requests a point-in-time restore, which
   * may lose the sales after that time, but must keep all shipments and refunds.
   */
  async restore(source: RestoreSource | ArchiveFolder, untilMs?: number): Promise<DataDirectory> {
    const histories = "facts" in source ? await listHistoriesAt(source.path) : [];
    const dropped = this.#ledger.events.filter(
      ({ action, atMs }) => action === "sold" && atMs > (untilMs ?? atMs),
    );
    const directory = this.#addDirectory(
      `restored from ${basename(source.path)}${untilMs === undefined ? "" : ` with --until ${untilMs}`}`,
      { excused: new Set([...source.excused, ...dropped]), shop: source.shop },
      new Map("facts" in source && histories.length === 1 ? [[source, source.facts]] : []),
    );
    await runRestore(histories.at(-1)?.location ?? source.path, directory.path, untilMs);
    return directory;
  }

  /**
   * Makes an archive folder unreadable, or readable again. Its files are replaced by symlinks to themselves, so that
   * reading fails even for root.
   */
  setUnreadable(folder: ArchiveFolder, isHidden: boolean): void {
    const { path } = folder;
    this.trace.push(`${basename(path)} becomes ${isHidden ? "unreadable" : "readable"}`);
    folder.isHidden = isHidden;
    if (isHidden) {
      renameSync(path, `${path}.hidden`);
      mkdirSync(path);
      for (const name of ["log", "copies", "accepted", "market.json"]) symlinkSync(name, join(path, name));
    } else {
      rmSync(path, { recursive: true });
      renameSync(`${path}.hidden`, path);
    }
  }

  /**
   * Prunes an archive folder, as when its retention period ends. Only the newest full copy and the log after it are
   * kept. A forked folder is left alone.
   */
  async prune(folder: ArchiveFolder): Promise<void> {
    const { objects, path } = folder;
    if ((await listHistoriesAt(path)).length > 1) return;
    this.trace.push(`${basename(path)} is pruned`);
    const { copies, segments } = await listArchiveInventory(objects);
    const { index = 0, atMs = 0 } = copies.at(-1) ?? {};
    for (const copy of copies.slice(0, -1)) await deleteCopy(objects, copy);
    for (const { key, last } of segments.slice(0, -1)) if (last <= index) await objects.delete(key);
    folder.moments = folder.moments.filter((moment) => moment > atMs);
  }

  /**
   * Starts the market in a data directory, runs the steps, and stops it. If `up` refuses to start, returns its message.
   * `meanwhile` runs after the start and before the steps, and may run another market beside this one.
   */
  async run(
    directory: DataDirectory,
    steps: readonly Step[],
    ignored: readonly string[] = [],
    meanwhile?: () => Promise<unknown>,
  ): Promise<string | undefined> {
    const { path } = directory;
    const insisted = await this.#insistOnStart(path, ignored);
    const refusal = insisted.refusal;
    this.trace.push(
      `${[relative(this.#root, path), ...ignored].join(" ignoring ")}: ${refusal ?? steps.join(", ")}`,
    );
    if (!containsCluster(path)) {
      if (refusal === undefined) await BoxOffice.create(path);
      else {
        this.#assertRefusalJustified(directory, new Set(this.#ledger.events));
        return refusal;
      }
    }
    const putBack = prepareWriteLoss(path, steps);
    // Skip compaction if the database will lose its writes, because a real replica compacts only entries that are
    // safely stored.
    const possible = putBack === undefined ? steps : steps.filter((step) => step !== "compact");
    const office = await BoxOffice.open(path);
    try {
      const { lacking, repeatable } = await this.#ledger.audit(office);
      if (refusal !== undefined) this.#assertRefusalJustified(directory, lacking);
      else {
        await this.#assertStartIsSafe(directory, lacking, repeatable, insisted.ids);
        await this.#runSteps(office, directory, possible, meanwhile);
      }
    } finally {
      await office.close();
    }
    putBack?.();
    return refusal;
  }

  /** Starts again with the `ids` that `up` names if it cannot compare a copy, or a new market, with the archive. */
  async #insistOnStart(path: string, ignored: readonly string[]) {
    const refusal = await findStartupRefusal(path, this.archive, ignored);
    const ids = refusal?.match(/(?<=(?:once with|add) --ignore-archived )\w+/g) ?? [];
    if (ids.length === 0) return { refusal, ids };
    const isAway = (id: string): boolean =>
      this.folders.some((each) => each.isHidden && basename(each.path) === id) ||
      globSync(`${this.archive}/${id}/log/*/*/*`).length === 0;
    assert.ok(ids.every(isAway), `a readable archive holds up the start: ${refusal}`);
    return { refusal: await findStartupRefusal(path, this.archive, [...ignored, ...ids]), ids };
  }

  /**
   * Carries out the choice of `recover` that `pick` selects. The market must then start, and keep and lose the orders
   * that the choice counted. Returns its directory.
   */
  async recover(
    refused: DataDirectory,
    pick: (choices: readonly Choice[]) => Choice | undefined,
    steps: readonly Step[] = [],
  ): Promise<DataDirectory> {
    // Only with these is a new market offered beside unreadable folders.
    const hidden = this.folders.filter(({ isHidden }) => isHidden && !containsCluster(refused.path));
    const ignored = hidden.map(({ path }) => basename(path));
    const { choices, histories, choose } = await runRecover(refused.path, this.archive, { ignored });
    const choice = pick(choices);
    assert.ok(choice, `a choice among ${JSON.stringify(choices)}`);
    this.trace.push(`${relative(this.#root, refused.path)}: ${JSON.stringify(choice)}`);
    const before = await this.#soldSeats(refused);
    const path = await choose(choice);
    const { excused, shop } = this.folders.find((each) => choice.source?.startsWith(each.path)) ?? refused;
    const directory =
      path === undefined
        ? refused
        : this.#addDirectory("recovered", { excused: new Set(excused), shop }, new Map(), path);
    const after = await this.#soldSeats(directory);
    this.#assertCounted(choice, refused, before, after, { excused, shop });
    const dropped = this.#assertListed(choice, directory, before, after);
    const own = containsCluster(directory.path) && readMarketOrigin(directory.path).cluster;
    for (const folder of this.folders.filter(({ isHidden }) => !isHidden)) {
      const isNamed = histories.some(
        ({ location, verdict }) => verdict === "missing" && location.startsWith(folder.path),
      );
      if (path === undefined && !isNamed) continue;
      for (const fact of folder.facts) directory.excused.add(fact);
      if (folder.shop !== shop) shop.add(folder.shop);
      // The market may yet lose writes that its own folder has.
      if (basename(folder.path) === own) continue;
      if (path === undefined) excused.add(folder);
      else directory.chosen.set(folder, folder.facts);
    }
    if (this.sellsAfterChoices) {
      assert.equal(await this.run(directory, []), undefined, "the choice starts");
      const receipts = [...after, ...dropped].flatMap((seat) => this.#ledger.receipts.get(seat) ?? []);
      const office = await BoxOffice.open(directory.path);
      try {
        await assertClientsGoOn(office, receipts, () => this.#ledger.sell(office));
      } finally {
        await office.close();
      }
    }
    assert.equal(await this.run(directory, steps), undefined, "the choice starts");
    return directory;
  }

  /** Returns the seats that only the history that served customers has sold. The restore must list exactly those. */
  #assertListed(
    { served }: Choice,
    { path }: DataDirectory,
    before: ReadonlySet<string>,
    after: ReadonlySet<string>,
  ): readonly string[] {
    if (served === undefined) return [];
    const archived = this.folders
      .find((each) => served.startsWith(each.path))
      ?.histories.map((facts) => facts.flatMap(({ action, seat }) => (action === "sold" ? seat : [])));
    const lost = (archived ?? [[...before]]).map((seats) => seats.filter((seat) => !after.has(seat)).join());
    const listed = droppedSeats(path);
    assert.ok(lost.includes(listed.join()), `${listed} are listed, but not one of ${lost.join("; ")}`);
    return listed;
  }

  async #soldSeats({ path }: DataDirectory): Promise<ReadonlySet<string>> {
    if (!containsCluster(path)) return new Set();
    const office = await BoxOffice.open(path);
    try {
      return new Set((await office.orderNumbersBySeat()).keys());
    } finally {
      await office.close();
    }
  }

  /**
   * Orders that the chosen market gave up earlier, or that are a separate shop's, count again if that decision was not
   * archived. Without such orders, the two bounds are equal.
   */
  #assertCounted(
    { keeps, loses }: Choice,
    refused: DataDirectory,
    before: ReadonlySet<string>,
    after: ReadonlySet<string>,
    chosen: Omit<RestoreSource, "path">,
  ): void {
    const givenUp = [...chosen.excused]
      .flatMap((each) => ("facts" in each ? each.facts : each))
      .map(({ seat }) => seat);
    const countLost = (
      except: readonly string[],
      factsOf: (folder: ArchiveFolder) => readonly RealWorldEvent[],
    ): number => {
      const archived = this.folders.flatMap((folder) => (folder.isHidden ? [] : factsOf(folder)));
      const seats = [...before, ...archived.flatMap(({ action, seat }) => (action === "sold" ? seat : []))];
      return new Set(seats.filter((seat) => !after.has(seat) && !except.includes(seat))).size;
    };
    const least = countLost(givenUp, (folder) =>
      areSeparateShops(chosen, folder)
        ? []
        : unexcusedEvents(refused, folder, ({ seat, action }) => action !== "sold" || !before.has(seat)),
    );
    const most = countLost([], ({ facts }) => facts);
    assert.equal(keeps.orders, after.size, "the kept orders");
    assert.ok(
      loses.orders <= most && (loses.orders >= least || !loses.isExact),
      `${least} to ${most} orders are lost, but ${loses.orders} were counted`,
    );
  }

  #assertRefusalJustified({ chosen }: DataDirectory, lacking: ReadonlySet<RealWorldEvent>): void {
    const isOutdated = this.folders.some(
      (folder) =>
        !folder.isHidden &&
        folder.facts.some((fact) => lacking.has(fact) && !chosen.get(folder)?.includes(fact)),
    );
    assert.ok(isOutdated, "current data is refused");
  }

  async #assertStartIsSafe(
    directory: DataDirectory,
    lacking: ReadonlySet<RealWorldEvent>,
    repeatable: ReadonlySet<RealWorldEvent>,
    insistedOn: readonly string[],
  ): Promise<void> {
    const warnings = JSON.stringify([
      ...(await readUnacknowledgedWarnings(openArchiveNotes(directory.path))),
    ]);
    for (const folder of this.folders) {
      if (folder.isHidden && (warnings.includes(folder.path) || insistedOn.includes(basename(folder.path))))
        continue;
      const fact = unexcusedEvents(directory, folder, (each) => lacking.has(each)).find((each) =>
        repeatable.has(each),
      );
      const where = `the ${folder.isHidden ? "unreadable " : ""}folder ${basename(folder.path)}`;
      assert.ok(fact === undefined, `${fact?.seat} can be ${fact?.action} twice, although ${where} knows it`);
    }
  }

  async #runSteps(
    office: BoxOffice,
    { excused, shop }: DataDirectory,
    steps: readonly Step[],
    meanwhile?: () => Promise<unknown>,
  ): Promise<void> {
    const { cluster } = readMarketOrigin(office.data);
    const path = join(this.archive, cluster);
    const objects = this.#objectsOf(path);
    await office.connectToArchive(this.archive, objects);
    await meanwhile?.();
    const folder = this.folders.find((each) => each.path === path) ?? {
      path,
      objects,
      excused,
      shop,
      facts: [],
      histories: [],
      moments: [],
      isHidden: false,
    };
    for (const step of steps)
      if (step !== "crash" && step !== "lose-writes") await this.#runStep(step, office, folder);
  }

  async #runStep(
    step: Exclude<Step, "crash" | "lose-writes">,
    office: BoxOffice,
    folder: ArchiveFolder,
  ): Promise<unknown> {
    switch (step) {
      case "sold":
        return await this.#ledger.sell(office);
      case "sold-and-held":
        return await this.#ledger.sell(office, true);
      case "sold-and-shipped":
        await this.#ledger.sell(office, true);
        return await this.#ledger.shipNewest(office);
      case "idle":
        return await office.commit(tick);
      case "compact":
        return await office.compact();
      case "archive":
      case "full-copy":
        return (
          (await office.shipToArchive(folder.objects, step === "full-copy")) &&
          (await this.#recordArchivedEvents(office, folder))
        );
      case "back-up": {
        const path = join(this.#root, `backup-${this.backups.length}`);
        const output = await openFileOutput(path, false);
        await office.backUp(output);
        this.backups.push({ path, excused: folder.excused, shop: folder.shop });
        return await output.finish();
      }
      default:
        return await this.#ledger.changeOldestOrder(office, step);
    }
  }

  async #recordArchivedEvents(office: BoxOffice, folder: ArchiveFolder): Promise<void> {
    const { lacking } = await this.#ledger.audit(office);
    folder.histories.push(this.#ledger.events.filter((fact) => !lacking.has(fact)));
    folder.facts = [...new Set(folder.histories.flat())];
    folder.moments.push(await nextDistinctTimeMs());
    if (!this.folders.includes(folder)) this.folders.push(folder);
    await runArchiveComparison(office.data, this.archive, office.mark);
  }
}

/** Picks the choice that restores nothing. */
export const withoutRestore = (choices: readonly Choice[]): Choice | undefined =>
  choices.find(({ action }) => !action.startsWith("restore"));
