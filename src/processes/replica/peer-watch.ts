/**
 * Keeps an idle connection to each other replica, only to notice when it closes. Replicas whose log is in etcd or
 * PostgreSQL have no other lasting connections to each other.
 *
 * The connection is a copier's, and asks for the peer's version of the rules. It counts as established once the peer
 * has answered, because a peer may accept a connection and then refuse its hello.
 */
import type { ServiceAddress } from "../../lib/net/address.ts";
import { type ReplicaId, replicaId } from "../../lib/units.ts";
import { copyRequests } from "../../protocol/copy.ts";
import type { Hello } from "../../protocol/hello.ts";
import { Links, type Peer } from "../../protocol/links.ts";
import { copySourceLimits } from "../../storage/state-copy/copy-source.ts";

interface WatchedPeer extends Peer {
  link: number;
  /** A peer closes the connection if it gets a second request before it has answered the first. */
  isAsked: boolean;
}

export interface PeerWatchEvents {
  peerConnected(peer: ReplicaId): void;
  peerLost(peer: ReplicaId): void;
}

export class PeerWatch {
  readonly #self: number;
  readonly #links: Links<WatchedPeer>;
  readonly #keepAliveTimer: NodeJS.Timeout;

  constructor(hello: Hello, replicas: readonly ServiceAddress[], events: PeerWatchEvents) {
    let lastLink = 0;
    this.#self = hello.id;
    this.#links = new Links<WatchedPeer>([], hello, {
      nextLink: () => ++lastLink,
      opened: (peer) => this.#ask(peer),
      frame: (peer) => {
        peer.isAsked = false;
        events.peerConnected(replicaId(peer.address.id));
      },
      closed: ({ address }) => events.peerLost(replicaId(address.id)),
    });
    this.setReplicas(replicas);
    this.#keepAliveTimer = setInterval(() => {
      for (const peer of this.#links.peers) if (!peer.isAsked) this.#ask(peer);
    }, copySourceLimits.idleMs / 3);
  }

  setReplicas(replicas: readonly ServiceAddress[]): void {
    const peers = replicas.filter(({ id }) => id !== this.#self);
    this.#links.update(peers, (address) => ({ address, link: 0, isAsked: false }));
  }

  close(): void {
    clearInterval(this.#keepAliveTimer);
    this.#links.close();
  }

  #ask(peer: WatchedPeer): void {
    peer.isAsked = this.#links.send(peer.link, copyRequests.rules, {});
  }
}
