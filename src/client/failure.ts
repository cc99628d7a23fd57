/**
 * The errors that the client throws. Replies of the service, including refusals, are values. A `ClientFailure` means
 * that there was no usable reply within the deadline.
 */

export type ClientFailureCode =
  /** No usable reply came before the deadline, and the call had no effect. */
  | "unreachable"
  /** An order may have been carried out, but there was no reply. Repeat it with the `key` of this failure. */
  | "outcome-unknown"
  /** The reply does not conform to the public API. */
  | "bad-reply"
  /**
   * The market was restored from a backup that is older than what this client has seen. Later reads succeed and show
   * the restored state.
   */
  | "state-lost"
  /** The token is missing, wrong or not sufficient for this call, or the function that returns it has failed. */
  | "not-authorised"
  /** `settlePayment` got a reply that means neither an order nor a refund, such as an unknown hold. `cause` has the reply. */
  | "undecided"
  /** Too many calls of this client are pending. */
  | "overloaded"
  /** `close` was called. */
  | "closed";

/** Matches the id in the path of a hold or a waiting-list entry. Whoever knows it can confirm or release the hold. */
const secretInPath = /(\/(?:holds|waiting-list)\/)(?!(?:release|remove|offers)\b)[\w%.~-]+/g;

const clientFailureBrand = Symbol.for("bazaar.ClientFailure");

export class ClientFailure extends Error {
  static {
    // A program may load several copies of this class, through both `import` and `require`, or from both the `bazaar`
    // and `bazaar-client` packages. Make `instanceof ClientFailure` accept instances of any copy. Subclasses keep the
    // usual check.
    Object.defineProperty(ClientFailure.prototype, clientFailureBrand, { value: true });
    Object.defineProperty(ClientFailure, Symbol.hasInstance, {
      value(this: unknown, other: unknown): boolean {
        return this === ClientFailure
          ? clientFailureBrand in Object(other)
          : Function.prototype[Symbol.hasInstance].call(this, other);
      },
    });
  }

  override readonly name = "ClientFailure";
  readonly code: ClientFailureCode;
  /**
   * Whether this call certainly had no effect, because each attempt either got no connection or was rejected by Bazaar
   * itself. Always true for reads.
   */
  readonly definite: boolean;
  /** The HTTP status of the last reply, if there was one. */
  readonly status: number | undefined;
  /** The `Idempotency-Key` of the failed write request, with which it can be repeated safely. */
  readonly key: string | undefined;
  /** Set if a read of the change feed failed with `state-lost`. Pass it as `after` to continue reading. */
  readonly next: string | undefined;
  readonly #body: string | undefined;

  constructor(
    code: ClientFailureCode,
    message: string,
    facts: {
      readonly definite: boolean;
      readonly status?: number | undefined;
      readonly key?: string | undefined;
      readonly next?: string | undefined;
      readonly body?: string | undefined;
      readonly cause?: unknown;
    },
  ) {
    // Messages end up in logs. The service and the runtime may quote the path too, so the whole message is masked.
    super(message.replace(secretInPath, "$1<id>"));
    // A cause may be a reply with a customer's address. As a getter, it does not appear when the failure is logged.
    const { cause } = facts;
    Object.defineProperty(this, "cause", { get: () => cause, configurable: true });
    this.code = code;
    this.definite = facts.definite;
    this.status = facts.status;
    this.key = facts.key;
    this.next = facts.next;
    this.#body = facts.body;
  }

  /**
   * The body of a malformed or foreign reply. It may name a customer or contain a secret, so it is a getter, which does
   * not appear when the failure is logged.
   */
  get body(): string | undefined {
    return this.#body;
  }
}

/** Whether a read failed for a transient reason: no reply, a server error, or a rate limit. */
export function isInterruption(error: unknown): error is ClientFailure {
  if (!(error instanceof ClientFailure)) return false;
  return error.code === "unreachable" || error.code === "overloaded" || (error.status ?? 0) >= 500;
}
