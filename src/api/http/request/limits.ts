/**
 * All limits of a front-end, and what happens when each is reached. limits.test.ts checks that they are consistent with
 * each other.
 */
import { requestLimits } from "../../../market/values/request-limits.ts";
import { workPerTurn } from "../../../market/values/work.ts";

export const outboxLimits = {
  /** Maximum number of orders in flight. Beyond this, new orders are refused at once with 429. */
  pendingOrders: 100_000,
  /**
   * Maximum encoded size of all orders in flight. Beyond this, new orders are refused with 429. One request may exceed
   * the limit, by at most the size of its own body.
   */
  pendingBytes: 32 * 1024 * 1024,
  /** Maximum bytes of commands in one network frame to the leader. Further commands are sent in further frames. */
  frameBytes: 2 * 1024 * 1024,
  /** Delay before resending a submission that a replica refused to append. It is resent earlier if a leader becomes known. */
  retryMs: 20,
  /** Delay before resending a submission that the leader refused for lack of space, which may persist. */
  refusedRetryMs: 200,
} as const;

/** Limits on batches of orders. "Work" is the estimated cost of applying commands (market/values/work.ts). */
export const batchLimits = {
  /**
   * The maximum estimated cost of applying one batch (market/values/work.ts). A larger batch is refused with 413.
   * Without bundles and locations, the largest batch needs about 5 % of this.
   */
  work: 4_500_000,
  /**
   * A batch is sent to the leader in parts, each with this estimated cost to apply. Parts are half as large while
   * batches are throttled in favour of individual writes (lib/pacing.ts).
   */
  partWork: workPerTurn / 2,
  /**
   * Batches are sent to the leader in parts. This limits the total estimated cost of applying the parts that are not
   * answered yet. A higher limit would not make batches faster, and individual orders would wait behind them.
   */
  windowWork: workPerTurn,
  /**
   * Large request bodies are handled one at a time. A batch's deadline is extended by the time that it waited for its
   * turn, up to this limit. Otherwise several large batches would all have to finish by the same deadline, and could
   * not pause for other writes. With a higher limit, the last reply would come after the client library's timeout of 30
   * seconds.
   */
  queuedMsMax: 17_000,
  /**
   * A batch's deadline is normally extended by the time that it was queued (`queuedMsMax`). After a client has given up
   * on a batch, throttled batches ignore that extension for this long, so that they finish sooner.
   */
  hurryMs: 60_000,
  /**
   * The maximum total estimated cost of applying all unanswered batches. Beyond this, new batches are refused with 429.
   * The last accepted batch may exceed the limit.
   */
  admittedWork: 1_000_000,
  /** A long reply to a batch is written in parts of this many characters. */
  replyPartCharacters: 64 * 1024,
} as const;

export const queryLimits = {
  /** Maximum number of reads in flight. Beyond this, new reads are refused at once with 503. */
  pending: 50_000,
  /** Delay before resending a read that a replica could not answer. */
  retryMs: 20,
  /**
   * If a process has not answered a read within this time, and others could answer it, the read is redirected:
   * - A read that waits for a log position goes to the leader, once.
   * - A stale read of one item or order goes to other replicas.
   * - A list request goes elsewhere only if the process also fails to answer a small test read within this time.
   */
  slowAfterMs: 200,
  /**
   * How many times a catalog read may be redirected to another process, after the current one failed or did not answer
   * within `slowAfterMs`. After that, the read keeps waiting for the current process.
   */
  catalogSwitches: 2,
  /**
   * How many times a stale read may be redirected to another replica. Stale reads are for outages, when several
   * replicas may be down.
   */
  staleSwitches: 3,
  /** A replica that could not answer is avoided for this long. It gets reads only if there is no other. */
  avoidMs: 500,
  /**
   * How long a front-end with a cache lease waits for any replica to answer an order look-up. After that, it gets the
   * current read position from the leader, and asks again.
   */
  leasedOrderMs: 500,
  /** Maximum number of read requests in one network frame. Further requests are sent in further frames. */
  requestsPerFrame: 500,
} as const;

/** Limits on lists of items and orders. */
export const listLimits = {
  /**
   * How many list requests of each kind (items, orders) this front-end serves at once. Up to `waiting` more are queued,
   * and any further ones are refused with 503.
   */
  concurrent: 4,
  waiting: 500,
  /** Maximum number of sales reports at once. Further ones get a 503. */
  reports: 16,
  /** After this time, a page ends with the rows found so far. Without a row, only a search that scans ends. */
  continueMs: 1_000,
} as const;

