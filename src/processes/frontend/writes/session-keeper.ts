/**
 * Keeps a front-end's session with the market open. The market stores its replies to a session's commands, so that they
 * can be retried safely. This module acknowledges the replies that have reached their clients, so that the market may
 * forget them.
 *
 * It opens a new session if the market has forgotten the old one, or if too many of the old session's replies must be
 * kept for possible retries. A replaced session's replies are never acknowledged afterwards, because their clients may
 * still retry.
 */

import { tryReadReply } from "../../../api/http/reads/decoding.ts";
import type { SessionSource } from "../../../api/http/services/sessions.ts";
import { encodeCommand } from "../../../app/schema.ts";
import type { SessionId } from "../../../lib/units.ts";
import type { Replicas } from "../backends/replicas.ts";
import { Session } from "./session.ts";

/** What `SessionKeeper` needs of the connections to the replicas: who the leader is, and a way to submit commands. */
type Submitter = Pick<Replicas, "leader" | "submit">;

export class SessionKeeper implements SessionSource {
  readonly #replicas: Submitter;
  readonly #onOpened: (session: SessionId) => void;
  #session: Session | undefined;
  #opening = false;
  #acknowledging = false;

  /** `opened` is called with the session's id whenever the front-end opens a new session with the market. */
  constructor(replicas: Submitter, opened: (session: SessionId) => void) {
    this.#replicas = replicas;
    this.#onOpened = opened;
  }

  get session(): Session | undefined {
    return this.#session;
  }

  forget(id: SessionId): void {
    if (this.#session?.id === id) this.#session = undefined;
  }

  /**
   * Called periodically. Opens a session if the front-end has no usable one. Otherwise sends an acknowledgement if one
   * is due, so that the market can forget the delivered replies.
   */
  tick(nowMs: number): void {
    if (this.#session === undefined || this.#session.isExhausted) this.#openSession(nowMs);
    else this.#acknowledge(nowMs, this.#session, false);
  }

  /**
   * Before the front-end exits, tells the market which of its stored replies were delivered to clients and can be
   * forgotten. Call it repeatedly: it returns true once all of them are acknowledged.
   */
  finish(nowMs: number): boolean {
    if (this.#session?.hasUnacknowledged === true) this.#acknowledge(nowMs, this.#session, true);
    return !this.#acknowledging && this.#session?.hasUnacknowledged !== true;
  }

  #openSession(nowMs: number): void {
    if (this.#opening || this.#replicas.leader === undefined) return;
    this.#opening = true;
    this.#replicas.submit(nowMs, encodeCommand({ kind: "open-session" }), ({ outcome }, settledMs) => {
      this.#opening = false;
      const reply = outcome.kind === "reply" ? tryReadReply(outcome.reply) : undefined;
      if (reply?.kind !== "session-opened") return;
      this.#session = new Session(reply.session, settledMs);
      this.#onOpened(reply.session);
    });
  }

  #acknowledge(nowMs: number, session: Session, force: boolean): void {
    if (this.#acknowledging) return;
    const command = session.acknowledge(nowMs, force);
    if (command === undefined) return;
    this.#acknowledging = true;
    this.#replicas.submit(nowMs, encodeCommand(command), ({ outcome }) => {
      this.#acknowledging = false;
      if (outcome.kind !== "reply") session.acknowledgementLost();
    });
  }
}
