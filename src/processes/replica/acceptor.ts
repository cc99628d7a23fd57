/**
 * Accepts connections to an order replica. The first frame, the hello, says whether the other side is a replica, a
 * front-end, a catalog, or a process that copies this replica's state.
 *
 * A front-end or catalog that does not know `oldestServedRules` is refused: it gets no answer to anything. Its
 * connection stays open, because it would reconnect at once.
 */

import { unreachable } from "../../lib/assert.ts";
import { type ByteReader, DecodeError } from "../../lib/bytes.ts";
import type { Connection } from "../../lib/net/connection.ts";
import type { ConnectionHandler } from "../../lib/net/listener.ts";
import { frontendId } from "../../lib/units.ts";
import { oldestServedRules } from "../../market/versions.ts";
import type { Hello } from "../../protocol/hello.ts";
import { acceptAfterHello } from "../../protocol/reads/handshake.ts";
import { readRequests } from "../../protocol/reads/read-request.ts";
import { serviceFrames } from "../../protocol/service.ts";
import { CatalogLink } from "./catalog-link.ts";
import { FrontendLink } from "./frontend-link.ts";
import type { Replica } from "./replica.ts";

/**
 * Takes over a connection after the peer has identified itself in its first frame (`hello`). Returns the handler for
 * the connection's further frames.
 */
export type AcceptConnection = (hello: Hello, connection: Connection) => ConnectionHandler;

export interface AcceptorOptions {
  readonly cluster: string;
  readonly replica: Replica;
  /** Accepts a connection from another member of the replica's Raft group. */
  readonly acceptPeer: AcceptConnection;
  /** Accepts a connection from a process that copies this replica's state. */
  readonly acceptCopier: AcceptConnection;
}

export function createAcceptor(connection: Connection, options: AcceptorOptions): ConnectionHandler {
  const { cluster, replica, acceptPeer, acceptCopier } = options;
  return acceptAfterHello(connection, cluster, (hello) => {
    switch (hello.role) {
      case "order":
        return acceptPeer(hello, connection);
      case "copier":
        return acceptCopier(hello, connection);
      case "frontend":
        return acceptFrontend(hello, connection, replica);
      case "catalog":
        return acceptCatalog(hello, connection, replica);
      default:
        return unreachable(hello.role);
    }
  });
}

function acceptFrontend(hello: Hello, connection: Connection, replica: Replica): ConnectionHandler {
  if (hello.id < oldestServedRules) {
    replica.reportOutdated(hello.name);
    return { frame: () => {}, closed: () => {} };
  }
  const link = new FrontendLink(hello.name, frontendId(hello.incarnation), connection);
  link.knownRules = hello.id;
  replica.join(link);
  return {
    frame: (kind, body) => handleFrontendFrame(replica, link, kind, body),
    closed: () => replica.leave(link),
  };
}

function handleFrontendFrame(replica: Replica, link: FrontendLink, kind: number, body: ByteReader): void {
  switch (kind) {
    case serviceFrames.submissions.kind:
      return replica.submit(link, serviceFrames.submissions.read(body));
    case readRequests.kind:
      return replica.read(link, readRequests.read(body));
    case serviceFrames.leaseRequest.kind:
      return replica.serves(link)
        ? replica.leases.request(link, serviceFrames.leaseRequest.read(body))
        : undefined;
    case serviceFrames.acknowledgement.kind:
      return replica.leases.acknowledge(link, serviceFrames.acknowledgement.read(body));
    case serviceFrames.announcement.kind:
      return replica.leases.addAnnouncement(link, serviceFrames.announcement.read(body));
    case serviceFrames.leaseEnd.kind:
      return replica.leases.end(link, serviceFrames.leaseEnd.read(body));
    case serviceFrames.surrender.kind:
      return replica.leases.surrendered(link, serviceFrames.surrender.read(body).term);
    case serviceFrames.traced.kind:
      link.traced.push(serviceFrames.traced.read(body));
      return;
    case serviceFrames.wake.kind:
      return replica.wake();
    case serviceFrames.awaited.kind:
      return replica.announceCommitOf(serviceFrames.awaited.read(body).position);
    default:
      throw new DecodeError(`a front-end sent an unexpected frame of kind ${kind}`);
  }
}

function acceptCatalog(hello: Hello, connection: Connection, replica: Replica): ConnectionHandler {
  const link = new CatalogLink(connection);
  let follows = false;
  return {
    frame: (kind, body) => {
      if (kind === serviceFrames.awaited.kind && follows) {
        link.waitFor(serviceFrames.awaited.read(body).position);
        if (replica.feed.isAwaited) replica.pace.endPause();
        return;
      }
      if (kind !== serviceFrames.follow.kind)
        throw new DecodeError(`a catalog sent an unexpected frame of kind ${kind}`);
      if (follows) throw new DecodeError("a catalog subscribed to item updates twice on the same connection");
      follows = true;
      const { knownRules = 1 } = serviceFrames.follow.read(body);
      if (knownRules < oldestServedRules) return replica.reportOutdated(hello.name);
      link.knownRules = knownRules;
      link.requestAwaitedPositions();
      replica.feed.follow(link);
    },
    closed: () => {
      link.closed();
      replica.feed.leave(link);
    },
  };
}
