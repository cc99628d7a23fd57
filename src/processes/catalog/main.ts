/**
 * A catalog process: keeps every item in memory, updated by the change feed of one order replica, and answers lookups
 * and lists. It has no disk and no vote. Nothing waits for it when it fails; after a restart it fetches all items
 * from a replica.
 */

import { assert } from "../../lib/assert.ts";
import { DecodeError } from "../../lib/bytes.ts";
import type { Connection } from "../../lib/net/connection.ts";
import { type ConnectionHandler, Listener } from "../../lib/net/listener.ts";
import { residentBytes } from "../../lib/resident-bytes.ts";
import { oldestServedRules } from "../../market/versions.ts";
import type { CatalogConfig, ProcessHost, RunningProcess } from "../../protocol/process.ts";
import { answerReads, refuseReads } from "../../protocol/reads/answer-reads.ts";
import { createRequester } from "../../protocol/reads/frame-batcher.ts";
import { acceptAfterHello } from "../../protocol/reads/handshake.ts";
import { readRequests } from "../../protocol/reads/read-request.ts";
import { buildSearchIndex, type CatalogReadContext, createReadContext, runQuery } from "./catalog-reads.ts";
import { FeedClient } from "./feed-client.ts";

/**
 * The catalog abandons a change feed that is silent for this long. The leader adds a tick every second, so the replica
 * must be paused or partitioned.
 */
const feedSilenceMs = 2_000;

/**
 * Starts a catalog. Resolves when the catalog has received every item and is listening; there is no timeout. Until then
 * front-ends cannot connect, so they ask other processes. Rejects with the operating system's error if the port is in
 * use.
 */
export async function startCatalog(
  config: CatalogConfig,
  host: ProcessHost,
  silenceMs = feedSilenceMs,
): Promise<RunningProcess> {
  const { cluster, name, id, orders } = config;
  assert(
    orders.length > 0 && id > 0,
    "a catalog needs an id of at least 1, and at least one replica to follow",
  );
  const readHost = createReadContext();
  const ready = Promise.withResolvers<void>();
  const feed = new FeedClient({
    orders,
    // Each catalog starts by following a different replica. The replica with the highest id is used last, because it is
    // the preferred leader.
    first: id - 1,
    hello: { cluster, role: "catalog", name, id, incarnation: 0 },
    silenceMs,
    onAdvanced: (state, from) => {
      readHost.items = state.items;
      readHost.applied.advance(state.position);
      if (from === undefined) return;
      buildSearchIndex(readHost);
      host.emit({ kind: "feed-following", replica: from.name, position: state.position });
      ready.resolve();
    },
  });
  readHost.applied.onWait = (position) => feed.waitFor(position);
  host.onReplicas?.((replicas) => feed.replicasChanged(replicas));
  host.stopSignal?.addEventListener("abort", () => ready.resolve());
  if (!host.stopSignal?.aborted) await ready.promise;
  const listener = await Listener.open(
    config.listen,
    (connection) => acceptFrontend(connection, cluster, readHost, feed),
    host.openFilesMax,
  ).catch((error: unknown) => {
    feed.close();
    throw error;
  });
  return {
    status: () => ({ position: readHost.applied.position, rssBytes: residentBytes() }),
    metrics: () => [{ name: "bazaar_position", value: readHost.applied.position }, ...readHost.lists.samples],
    stop: async () => {
      feed.close();
      readHost.applied.close();
      readHost.lists.close();
      await listener.close();
    },
  };
}

function acceptFrontend(
  connection: Connection,
  cluster: string,
  readHost: CatalogReadContext,
  feed: FeedClient,
): ConnectionHandler {
  return acceptAfterHello(connection, cluster, ({ role, id }) => {
    if (role !== "frontend") throw new DecodeError(`a catalog does not serve peers of role ${role}`);
    const requester = createRequester(connection);
    return {
      frame: (kind, body) => {
        if (kind !== readRequests.kind)
          throw new DecodeError(`a front-end sent an unexpected frame of kind ${kind}`);
        const requests = readRequests.read(body);
        if (id >= Math.max(oldestServedRules, feed.gate.rules))
          answerReads(readHost, runQuery, requester, requests);
        else refuseReads(requester, requests);
      },
      closed: () => {},
    };
  });
}
