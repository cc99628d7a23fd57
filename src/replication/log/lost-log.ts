import { OperatingFailure } from "../../lib/failure.ts";

/**
 * The log lacks entries that were committed, and no member can provide them. A market that continued from it would sell
 * their units again. The message says what was found; the order service adds what an operator can do.
 */
export class LostLog extends OperatingFailure {
  constructor(message: string, cause?: unknown) {
    super("wrong-data", message, { cause });
  }
}
