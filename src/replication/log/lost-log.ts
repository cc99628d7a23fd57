import { OperatingFailure } from "../../lib/failure.ts";

/**
 * Thrown when the log lacks committed entries, and no replica can provide them. A market that continued from such a log
 * would sell the same units again. The message says what was found; the order replica adds advice for the operator.
 */
export class LostLog extends OperatingFailure {
  constructor(message: string, cause?: unknown) {
    super("wrong-data", message, { cause });
  }
}

/** The log was sealed by a restore that has replaced the market. No rescue is needed, so no advice is added. */
export class ReplacedLog extends LostLog {}
