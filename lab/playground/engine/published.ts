/**
 * Runs the course assignment's published replication protocol (published/) in the playground, for comparison with
 * Bazaar.
 */

import { servedWire } from "../../../published/adapter/routes.ts";
import {
  startCourseCatalog,
  startCourseFrontend,
  startCourseOrder,
} from "../../../published/programs/processes.ts";
import type { CourseItem, CourseOrder } from "../../../published/protocol/messages.ts";
import { Cache, itemKey } from "../../../published/tiers/cache.ts";
import { createCodecs } from "../../../published/wires/all.ts";
import { assert, present } from "../../../src/lib/assert.ts";
import type { ProcessHost, RunningProcess } from "../../../src/protocol/process.ts";
import { dataDirectory, type StoredFile, storedFile } from "../../sim/course/stored-file.ts";
import { simulatedClusterName as cluster } from "../../sim/modules/net.ts";
import { removeTextFile } from "../../sim/modules/text-files.ts";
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
import { createMessageLabeller } from "./published-messages.ts";
import {
  addressOf,
  leaderProcessNames,
  playgroundMarket,
  pygmyProcessNames,
  replicaNames,
  roleOf,
} from "./shop.ts";

export const publishedDesigns = {
  asterix: { title: "Asterix", names: leaderProcessNames },
  pygmy: { title: "Pygmy", names: pygmyProcessNames },
} as const;
export type PublishedDesign = keyof typeof publishedDesigns;

export function createPublishedProtocol(protocol: PublishedDesign, narrate: Narrate): SystemImplementation {
  const orderFiles = new Map<ProcessName, StoredFile<CourseOrder>>();
  const catalogFiles = new Map<ProcessName, StoredFile<CourseItem>>();
  let frontendCache: Cache | undefined;
  const orders = namesOf("order").map(addressOf);
  const codecs = (name: ProcessName) =>
    createCodecs(protocol, playgroundMarket, addressOf(name), orders, servedWire(protocol, false));
  for (const name of namesOf("order")) orderFiles.set(name, storedFile(name, codecs(name).orderFile));
  for (const name of namesOf("catalog")) catalogFiles.set(name, storedFile(name, codecs(name).catalogFile));
  const labeller = createMessageLabeller(protocol === "asterix", codecs("frontend-1").http, narrate);

  function namesOf(role: "order" | "catalog"): readonly ProcessName[] {
    return publishedDesigns[protocol].names.filter((name) => roleOf(name) === role);
  }

  function entriesOf(name: ProcessName): readonly EntryView[] {
    const { rows } = present(orderFiles.get(name), name);
    const skipped = Math.max(0, rows.length - logRowsMax);
    return rows.slice(skipped).map(({ number, quantity, name: item, reference }, i) => {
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
  }

  function catalogs(): SystemView["catalogs"] {
    return Array.from(catalogFiles, ([process, { rows }]) => {
      const items = rows.length > 0 ? rows : playgroundMarket.items;
      return { process, stock: items.map(({ name, quantity }) => ({ item: name, quantity })) };
    });
  }

  return {
    title: publishedDesigns[protocol].title,
    engine: "course",
    doubled: labeller.requestsAppliedTwice,
    describeHttp: labeller.describe,
    catalogs,

    async start(name: ProcessName, host: ProcessHost): Promise<RunningProcess> {
      const listen = addressOf(name);
      const servers = {
        frontend: addressOf("frontend-1"),
        orders,
        catalogs: namesOf("catalog").map(addressOf),
      };
      const shop = { log: "course", protocol, cluster, market: playgroundMarket, ...servers } as const;
      const common = { ...shop, name, id: listen.id, directory: dataDirectory(name) };
      const role = roleOf(name);
      if (role === "catalog") return await startCourseCatalog({ role, ...common }, host, labeller.noteTrade);
      if (role === "order") return await startCourseOrder({ role, ...common }, host);
      const cache = playgroundMarket.items.length;
      const frontend = await startCourseFrontend({ role, ...common, listen, cache }, host);
      assert(frontend.cache instanceof Cache, "the cache is in memory");
      frontendCache = frontend.cache;
      return frontend;
    },

    exited(name: ProcessName): void {
      if (name === "frontend-1") frontendCache = undefined;
    },

    wipe(name: ProcessName): void {
      const file = orderFiles.get(name);
      if (file !== undefined) removeTextFile(file.path);
    },

    leader(statuses: ProcessStatuses): ProcessName | undefined {
      const id = statuses.get("frontend-1")?.leader;
      return replicaNames.find((name) => addressOf(name).id === id);
    },

    cache(): CacheView {
      const items = playgroundMarket.items.flatMap(({ name }) => {
        const cached = frontendCache?.peek(itemKey(name));
        return cached?.kind === "item" ? [{ item: name, quantity: cached.item.quantity }] : [];
      });
      return { items, lease: undefined };
    },

    log(process: ProcessName): LogView {
      return { process, entries: entriesOf(process), electionTimer: undefined };
    },

    stock(): readonly StockView[] {
      // The playground's stock only falls, so the lowest figure is the newest, also if one of Pygmy's catalogs is down.
      const rows = catalogs().flatMap(({ stock }) => stock);
      return Array.from(
        Map.groupBy(rows, ({ item }) => item),
        ([item, copies]) => ({
          item,
          quantity: Math.min(...copies.map(({ quantity }) => quantity)),
        }),
      );
    },
  };
}
