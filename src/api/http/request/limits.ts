/**
 * All limits of a front-end, each with what happens when it is reached. limits.test.ts checks that they fit
 * together.
 */
import { requestLimits } from "../../../market/values/request-limits.ts";
import { workPerTurn } from "../../../market/values/work.ts";

export const outboxLimits = {
  /** Orders in flight. Beyond this, new orders are refused at once with 429. */
  pendingOrders: 100_000,
  /**
   * Encoded bytes of the orders in flight. Beyond this, new orders are refused with 429. One request may exceed the
   * limit, by at most the size of its own body.
   */
  pendingBytes: 32 * 1024 * 1024,
  /** Bytes of submissions in one frame. More are sent in further frames. */
  frameBytes: 2 * 1024 * 1024,
  /** Delay before resending a submission that a replica refused to append. It is resent earlier if a leader becomes known. */
  retryMs: 20,
  /** Delay before resending a submission that the leader refused for lack of space, which may persist. */
  refusedRetryMs: 200,
} as const;

/** Limits on batches of orders. Work is measured as in market/values/work.ts. */
export const batchLimits = {
  /**
   * Maximum work of one batch; more is refused with 413. Without bundles and locations, the largest batch needs about 5
   * % of this.
   */
  work: 4_500_000,
  /** Work of one batch that is submitted at once. Half as much while single changes are contended (lib/pacing.ts). */
  partWork: workPerTurn / 2,
  /**
   * Work of all batches that is submitted and not yet answered. More would not make batches faster, and
   * single orders would wait behind them.
   */
  windowWork: workPerTurn,
  /**
   * Up to this much waiting behind other large bodies does not count towards a batch's deadline. If several of the
   * largest batches had to share one deadline, they could not pause. With more, the last reply would come after the
   * 30 seconds for which the client library waits.
   */
  queuedMsMax: 17_000,
  /** For this long after a client has abandoned a batch, pauses are planned without the extra time of `queuedMsMax`. */
  hurryMs: 60_000,
  /**
   * Work of all unanswered batches. Beyond this, new batches are refused with 429. The last accepted batch
   * may exceed it.
   */
  admittedWork: 1_000_000,
  /** Characters in one part of a reply. */
  replyPartCharacters: 64 * 1024,
} as const;

export const queryLimits = {
  /** Reads in flight. Beyond this, new reads are refused at once with 503. */
  pending: 50_000,
  /** Delay before resending a read that a replica could not answer. */
  retryMs: 20,
  /**
   * A process that has not answered after this is treated as slow, if other processes may answer too. A read
   * that waits for a position is then sent to the leader, once. A stale read of one item or order is sent to
   * other replicas. A list moves on only if a probe is not answered within this time either.
   */
  slowAfterMs: 200,
  /**
   * How often a read for a catalog is sent to another process because the first one did not answer within
   * `slowAfterMs`, or could not answer. After that it waits where it is.
   */
  catalogSwitches: 2,
  /**
   * How often a stale read is sent to another replica. Stale reads are for outages, when several replicas may
   * be down.
   */
  staleSwitches: 3,
  /** A replica that could not answer is avoided for this long. It gets reads only if there is no other. */
  avoidMs: 500,
  /**
   * With a lease, any replica may report an order's status within this time. After it, the leader is asked
   * for a barrier.
   */
  leasedOrderMs: 500,
  /**
   * How long after a request's arrival the front-end tries to read an order's current status. It then shows the last
   * known status.
   */
  currentOrderMs: 2_000,
  /** Read requests in one frame. More are sent in further frames. */
  requestsPerFrame: 500,
} as const;

/** Limits on lists of items and orders. */
export const listLimits = {
  /**
   * How many lists of each kind (items, orders) this front-end works on at once. `waiting` more may wait;
   * beyond that, lists are refused with 503.
   */
  concurrent: 4,
  waiting: 500,
  /**
   * A replica may stop searching and return an empty page. The front-end continues the search for this long,
   * since the request came.
   */
  continueMs: 1_000,
} as const;

/** Limits on the feed of changes. */
export const changeLimits = {
  /** Readers that are served at once, most of which wait for something new. Beyond this they get a 503. */
  concurrent: 200,
  /** The longest time that a reader may wait for changes. */
  waitSeconds: 30,
  /** The longest wait for changes while the host is draining. With no wait at all, readers would poll in a tight loop. */
  drainingWaitMs: 1_000,
  /** A replica may stop searching for the changes of an item. The front-end continues for this long. */
  continueMs: 1_000,
  /**
   * A change that names a customer may be sent for only this long after it was read. The reply to an erasure is delayed
   * equally long.
   */
  freshMs: 250,
} as const;

/** Limits on exports of whole tables. */
export const exportLimits = {
  /** Maximum number of exports at once. Further ones are refused with 503. */
  concurrent: 2,
  rowsPerPage: 1_000,
  /** This many items fit into one answer, however long their texts are. */
  itemsPerPage: 400,
  /** How far the clocks of leaders may differ. The search for the movements of a period begins so much earlier. */
  clockDifferenceMs: 60 * 60_000,
} as const;

