/**
 * A fake order replica that serves only the change feed: it sends the entries of a `History` over a real socket.
 * Several fakes can share one history, and a test can make each fake fall silent or fail.
 */

import type { ServiceAddress } from "../../lib/net/address.ts";
import type { Connection } from "../../lib/net/connection.ts";
import { Listener } from "../../lib/net/listener.ts";
import { term } from "../../lib/units.ts";
import { type Hello, helloFrame, readHello } from "../../protocol/hello.ts";
import { serviceFrames } from "../../protocol/service.ts";
import type { History } from "./history.test-support.ts";

const itemsPerPart = 2;

export class FakeFeed {
  readonly #history: History;
  readonly #cluster: string;
  readonly #id: number;
  readonly #followers = new Set<Connection>();
  #listener: Listener | undefined;
  readonly hellos: Hello[] = [];
  /** Accepts connections but sends nothing, like a paused process. */
  silent = false;
  /** The log positions that pending reads are waiting for, as reported by the catalogs. */
  readonly awaited: number[] = [];

  private constructor(history: History, cluster: string, id: number) {
    this.#history = history;
    this.#cluster = cluster;
    this.#id = id;
  }

  static async open(history: History, cluster: string, id: number): Promise<FakeFeed> {
    const feed = new FakeFeed(history, cluster, id);
    feed.#listener = await Listener.open({ host: "127.0.0.1", port: 0 }, (connection) => ({
      frame: (kind, body) => {
        if (kind === helloFrame.kind) feed.hellos.push(readHello(body, feed.#cluster));
        else if (kind === serviceFrames.follow.kind) feed.#acceptFollower(connection);
        else if (kind === serviceFrames.awaited.kind)
          feed.awaited.push(serviceFrames.awaited.read(body).position);
      },
      closed: () => feed.#followers.delete(connection),
    }));
    return feed;
  }

  get address(): ServiceAddress {
    return { id: this.#id, name: `order-${this.#id}`, host: "127.0.0.1", port: this.#listener?.port ?? 0 };
  }

  get followers(): number {
    return this.#followers.size;
  }

  /** Sends the history's last entry to every connected catalog, unless this fake is silent. */
  sendLastEntry(): void {
    if (this.silent) return;
    const change = this.#history.change(this.#history.last.index);
    for (const connection of this.#followers) {
      connection.send(serviceFrames.change, change);
    }
  }

  async close(): Promise<void> {
    await this.#listener?.close();
    this.#listener = undefined;
  }

  #acceptFollower(connection: Connection): void {
    this.#followers.add(connection);
    if (this.silent) return;
    const notice = { term: term(1), leader: undefined, leading: false };
    connection.send(serviceFrames.leadership, notice);
    connection.send(serviceFrames.reportAwaited, {});
    for (const part of this.#history.parts(this.#history.last.index, itemsPerPart)) {
      connection.send(serviceFrames.feedItems, part);
    }
  }
}
