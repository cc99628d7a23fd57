/**
 * What a leader knows about one follower, and how fast it may send to it.
 *
 * - `probe`: the last common entry is unknown. The leader sends one append at a time to find it.
 * - `pipeline`: the leader sends without waiting for replies, within a limit of bytes and messages.
 * - `fetch`: the next entry is no longer in memory and is being read from disk.
 * - `snapshot`: the next entry was compacted. The leader only sends heartbeats until the follower has a snapshot.
 */

import { type LogIndex, logIndex } from "../../lib/units.ts";
import { logLimits } from "./log-limits.ts";
import type { DiskSpace, Readiness } from "./message.ts";
import { raftTimes } from "./raft-times.ts";

interface InFlightAppend {
  readonly last: LogIndex;
  readonly bytes: number;
}

/**
 * A pending request from a follower that lost its log. The follower asks how far it must catch up before it may vote
 * again (recovery.ts). The leader answers once all other voters have confirmed the heartbeat round `round`. `index` is
 * the leader's last index at the start of that round.
 */
export interface RecoveryBarrierRequest {
  readonly incarnation: number;
  readonly round: number;
  readonly index: LogIndex;
}

export interface Progress {
  /** False for a learner, which receives the same entries but does not count towards a majority. */
  voter: boolean;
  mode: "probe" | "pipeline" | "fetch" | "snapshot";
  /**
   * The highest index up to which the follower holds all entries durably. It can decrease only when the follower
   * restarts.
   */
  match: LogIndex;
  /** The index of the next entry to send to this follower. */
  next: LogIndex;
  /** In `probe` mode: whether a probe is outstanding. It is cleared by the reply, or by the next heartbeat round. */
  probeSent: boolean;
  /** In `fetch` mode: the start index of the latest disk read for this follower. Results of older reads are ignored. */
  fetchFrom: LogIndex;
  inFlight: InFlightAppend[];
  inFlightBytes: number;
  /** The number of the newest heartbeat round that the follower has answered. */
  round: number;
  /**
   * The heartbeat round that is being used to measure the follower's response time, and when it was sent. A reply to
   * this or a later round ends the measurement.
   */
  timedRound: { readonly round: number; readonly sentAt: number } | undefined;
  /**
   * A moving average of how long the follower takes to answer a heartbeat, excluding disk writes. It is infinite until
   * first measured, and keeps its value while the follower is silent.
   */
  answerMs: number;
  /** Whether the follower is ready to become leader, not ready, or recovering, according to its last reply. */
  readiness: Readiness;
  /**
   * Whether the follower's log says who the group's members are, as reported by the follower since its latest start.
   */
  knowsMembers: boolean;
  /**
   * The follower's disk space, as it last reported it. The leader sends no entries to a follower whose disk is full.
   */
  diskSpace: DiskSpace;
  /**
   * Set while a follower that lost its log is waiting to learn how far it must catch up before it may vote again
   * (recovery.ts).
   */
  barrier: RecoveryBarrierRequest | undefined;
  /**
   * `lastContactAt` is when the follower last answered. The follower has been continuously caught up and able to lead
   * since `caughtUpSince`.
   */
  lastContactAt: number;
  caughtUpSince: number | undefined;
  /**
   * The leader's last log index at the time when it first heard from the follower after the follower's latest start.
   * Once `match` reaches this index, the follower again holds every entry that it may have acknowledged before that
   * start.
   */
  catchUpIndex: LogIndex;
}

export function newProgress(last: LogIndex, now: number, voter: boolean): Progress {
  return {
    voter,
    mode: "probe",
    match: logIndex(0),
    next: logIndex(last + 1),
    probeSent: false,
    fetchFrom: logIndex(0),
    inFlight: [],
    inFlightBytes: 0,
    round: 0,
    timedRound: undefined,
    answerMs: Number.POSITIVE_INFINITY,
    readiness: "ready",
    knowsMembers: false,
    diskSpace: "available",
    barrier: undefined,
    lastContactAt: now,
    caughtUpSince: undefined,
    catchUpIndex: last,
  };
}

/** Whether the follower's replies are counted towards a majority. */
export function countsTowardMajority({ voter, readiness, knowsMembers }: Progress): boolean {
  return voter && knowsMembers && readiness !== "recovering";
}

/** A follower that has been silent for this long is considered disconnected. */
const unresponsiveAfterMs = 4 * raftTimes.heartbeatMs;

export function isResponsive({ lastContactAt }: Progress, now: number): boolean {
  return now - lastContactAt < unresponsiveAfterMs;
}

/**
 * Updates the follower's average response time when it has answered the heartbeat `round`. Call this before
 * `lastContactAt` is updated.
 */
export function recordResponseTime(progress: Progress, round: number, now: number): void {
  const { timedRound, answerMs } = progress;
  if (timedRound === undefined || round < timedRound.round) return;
  progress.timedRound = undefined;
  // Take no sample from the first reply after a silence: it would only measure how long the follower was down, paused
  // or cut off.
  if (!isResponsive(progress, now)) return;
  const sampleMs = now - timedRound.sentAt;
  // A new sample has the weight 1/8, as in TCP's smoothed round-trip time (RFC 6298).
  progress.answerMs = Number.isFinite(answerMs) ? answerMs + (sampleMs - answerMs) / 8 : sampleMs;
}

/** Treat the follower as disconnected until it answers again. */
export function markUnreachable(progress: Progress): void {
  progress.lastContactAt = Number.NEGATIVE_INFINITY;
  progress.caughtUpSince = undefined;
}

/**
 * Switches the follower to `probe` mode, which searches backwards from `next` for the last entry that both logs share.
 * Used after the follower rejects an append or restarts.
 */
export function probeFrom(progress: Progress, next: LogIndex): void {
  progress.mode = "probe";
  progress.next = next;
  progress.probeSent = false;
  progress.inFlight = [];
  progress.inFlightBytes = 0;
}

/**
 * Switches the follower to `pipeline` mode after a successful probe: entries are sent from the index `next` without
 * waiting for replies. Earlier probes may have been lost, so they no longer count as in flight.
 */
export function pipelineFrom(progress: Progress, next: LogIndex): void {
  probeFrom(progress, next);
  progress.mode = "pipeline";
}

export function windowHasRoom(progress: Progress): boolean {
  return (
    progress.inFlight.length < logLimits.inFlightMessages && progress.inFlightBytes < logLimits.inFlightBytes
  );
}

export function recordSent(progress: Progress, last: LogIndex, bytes: number): void {
  progress.next = logIndex(last + 1);
  progress.inFlight.push({ last, bytes });
  progress.inFlightBytes += bytes;
}

/**
 * Records that the follower has acknowledged all entries up to `match`, and frees their space in the in-flight window.
 */
export function recordMatch(progress: Progress, match: LogIndex): void {
  if (match > progress.match) progress.match = match;
  if (progress.next <= progress.match) progress.next = logIndex(progress.match + 1);
  let answered = 0;
  for (const sent of progress.inFlight) {
    if (sent.last > progress.match) break;
    progress.inFlightBytes -= sent.bytes;
    answered++;
  }
  if (answered > 0) progress.inFlight.splice(0, answered);
}