/** Limits on requests for the change feed. */
export const changeFeedLimits = {
  /** Maximum number of concurrent change feed requests, most of which are long polls. Further ones get a 503. */
  concurrent: 200,
  /**
   * How many of them ask a replica for a page at once. Every new position wakes all long polls, and they would fill the
   * replica's queue of lists.
   */
  pagesAtOnce: 4,
  /**
   * A request that has waited this long for its turn gets 503, because the page would come too late. A long poll queues
   * again instead, until its time is over.
   */
  turnWaitMs: 2_000,
  /** The longest time that a reader may wait for changes. */
  waitSeconds: 30,
  /**
   * The longest time that a long poll of the change feed may wait while the host is draining. It is not 0, because
   * readers would then poll in a tight loop.
   */
  drainingWaitMs: 1_000,
  /**
   * A change that contains customer data may be sent to a client only within this time after it was read from a
   * replica. The reply to an erasure is delayed by the same time, so that no erased data is sent after that reply.
   */
  freshMs: 250,
} as const;

/** Limits on exports of whole tables. */
export const exportLimits = {
  /** A new export gets 503 while this many are being produced. One that waits for its client does not count. */
  producing: 2,
  /** A new export gets 503 while this many are unfinished. Each holds one page in memory. */
  open: 8,
  /** A new export over HTTP/1.0 gets 503 while this many such exports are unfinished. Each holds a temporary file. */
  spooled: 2,
  rowsPerPage: 1_000,
  /** The number of items that always fits into one answer from a catalog, however long their text fields are. */
  itemsPerPage: 400,
} as const;

export const cacheLimits = {
  /** The memory limit for cached replies, unless `--cache` sets a maximum number of replies instead. */
  defaultBytes: 64 * 1024 * 1024,
  /** After this long without a read, the lease is released and the cache emptied. */
  unusedMs: 30_000,
  /**
   * The front-end remembers this many of its latest requests for a cache lease. It ignores a grant for an older
   * request, because that lease would already have expired.
   */
  requestsRemembered: 8,
  /**
   * Delay before a front-end repeats an unanswered request for a new cache lease. With a shorter delay, both requests
   * might be granted, and the second grant would end the first lease.
   */
  newSessionEveryMs: 100,
  /** Maximum number of reads that wait for a value to be loaded into the cache. Further ones are refused with 503. */
  waitingReads: 50_000,
  /** If the leader does not push an invalidated item's new value within this time, the front-end requests the value. */
  pushTimeoutMs: 50,
  /** Maximum number of reads that wait for a read barrier from the leader. Further ones are refused with 503. */
  barrierReaders: 50_000,
} as const;

export const sessionLimits = {
  /**
   * The maximum number of replies that one front-end session asks the market to keep for possible retries. A reply is
   * kept if its client was told "outcome unknown", or has retried with the idempotency key.
   *
   * Every acknowledgement lists these requests, and so grows with them. At this limit, the front-end therefore opens a
   * new session, and sends no more acknowledgements for the old one. The market keeps the old session's replies until
   * it expires.
   */
  open: 1_000,
  /**
   * A front-end acknowledges the market's replies once it has received this many, and at the latest after
   * `acknowledgeMs`. This saves disk writes: replicas store a reply on disk only if it is not acknowledged soon.
   */
  acknowledgeEvery: 250,
  acknowledgeMs: 1_000,
  /** An idle front-end sends an acknowledgement this often, so that the market does not let its session expire. */
  refreshMs: 24 * 60 * 60 * 1_000,
} as const;

