/**
 * Gives each network message between Bazaar's processes a short label for the playground's animation, by decoding it
 * with the production codecs.
 */
import { type Command, schema } from "../../../src/app/schema.ts";
import { unreachable } from "../../../src/lib/assert.ts";
import { ByteReader } from "../../../src/lib/bytes.ts";
import { replicaId } from "../../../src/lib/units.ts";
import { helloFrame } from "../../../src/protocol/hello.ts";
import { readRequests } from "../../../src/protocol/reads/read-request.ts";
import { serviceFrames as frames, type Submission } from "../../../src/protocol/service.ts";
import { readMessage } from "../../../src/replication/embedded/message-codec.ts";
import type { Message } from "../../../src/replication/raft/message.ts";
import { ordersIn, ordersLabel } from "./bazaar-log.ts";
import { type FrameDescription, routineDescription, type SentFrame } from "./traffic.ts";

/** The ranges of frame kinds that src/protocol/hello.ts assigns. */
const isRaftFrameKind = (kind: number): boolean => kind >= 32 && kind < 48;
const isSnapshotFrameKind = (kind: number): boolean => kind >= 48 && kind < 64;

const descriptionByFrameKind = new Map<number, FrameDescription>([
  [helloFrame.kind, routineDescription("hello")],
  [readRequests.kind, { label: "read", topic: "read" }],
  [frames.readReplies.kind, { label: "result", topic: "read" }],
  [frames.leadership.kind, routineDescription("who leads")],
  [frames.leaseRequest.kind, routineDescription("lease?")],
  [frames.leaseGrant.kind, routineDescription("lease")],
  [frames.leaseRecall.kind, { label: "recall lease", topic: "cache" }],
  [frames.leaseEnd.kind, { label: "lease ended", topic: "cache" }],
  [frames.surrenderRequest.kind, { label: "give up lease", topic: "cache" }],
  [frames.surrender.kind, { label: "lease given up", topic: "cache" }],
  [frames.acknowledgement.kind, routineDescription("ok")],
  [frames.feedItems.kind, { label: "all items", topic: "cache" }],
]);

export function createFrameLabeller() {
  /**
   * For each follower, the index of the last unacknowledged log entry sent to it. Only entries that contain an order
   * count.
   */
  const unacknowledgedIndexByFollower = new Map<string, number>();
  /**
   * The correlation ids of the front-end's submissions that were orders, as opposed to commands that maintain its
   * session.
   */
  const orderCorrelationIds = new Set<number>();

  function describeSubmissions(submissions: readonly Submission[]): FrameDescription {
    const orders = [];
    for (const { correlationId, command: bytes } of submissions) {
      const command = schema.command.read(new ByteReader(bytes)) as Command;
      // Forget any earlier order with this correlation id: a restarted front-end reuses ids.
      orderCorrelationIds.delete(correlationId);
      if (command.kind !== "place") continue;
      orderCorrelationIds.add(correlationId);
      orders.push(command);
    }
    return orders.length === 0
      ? routineDescription("session")
      : { label: ordersLabel(orders), topic: "order", role: "order" };
  }

  function describeRaft(message: Message, { from, to }: SentFrame): FrameDescription {
    switch (message.kind) {
      case "append": {
        const last = message.entries.findLast((entry) => ordersIn(entry).length > 0);
        if (last === undefined)
          return routineDescription(message.entries.length === 0 ? "heartbeat" : "tick");
        unacknowledgedIndexByFollower.set(to, last.index);
        return { label: `copy entry ${last.index}`, topic: "replication" };
      }
      case "accepted": {
        const index = unacknowledgedIndexByFollower.get(from);
        if (index === undefined || message.match < index) return routineDescription("ok");
        unacknowledgedIndexByFollower.delete(from);
        return { label: `have entry ${index}`, topic: "replication" };
      }
      case "rejected":
        return { label: "rejected", topic: "replication" };
      case "vote-request":
        return { label: message.pre ? "could I lead?" : "vote for me", topic: "election" };
      case "vote-reply":
        return { label: message.ballot === "granted" ? "yes" : "no", topic: "election" };
      case "timeout-now":
        return { label: "take over", topic: "election" };
      case "recover-request":
      case "recover-grant":
      case "stale-incarnation":
        return { label: "recovery", topic: "replication" };
      case "received":
      case "quiesce":
      case "wake":
        return routineDescription(message.kind);
      default:
        return unreachable(message);
    }
  }

  return {
    describe(frame: SentFrame): FrameDescription {
      const { kind, body } = frame;
      if (isSnapshotFrameKind(kind)) return { label: "snapshot", topic: "replication" };
      if (kind === frames.submissions.kind) return describeSubmissions(frames.submissions.read(body));
      if (kind === frames.outcomes.kind) {
        const ofOrders = frames.outcomes
          .read(body)
          .filter(({ correlationId }) => orderCorrelationIds.has(correlationId));
        if (ofOrders.length === 0) return routineDescription("ok");
        // A leader that steps down fails its pending orders, although a successor may still commit them.
        return ofOrders.some((outcome) => outcome.kind === "reply")
          ? { label: "reply", topic: "order", role: "reply" }
          : { label: "cannot confirm", topic: "order" };
      }
      // `readMessage` needs the sender's and receiver's ids, which the frame lacks. No label uses them, so any id will
      // do.
      const id = replicaId(1);
      if (isRaftFrameKind(kind))
        return describeRaft(readMessage(kind, body, { id, incarnation: 0 }, id), frame);
      if (kind === frames.invalidation.kind || kind === frames.coveredInvalidation.kind) {
        const { scope } = frames.invalidation.read(body);
        const isEmpty = scope.kind === "items" && scope.items.length === 0;
        return isEmpty
          ? routineDescription("tick")
          : { label: "invalidate", topic: "cache", role: "invalidation" };
      }
      if (kind !== frames.change.kind)
        return descriptionByFrameKind.get(kind) ?? routineDescription("status");
      const [rowCount] = frames.change.read(body).rows;
      return rowCount === 0 ? routineDescription("tick") : { label: "new stock", topic: "cache" };
    },
  };
}