export const cacheLimits = {
  /** The memory for cached replies, unless `--cache` gives their number. */
  defaultBytes: 64 * 1024 * 1024,
  /** After this long without a read, the lease is released and the cache emptied. */
  unusedMs: 30_000,
  /** The number of recent lease requests whose grants are still accepted. Grants for older requests have expired. */
  requestsRemembered: 8,
  /**
   * Delay before an unanswered request for a new session is repeated. Not shorter: if both requests were
   * answered, the second session would end the first.
   */
  newSessionEveryMs: 100,
  /** Reads that wait for a value. Beyond this, they are refused with 503. */
  waitingReads: 50_000,
  /** If the leader does not push an invalidated item's new value within this, the front-end requests it. */
  pushTimeoutMs: 50,
  /** Reads that wait for a barrier. Beyond this, they are refused with 503. */
  barrierReaders: 50_000,
} as const;

export const sessionLimits = {
  /**
   * Sequences whose answers must be kept, because the client was told "outcome unknown" or came back with the
   * key. At this limit the front-end opens a new session. The old one sends no more acknowledgements, which
   * would be long; the market keeps its answers until it forgets the session.
   */
  open: 1_000,
  /**
   * An acknowledgement is due after this many answers, or after `acknowledgeMs` if there was at least one. The
   * replicas' stores write only answers that are not acknowledged soon.
   */
  acknowledgeEvery: 250,
  acknowledgeMs: 1_000,
  /** An idle session sends an acknowledgement this often, long before the market would forget it. */
  refreshMs: 24 * 60 * 60 * 1_000,
} as const;

export const httpLimits = {
  /** All header fields of a request together. Beyond this: 431. */
  headerBytes: 16 * 1024,
  /** Time limits for receiving a request's head, and the whole request. */
  headersTimeoutMs: 10_000,
  requestTimeoutMs: 30_000,
  /** Time limit for a whole TLS handshake. The limit for the first head begins after it. */
  handshakeTimeoutMs: 10_000,
  /** An idle connection is closed after this, unless `--keep-alive` says otherwise. */
  keepAliveMs: 65_000,
  /** A socket without traffic for this long is closed, even if a reply is outstanding. */
  connectionTimeoutMs: 60_000,
  /** Open connections. Fewer if the limit on open files is lower (client-connections.ts). */
  connections: 20_000,
  /** With more than this share of `connections` open, a reply that tells a buyer to wait long ends its connection. */
  crowdedShare: 1 / 2,
  /** At the limit, a connection that has been idle for this long can be closed for a new one. */
  evictableAfterMs: 1_000,
  /** If idle connections that are not protected from eviction exceed this share of `connections`, the oldest can be closed sooner. */
  newcomersShare: 1 / 8,
  /**
   * With more than this share of `connections` busy, the number of waiting polls and handshakes stops growing. It
   * exceeds the share of live streams, and leaves more than `newcomersShare`.
   */
  busyShare: 13 / 16,
  /** Connections that wait in the kernel to be accepted. A client that finds this queue full retries only after a second. */
  backlog: 4_096,
  /** File descriptors reserved for everything except client connections. */
  reservedFiles: 64,
  /**
   * Connections beyond the limit that stay open for a 503 to their first request. Any more are closed at
   * once.
   */
  connectionsRefusedAtOnce: 64,
  /** A connection beyond the limit is closed after this time, even if it has sent no request. */
  refusedConnectionMs: 1_000,
  /** Minimum time between two warnings about refused connections. */
  refusalWarningEveryMs: 60_000,
  /** A body that is too large is read to its end up to this size, so that the client receives the refusal. */
  drainBytes: requestLimits.bodyBytes * 4,
  /**
   * Received parts of incomplete bodies, of all requests together. Beyond this: 429. Short bodies arrive
   * whole and do not count.
   */
  partialBodyBytes: 64 * 1024 * 1024,
  /** Replies of at least this size count as unread until their clients have received them. */
  largeReplyBytes: 64 * 1024,
  /** A reply that is queued behind another on its connection counts as unread from this size on. */
  waitingReplyBytes: 4 * 1024,
  /** All unread replies together. Beyond this, reads with large replies are refused with 503. */
  unreadReplyBytes: 128 * 1024 * 1024,
  /** Unread replies of one connection. The first one may be larger. */
  unreadConnectionBytes: 16 * 1024 * 1024,
  /** A connection is closed if its client reads nothing of a large reply for this long. */
  unreadReplyMs: 10_000,
  /**
   * How long a client may go on writing after its connection was refused, so that it can read the refusal.
   */
  lingerMs: 2_000,
  /** Maximum body size for buyers, who are untrusted. It is enough for a hold of a hundred lines. */
  buyerBodyBytes: 64 * 1024,
  /** Larger bodies are handled one at a time (large-body-queue.ts). */
  largeBodyBytes: 256 * 1024,
  /**
   * Larger bodies are checked before they are parsed, and refused if they nest deeper than `nesting`. No body
   * of the API comes near that.
   */
  nestingUncheckedBytes: 64 * 1024,
  nesting: 32,
} as const;

export const clockTimes = {
  /** Interval of the one timer, which checks all deadlines. */
  tickMs: 10,
  /** The timer's interval while no request is in progress. */
  restMs: 50,
  /** The timer's interval once nothing has been sent to a replica for twice this time. */
  idleMs: 1_000,
  /** While requests wait and the leader is silent, the replicas are woken at this interval. */
  wakeMs: 50,
  /** How long a stopping process waits for orders in flight. */
  stopMs: 3_000,
  /** How long a stopping process then waits for its last acknowledgement. */
  finalAcknowledgementMs: 500,
} as const;
