/** A test fixture: an in-process market that writes a real archive, and can be restored from it. */
import { randomBytes } from "node:crypto";
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { goods } from "../../app/fixture.test-support.ts";
import {
  type Command,
  emptyMarket,
  encodeBatch,
  encodeCommand,
  type Reply,
  restoreMarket,
} from "../../app/schema.ts";
import { logIndex, term } from "../../lib/units.ts";
import { FullCopyWriter } from "../../storage/archive/objects/full-copy.ts";
import { openArchive } from "../../storage/archive/objects/location.ts";
import { type MarketObjects, objectsInFolder } from "../../storage/archive/objects/objects.ts";
import { buildSegmentDescriptor, encodeSegment } from "../../storage/archive/objects/segment.ts";
import { appendEntry, type ReplayedMarket } from "../../storage/archive/reading/replay.ts";
import { sampleOrigin as firstOrigin } from "../../storage/backup/backup.test-support.ts";
import { BackupWriter } from "../../storage/backup/backup-writer.ts";
import type { MarketOrigin } from "../../storage/backup/metadata.ts";
import { MemoryStore } from "../../storage/store/memory-store.ts";
import { snapshotState } from "../../storage/store/snapshot-state.ts";
import { RestoreProgressReporter } from "../sources/restore-progress.ts";
import { openSource } from "./restore-source.ts";

export class ArchivedShop {
  readonly state: ReplayedMarket;
  /** The output of the `restore` run that created this market. */
  restoreOutput = "";
  /** The path of the newest log segment file in the archive. */
  lastSegment = "";
  readonly #t: TestContext;
  readonly #root: string;
  readonly origin: MarketOrigin;
  readonly objects: MarketObjects;

  private constructor(t: TestContext, root: string, origin: MarketOrigin, state: ReplayedMarket) {
    [this.#t, this.#root, this.origin, this.state] = [t, root, origin, state];
    this.objects = objectsInFolder(openArchive(root, {}), `${origin.cluster}/`);
  }

  /**
   * Creates a market with an archive in a temporary directory. Also mocks `Date`, which then advances by one second
   * with each log entry.
   */
  static async create(t: TestContext, rules: number): Promise<ArchivedShop> {
    t.mock.timers.enable({ apis: ["Date"], now: Date.now() });
    const root = mkdtempSync(join(tmpdir(), "bazaar-rewind-"));
    t.after(() => rmSync(root, { recursive: true }));
    const state = {
      market: emptyMarket(),
      store: new MemoryStore(),
      last: { index: logIndex(0), term: term(1) },
      atMs: 0,
    };
    const shop = new ArchivedShop(
      t,
      root,
      { ...firstOrigin, cluster: randomBytes(16).toString("hex") },
      state,
    );
    const { restock: _, ...definition } = goods;
    await shop.run({ kind: "found", rules, definition });
    await shop.takeFullCopy();
    return shop;
  }

  /** Applies one log entry, and archives it as a segment. */
  async run(...commands: Command[]): Promise<readonly Reply[]> {
    this.#t.mock.timers.tick(1_000);
    const at = Date.now();
    const replies = await appendEntry(this.state, { at, commands });
    const entry = { ...this.state.last, payload: encodeBatch(at, commands.map(encodeCommand)) };
    const { key } = buildSegmentDescriptor(entry.index, entry, at);
    await this.objects.put(key, await encodeSegment({ entries: [entry], stateHash: undefined }));
    this.lastSegment = join(this.#root, this.origin.cluster, key);
    return replies;
  }

  async takeFullCopy(): Promise<void> {
    const output = new FullCopyWriter(this.objects);
    const writer = new BackupWriter(output, this.origin);
    const snapshot = await this.state.store.openSnapshot();
    await writer.begin();
    for (const table of ["orders", "cancellations", "journal", "answers"] as const)
      await writer.add(table, await snapshot.rows(table, 0, 1e6));
    await writer.install(snapshot.index, snapshot.term, snapshotState(snapshot));
    await output.finish(snapshot.index);
  }

  /** Restores a new market from the archive. The new market writes to the same archive. */
  restore(untilMs?: number, ...undo: string[]): Promise<ArchivedShop> {
    return this.#restore(untilMs, undo, false);
  }

  /** Restores a market that skips no unknown order numbers, as a built-in market does. */
  restoreWithoutSkipping(): Promise<ArchivedShop> {
    return this.#restore(undefined, [], true);
  }

  async #restore(
    untilMs: number | undefined,
    undo: readonly string[],
    hasWholeLog: boolean,
  ): Promise<ArchivedShop> {
    const cluster = randomBytes(16).toString("hex");
    const data = join(this.#root, `data-${cluster}`);
    mkdirSync(data);
    const lines: string[] = [];
    const say = (line: string): number => lines.push(line);
    const progress = new RestoreProgressReporter(() => {});
    this.#t.after(() => progress.close());
    const until = untilMs === undefined ? undefined : new Date(untilMs).toISOString();
    const source = await openSource(
      join(this.#root, this.origin.cluster),
      { data, until, undo, hasWholeLog },
      { print: say, say, progress },
    );
    const store = new MemoryStore();
    const { state, base, restoration } = await source.fill(store);
    const origin = { ...source.origin, cluster, restorations: [...source.origin.restorations, restoration] };
    const shop = new ArchivedShop(this.#t, this.#root, origin, {
      market: restoreMarket(state),
      store,
      last: base,
      atMs: 0,
    });
    shop.restoreOutput = lines.join("\n");
    await shop.takeFullCopy();
    return shop;
  }

  /** Reads a file that the restore wrote into this market's data directory. */
  readRestoredFile(name: string): string {
    return readFileSync(join(this.#root, `data-${this.origin.cluster}`, name), "utf8");
  }
}
