/**
 * Keeps a front-end's session with the market open. Opens the session, and acknowledges the replies that reached their
 * clients, so that the market may forget them. Opens a new session when the market has forgotten the old one, or when
 * it must keep too many replies of the old one for possible retries. A replaced session is never acknowledged again,
 * because its clients may still retry.
 */

import { tryReadReply } from "../../../api/http/reads/decoding.ts";
import type { SessionSource } from "../../../api/http/services/sessions.ts";
import { encodeCommand } from "../../../app/schema.ts";
import type { SessionId } from "../../../lib/units.ts";
import type { Replicas } from "../backends/replicas.ts";
import { Session } from "./session.ts";

/** The part of `Replicas` that this class needs. */
type Submitter = Pick<Replicas, "leader" | "submit">;

export class SessionKeeper implements SessionSource {
  readonly #replicas: Submitter;
  readonly #onOpened: (session: SessionId) => void;
  #session: Session | undefined;
  #opening = false;
  #acknowledging = false;

  /** The callback `opened` is called with the id of every new session. */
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
   * Opens a session if there is no usable one. Otherwise acknowledges delivered replies to the market, if that is due.
   */
  tick(nowMs: number): void {
    if (this.#session === undefined || this.#session.isExhausted) this.#openSession(nowMs);
    else this.#acknowledge(nowMs, this.#session, false);
  }

  /**
   * Acknowledges the remaining delivered replies to the market before the process exits. Call it repeatedly: it returns
   * true when nothing is left to acknowledge.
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
