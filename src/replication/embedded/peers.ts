/**
 * Connections between replicas. Each replica connects to every other one, and sends only on the connections that it
 * opened. It receives on accepted connections, whose first frame (the hello) names the sender. Messages may be lost;
 * Raft resends them.
 */

import type { Connection } from "../../lib/net/connection.ts";
import { Dialer } from "../../lib/net/dialer.ts";
import type { ConnectionHandler } from "../../lib/net/listener.ts";
import { type ReplicaId, replicaId } from "../../lib/units.ts";
import { type Hello, helloFrame } from "../../protocol/hello.ts";
import type { Membership } from "../raft/membership.ts";
import type { Message } from "../raft/message.ts";
import { frameForMessage, readMessage } from "./message-codec.ts";

export interface ReplicaAddress {
  readonly id: ReplicaId;
  readonly host: string;
  readonly port: number;
}

/** Formats an address as `host:port`, the form stored in membership entries. */
export function formatAddress({ host, port }: Pick<ReplicaAddress, "host" | "port">): string {
  return `${host}:${port}`;
}

function parseAddress(text: string): Pick<ReplicaAddress, "host" | "port"> | undefined {
  const [, host, port] = /^(.+):(\d{1,5})$/.exec(text) ?? [];
  return host === undefined || port === undefined ? undefined : { host, port: Number(port) };
}

/**
 * Returns the replicas to connect to: those in `known`, plus any other member whose address is recorded in the log's
 * latest membership entry.
 */
export function peersToDial(
  known: readonly ReplicaAddress[],
  members: Membership,
): readonly ReplicaAddress[] {
  const others = members.flatMap(({ id, address }) => {
    const at = known.some((each) => each.id === id) ? undefined : parseAddress(address);
    return at === undefined ? [] : [{ id, ...at }];
  });
  return [...known, ...others];
}

export interface PeerEvents {
  message(message: Message): void;
  connected(peer: ReplicaId): void;
  lost(peer: ReplicaId): void;
  /** A hint that the peer's process has exited: its connection has closed, or a new one was refused. */
  gone(peer: ReplicaId): void;
}

export class Peers {
  readonly #hello: Hello;
  readonly #ownId: ReplicaId;
  readonly #events: PeerEvents;
  readonly #dialers = new Map<ReplicaId, { readonly member: ReplicaAddress; readonly dialer: Dialer }>();
  /**
   * For each peer, its incoming connection and that connection's incarnation number. Only the connection of the newest
   * incarnation is kept open.
   */
  readonly #incomingByPeer = new Map<
    ReplicaId,
    { readonly incarnation: number; readonly connection: Connection }
  >();

  constructor(hello: Hello, members: readonly ReplicaAddress[], events: PeerEvents) {
    this.#hello = hello;
    this.#ownId = replicaId(hello.id);
    this.#events = events;
    this.update(members);
  }

  /** Connect to these replicas, and close the connections to all others. */
  update(members: readonly ReplicaAddress[]): void {
    for (const [id, { member, dialer }] of this.#dialers) {
      const same = members.find((each) => each.id === id);
      if (same?.host === member.host && same.port === member.port) continue;
      dialer.close();
      this.#dialers.delete(id);
    }
    for (const member of members)
      if (member.id !== this.#ownId && !this.#dialers.has(member.id)) this.#dial(member);
  }

  #dial(member: ReplicaAddress): void {
    const events = this.#events;
    const { id } = member;
    const dialer = new Dialer(
      { host: member.host, port: member.port, name: `order-${id}` },
      {
        connected: (connection) => {
          connection.send(helloFrame, this.#hello);
          events.connected(id);
        },
        frame: () => dialer.reset(),
        lost: () => events.lost(id),
        refused: () => events.gone(id),
      },
    );
    this.#dialers.set(id, { member, dialer });
  }

  send(message: Message): void {
    this.#dialers.get(message.to)?.dialer.send(frameForMessage(message), message);
  }

  /**
   * Accepts a connection from a replica of this cluster. `hello` is the handshake frame in which that replica
   * identified itself.
   */
  accept(hello: Hello, connection: Connection): ConnectionHandler {
    const from = { id: replicaId(hello.id), incarnation: hello.incarnation };
    const before = this.#incomingByPeer.get(from.id);
    if (before !== undefined && before.incarnation > from.incarnation) connection.close();
    else {
      this.#incomingByPeer.set(from.id, { incarnation: from.incarnation, connection });
      if (before !== undefined && before.connection !== connection) before.connection.close();
    }
    return {
      frame: (kind, body) => this.#events.message(readMessage(kind, body, from, this.#ownId)),
      closed: () => {
        if (this.#incomingByPeer.get(from.id)?.connection !== connection) return;
        this.#incomingByPeer.delete(from.id);
        this.#events.gone(from.id);
      },
    };
  }

  close(): void {
    for (const { dialer } of this.#dialers.values()) dialer.close();
    for (const { connection } of this.#incomingByPeer.values()) connection.close();
  }
}
