/**
 * Keeps one connection to each of a set of services. Each established connection is called a *link*, and has a number
 * that this process never reuses. So an answer from a closed connection is never mistaken for an answer from the
 * connection that replaced it.
 */
import type { ByteReader } from "../lib/bytes.ts";
import { isSameService, type ServiceAddress } from "../lib/net/address.ts";
import { Dialer } from "../lib/net/dialer.ts";
import type { OutgoingFrame } from "../lib/net/frame.ts";
import { type Hello, helloFrame } from "./hello.ts";

/** A service and its current connection. `link` is the connection's number, or 0 while the service is disconnected. */
export interface Peer {
  readonly address: ServiceAddress;
  readonly link: number;
}

export interface LinksOwner<P extends Peer> {
  /** Returns a number to identify a new connection (a link). No number is returned twice. */
  nextLink(): number;
  /** Called when a link is established and the hello message has been sent. */
  opened(peer: P): void;
  frame(peer: P, kind: number, body: ByteReader): void;
  /** Called when the connection to `peer` has closed. `link` is the number that identified this connection. */
  closed(peer: P, link: number): void;
}

export class Links<P extends Peer> {
  readonly #hello: Hello;
  readonly #owner: LinksOwner<P>;
  #peers: readonly P[] = [];
  readonly #dialers = new Map<P, Dialer>();
  readonly #byLink = new Map<number, { readonly peer: P; readonly dialer: Dialer }>();

  constructor(peers: readonly (P & { link: number })[], hello: Hello, host: LinksOwner<P>) {
    this.#hello = hello;
    this.#owner = host;
    for (const peer of peers) this.#dial(peer);
  }

  get peers(): readonly P[] {
    return this.#peers;
  }

  /**
   * Makes `addresses` the set of connected services: connects to new ones, and disconnects from those no longer listed.
   * The other connections stay open.
   */
  update(
    addresses: readonly ServiceAddress[],
    peerAt: (address: ServiceAddress) => P & { link: number },
  ): void {
    for (const peer of this.#peers)
      if (!addresses.some((address) => isSameService(peer.address, address))) this.#removePeer(peer);
    for (const address of addresses)
      if (!this.#peers.some((peer) => isSameService(peer.address, address))) this.#dial(peerAt(address));
  }

  #dial(peer: P & { link: number }): void {
    const host = this.#owner;
    const dialer: Dialer = new Dialer(peer.address, {
      connected: (connection) => {
        connection.send(helloFrame, this.#hello);
        peer.link = host.nextLink();
        this.#byLink.set(peer.link, { peer, dialer });
        host.opened(peer);
      },
      frame: (kind, body) => host.frame(peer, kind, body),
      lost: () => this.#handleLinkClosed(peer),
      refused: () => {},
    });
    this.#peers = [...this.#peers, peer];
    this.#dialers.set(peer, dialer);
  }

  #removePeer(peer: P & { link: number }): void {
    this.#dialers.get(peer)?.close();
    this.#dialers.delete(peer);
    this.#peers = this.#peers.filter((each) => each !== peer);
    if (peer.link !== 0) this.#handleLinkClosed(peer);
  }

  #handleLinkClosed(peer: P & { link: number }): void {
    const { link } = peer;
    this.#byLink.delete(link);
    peer.link = 0;
    this.#owner.closed(peer, link);
  }

  /** The number of established connections to services. */
  get size(): number {
    return this.#byLink.size;
  }

  peer(link: number): P | undefined {
    return this.#byLink.get(link)?.peer;
  }

  /** Sends a frame on the link. Returns false, and sends nothing, if the link is closed or its send buffer is full. */
  send<T>(link: number, frame: OutgoingFrame<T>, value: T): boolean {
    return this.#byLink.get(link)?.dialer.send(frame, value) ?? false;
  }

  /** Closes the link and reconnects to the same service. */
  reset(link: number): void {
    this.#byLink.get(link)?.dialer.reset();
  }

  close(): void {
    for (const dialer of this.#dialers.values()) dialer.close();
  }
}
