/**
 * Runs the course assignment's published replication protocol (published/) in the playground, for comparison with
 * Bazaar.
 */

import {
  startCourseCatalog,
  startCourseFrontend,
  startCourseOrder,
} from "../../../published/programs/processes.ts";
import type { CourseItem, CourseOrder } from "../../../published/protocol/messages.ts";
import { type Cache, itemKey } from "../../../published/tiers/cache.ts";
import { parseJsonLines } from "../../../published/tiers/files.ts";
import type { ProcessHost, RunningProcess } from "../../../src/protocol/process.ts";
import { simulatedClusterName as cluster } from "../../sim/modules/net.ts";
import { removeTextFile, textAt } from "../../sim/modules/text-files.ts";
import {
  type CacheView,
  type EntryView,
  type LogView,
  logRowsMax,
  type ProcessName,
  type StockView,
  type SystemView,
} from "../protocol.ts";
import type { Narrate, ProcessStatuses, SystemImplementation } from "./implementation.ts";
import { PublishedFrameLabeller } from "./published-frames.ts";
import {
  addressOf,
  leaderProcessNames,
  playgroundMarket,
  pygmyProcessNames,
  replicaNames,
  roleOf,
} from "./shop.ts";
import type { FrameDescription, SentFrame } from "./traffic.ts";

const logFile = (name: ProcessName): string => `/${name}/orders.log`;

export const publishedDesigns = {
  asterix: { title: "Asterix", names: leaderProcessNames },
  pygmy: { title: "Pygmy", names: pygmyProcessNames },
} as const;
export type PublishedDesign = keyof typeof publishedDesigns;

export class PublishedProtocol implements SystemImplementation {
  readonly title: string;
  readonly engine = "course";
  readonly #protocol: PublishedDesign;
  readonly #frameLabeller: PublishedFrameLabeller;
  /** A cache of each replica's parsed log entries, with the file text that they were parsed from. */
  readonly #parsedLogs = new Map<
    ProcessName,
    { readonly text: string; readonly entries: readonly EntryView[] }
  >();
  #frontendCache: Cache | undefined;

  constructor(protocol: PublishedDesign, narrate: Narrate) {
    this.title = publishedDesigns[protocol].title;
    this.#protocol = protocol;
    this.#frameLabeller = new PublishedFrameLabeller(protocol === "asterix", narrate);
  }

  #namesOf(role: "order" | "catalog"): readonly ProcessName[] {
    return publishedDesigns[this.#protocol].names.filter((name) => roleOf(name) === role);
  }

  get doubled(): ReadonlySet<number> {
    return this.#frameLabeller.requestsAppliedTwice;
  }

  async start(name: ProcessName, host: ProcessHost): Promise<RunningProcess> {
    const listen = addressOf(name);
    const servers = {
      orders: this.#namesOf("order").map(addressOf),
      catalogs: this.#namesOf("catalog").map(addressOf),
    };
    const shop = {
      log: "course",
      protocol: this.#protocol,
      cluster,
      market: playgroundMarket,
      ...servers,
    } as const;
    const common = { ...shop, name, id: listen.id, directory: `/${name}` };
    const role = roleOf(name);
    if (role === "catalog")
      return await startCourseCatalog({ role, ...common }, host, (wish) =>
        this.#frameLabeller.noteTrade(wish),
      );
    if (role === "order") return await startCourseOrder({ role, ...common }, host);
    const cache = playgroundMarket.items.length;
    const frontend = await startCourseFrontend({ role, ...common, listen, cache }, host);
    this.#frontendCache = frontend.cache;
    return frontend;
  }

  exited(name: ProcessName): void {
    if (name === "frontend-1") this.#frontendCache = undefined;
  }

  wipe(name: ProcessName): void {
    removeTextFile(logFile(name));
  }

  describe(frame: SentFrame): FrameDescription {
    return this.#frameLabeller.describe(frame);
  }

  leader(statuses: ProcessStatuses): ProcessName | undefined {
    const id = statuses.get("frontend-1")?.leader;
    return replicaNames.find((name) => addressOf(name).id === id);
  }

  cache(): CacheView {
    const items = playgroundMarket.items.flatMap(({ name }) => {
      const body = this.#frontendCache?.peek(itemKey(name))?.body as { readonly data: StockView } | undefined;
      return body === undefined ? [] : [{ item: name, quantity: body.data.quantity }];
    });
    return { items, lease: undefined };
  }

  log(process: ProcessName): LogView {
    return { process, entries: this.#entries(process), electionTimer: undefined };
  }

  #entries(name: ProcessName): readonly EntryView[] {
    const text = textAt(logFile(name)) ?? "";
    const known = this.#parsedLogs.get(name);
    if (known?.text === text) return known.entries;
    const lines = text.split("\n").filter((line) => line !== "");
    const skipped = Math.max(0, lines.length - logRowsMax);
    const entries = lines.slice(skipped).map((line, i): EntryView => {
      const { number, quantity, name: item, reference } = JSON.parse(line) as CourseOrder;
      const label = `order #${number}: ${quantity} ${item}`;
      return {
        index: skipped + i + 1,
        term: undefined,
        isCommitted: undefined,
        kind: "order",
        label,
        requests: [Number(reference)],
      };
    });
    this.#parsedLogs.set(name, { text, entries });
    return entries;
  }

  stock(): readonly StockView[] {
    // The playground's stock only falls, so the lowest figure is the newest, also if one of Pygmy's catalogs is down.
    const rows = this.catalogs().flatMap(({ stock }) => stock);
    return Array.from(
      Map.groupBy(rows, ({ item }) => item),
      ([item, copies]) => ({
        item,
        quantity: Math.min(...copies.map(({ quantity }) => quantity)),
      }),
    );
  }

  catalogs(): SystemView["catalogs"] {
    return this.#namesOf("catalog").map((process) => ({ process, stock: stockOf(process) }));
  }
}

function stockOf(catalog: ProcessName): readonly StockView[] {
  const [stored] = parseJsonLines<readonly CourseItem[]>(textAt(`/${catalog}/stock.json`) ?? "").lines;
  return (stored ?? playgroundMarket.items).map(({ name, quantity }) => ({ item: name, quantity }));
}
