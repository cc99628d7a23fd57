/**
 * Looks up one row, such as an order or a hold. Unless the client has asked for stale data, the answer includes every
 * change that was acknowledged before the read began. The lookup reads from:
 *
 * 1. With a lease: any replica that has reached the last position that this front-end acknowledged. No leader is
 *    involved.
 * 2. Without a lease: any replica that has reached the position that the leader confirms (a read barrier).
 *
 * If neither answers by the deadline, the read fails. Lists are read in the same way, by order-lists.ts.
 */

import type { Position } from "../../../lib/units.ts";
import type { Query } from "../../../protocol/reads/read-request.ts";
import { type NodeHttpContext, readDeadlineMs } from "../request/http-context.ts";
import { queryLimits } from "../request/limits.ts";
import type { HeldLease } from "../services/read-positions.ts";
import type { ReadResult } from "../services/replica-client.ts";
import type { Consistency } from "./consistency.ts";
import { tryDecode } from "./decoding.ts";
import { failRead, freshnessAt, freshnessAtHigherPosition, type ReadServices } from "./read-services.ts";

export interface RowLookup<Row> {
  readonly http: NodeHttpContext;
  readonly query: Query;
  readonly consistency: Consistency;
  /**
   * Decodes the row from a replica's answer, or returns undefined if the answer has none. Throws `DecodeError` if it is
   * corrupt.
   */
  readonly decode: (rows: Uint8Array) => Row | undefined;
  /**
   * Set if `answer` shows only fields that never change. Any replica that has the row may then answer. Only a current
   * state can show that the row is missing.
   */
  readonly showsFixedFields?: boolean;
  readonly answer: (found: FoundRow<Row>) => void;
}

/** The result of a row lookup. `row` is undefined if the row does not exist. */
export interface FoundRow<Row> {
  readonly row: Row | undefined;
  /** The log position of the replica's state. */
  readonly position: Position;
}

/** Decodes a replica's answer to the lookup. Returns undefined if the query failed or its rows are corrupt. */
function decodeAnswer<Row>(
  { decode, http, query }: RowLookup<Row>,
  found: ReadResult,
): FoundRow<Row> | undefined {
  if (found.kind === "failed") return undefined;
  return tryDecode(() => {
    const row = decode(found.rows);
    http.logged?.watched?.step({
      kind: "row-read",
      what: query.kind === "order" ? `order ${query.number}` : `the ${query.kind}`,
      from: found.from ?? "a replica",
      exists: row !== undefined,
    });
    return { row, position: found.position };
  });
}

function createAnswerHandler<Row>(
  lookup: RowLookup<Row>,
  otherwise: () => void,
): (found: ReadResult) => void {
  return (result) => {
    const found = decodeAnswer(lookup, result);
    if (found === undefined) otherwise();
    else lookup.answer(found);
  };
}

export class RowLookups {
  readonly #services: ReadServices;
  readonly #lease: HeldLease;

  constructor(services: ReadServices, lease: HeldLease) {
    this.#services = services;
    this.#lease = lease;
  }

  /**
   * Runs the lookup, and passes the result to `lookup.answer`. If no usable result arrives in time, it sends an error
   * reply instead.
   */
  run<Row>(lookup: RowLookup<Row>): void {
    if (lookup.consistency.stale) this.#readAnyState(lookup, lookup.answer);
    else if (lookup.showsFixedFields)
      this.#readAnyState(lookup, (found) =>
        found.row === undefined ? this.#readLinearizable(lookup) : lookup.answer(found),
      );
    else this.#readLinearizable(lookup);
  }

  #readLinearizable<Row>(lookup: RowLookup<Row>): void {
    const { http } = lookup;
    const otherwise = (): void => this.#readAtLeaderConfirmedPosition(lookup);
    const untilMs = http.startedMs + queryLimits.leasedOrderMs;
    const ask = (at: Position): void => {
      const answered = this.#lease.whileHeld(createAnswerHandler(lookup, otherwise), otherwise);
      this.#queryReplica(lookup, at, untilMs, answered);
    };
    this.#lease.whenCurrent(http.startedMs, ask, otherwise);
  }

  #readAtLeaderConfirmedPosition<Row>(lookup: RowLookup<Row>): void {
    const untilMs = readDeadlineMs(lookup.http);
    const fail = (): void => failRead(lookup.http, lookup.consistency);
    this.#services.barriers.getPosition(untilMs, (at) => {
      if (at === undefined) fail();
      else this.#queryReplica(lookup, at, untilMs, createAnswerHandler(lookup, fail));
    });
  }

  /** Sends the query to any replica that has reached both the position `at` and the client's `atLeast` position. */
  #queryReplica<Row>(
    { query, consistency }: RowLookup<Row>,
    at: Position,
    untilMs: number,
    onAnswer: (found: ReadResult) => void,
  ): void {
    const freshness = freshnessAtHigherPosition(at, consistency.atLeast);
    this.#services.replicas.ask(query, freshness, "replica", untilMs, onAnswer);
  }

  /** Passes `then` the row from any replica that has reached the client's `atLeast` position. The row may be stale. */
  #readAnyState<Row>(lookup: RowLookup<Row>, then: (found: FoundRow<Row>) => void): void {
    const { http, query, consistency } = lookup;
    const onAnswer = createAnswerHandler({ ...lookup, answer: then }, () => failRead(http, consistency));
    const freshness = freshnessAt(consistency.atLeast);
    this.#services.replicas.ask(query, freshness, "replica", readDeadlineMs(http), onAnswer);
  }
}
