/** The reasons why a snapshot or a scrub cannot read the whole state of an intact database. */
import { type OperatingFailure, unavailableFailure } from "../../lib/failure.ts";

export const customerErasedFailure = unavailableFailure(
  "Reading the market's state was aborted, because a customer's personal data was erased during the read. Try again.",
);

export function noStateFailure(copying: boolean): OperatingFailure {
  const reason = copying ? "another replica's state is being copied into the store" : "the store is empty";
  return unavailableFailure(reason);
}