export const httpLimits = {
  /** Maximum total size of a request's headers. A request with more gets a 431. */
  headerBytes: 16 * 1024,
  /** Time limits for receiving a request's headers, and for receiving the whole request. */
  headersTimeoutMs: 10_000,
  requestTimeoutMs: 30_000,
  /**
   * Time limit for a whole TLS handshake. The time limit for the first request's headers starts after the handshake.
   */
  handshakeTimeoutMs: 10_000,
  /** An idle connection is closed after this, unless `--keep-alive` says otherwise. */
  keepAliveMs: 65_000,
  /** A socket without traffic for this long is closed, even if a reply is outstanding. */
  connectionTimeoutMs: 60_000,
  /**
   * Maximum number of open client connections. It is reduced if the limit on open files is lower
   * (client-connections.ts).
   */
  connections: 20_000,
  /**
   * If more than this fraction of the maximum `connections` is open, the front-end closes a queued buyer's connection
   * after telling them to wait a long time before the next poll.
   */
  crowdedShare: 1 / 2,
  /** At the connection limit, a connection that has been idle for this long may be closed to admit a new one. */
  evictableAfterMs: 1_000,
  /**
   * An idle connection can normally be evicted only after `evictableAfterMs`. If idle connections without protection
   * from eviction exceed this fraction of the maximum `connections`, the oldest may be evicted sooner.
   */
  newcomersShare: 1 / 8,
  /**
   * If more than this fraction of the maximum `connections` is busy, the queues of waiting-room polls and TLS
   * handshakes stop growing: each new entry makes the front-end handle the oldest at once. The value is above the
   * fraction that live stock streams may use, and leaves more than `newcomersShare` of the connections free.
   */
  busyShare: 13 / 16,
  /**
   * The maximum length of the kernel's accept queue. A client that finds this queue full waits a second before it
   * retries.
   */
  backlog: 4_096,
  /** File descriptors reserved for everything except client connections. */
  reservedFiles: 64,
  /**
   * How many connections beyond the connection limit are kept open so that their first request gets a 503. Any further
   * ones are closed at once.
   */
  connectionsRefusedAtOnce: 64,
  /** A connection beyond the limit is closed after this time, even if it has sent no request. */
  refusedConnectionMs: 1_000,
  /** Minimum time between two warnings about refused connections. */
  refusalWarningEveryMs: 60_000,
  /** A body that is too large is read to its end up to this size, so that the client receives the refusal. */
  drainBytes: requestLimits.bodyBytes * 4,
  /**
   * Maximum total size of all request bodies that have arrived only in part. Beyond this, such requests get a 429.
   * Short bodies arrive in one chunk and do not count.
   */
  partialBodyBytes: 64 * 1024 * 1024,
  /** Replies of at least this size count towards `unreadReplyBytes` until their clients have received them. */
  largeReplyBytes: 64 * 1024,
  /**
   * With HTTP pipelining, a reply may wait behind an earlier one. If it has at least this size, it counts towards the
   * memory limit `unreadReplyBytes`.
   */
  waitingReplyBytes: 4 * 1024,
  /**
   * Maximum total size of the replies that clients have not read yet. Beyond this, reads with large replies are refused
   * with 503.
   */
  unreadReplyBytes: 128 * 1024 * 1024,
  /** Maximum total size of the unread replies on one connection. The first reply may be larger. */
  unreadConnectionBytes: 16 * 1024 * 1024,
  /** A connection is closed if its client reads nothing of a large reply for this long. */
  unreadReplyMs: 10_000,
  /**
   * After a closing reply of Node's server, the front-end lets the client go on sending for this long, so that the
   * client gets to read that reply.
   */
  lingerMs: 2_000,
  /** Maximum body size for buyers, who are untrusted. It is enough for a hold of a hundred lines. */
  buyerBodyBytes: 64 * 1024,
  /** Request bodies above this size are handled one at a time (large-body-queue.ts). */
  largeBodyBytes: 256 * 1024,
  /**
   * Bodies above this size are scanned before they are parsed, and refused if they nest deeper than `nesting`. No valid
   * request comes near that depth.
   */
  nestingUncheckedBytes: 64 * 1024,
  nesting: 32,
} as const;

export const frontendTimes = {
  /** The interval of the front-end's only timer, which checks all deadlines. */
  tickMs: 10,
  /** The interval of the front-end's timer while no request is in progress. */
  restMs: 50,
  /**
   * The interval of the front-end's timer while the front-end is idle, which means that it has sent nothing to a
   * replica for 2 × `idleMs`.
   */
  idleMs: 1_000,
  /**
   * Idle replicas suspend their heartbeats and election timeouts. While requests are waiting for a silent leader, the
   * front-end sends the replicas a wake-up message at this interval.
   */
  wakeMs: 50,
  /**
   * How long a restarted front-end leaves connections waiting on the port that the supervisor has kept open, while it
   * has no session. That is enough for an election. Afterwards it serves what needs no session.
   */
  sessionWaitMs: 2_000,
  /**
   * The part of `stopMs` for which a market's only front-end waits for requests on connections that it has accepted
   * already. The next run cannot take these over. New connections wait meanwhile, so this time is short.
   */
  lastRequestsMs: 500,
  /** How long a stopping process waits for orders in flight. */
  stopMs: 3_000,
  /** After `stopMs`, how long a stopping front-end waits for its session's last acknowledgement to be processed. */
  finalAcknowledgementMs: 500,
} as const;
