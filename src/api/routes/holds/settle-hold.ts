/**
 * Submits the command that settles a payment for a hold. If the hold is no longer in the market's memory, the front-end
 * first looks it up in the on-disk journal.
 */

import type { Settlement } from "../../../features/holds/payments.ts";
import { holdRow } from "../../../features/holds/tables.ts";
import { position } from "../../../lib/units.ts";
import { salesSince } from "../../../market/versions.ts";
import { tryReadRows } from "../../http/reads/decoding.ts";
import {
  readDeadlineMs,
  rejectRequest,
  respondProblem,
  runRequestStep,
} from "../../http/request/http-context.ts";
import { problem, rulesVersionProblem } from "../../http/request/problem.ts";
import { type AnyCall, submit } from "../../http/route.ts";
import { findHoldInJournal } from "./recorded-hold.ts";

const holdLookupTimedOut = problem(
  "unavailable",
  "No replica could look the hold up in time. This request has changed nothing; send it again.",
);

export function settleHold(call: AnyCall, request: Omit<Settlement, "searched" | "recorded">): void {
  const { context, http } = call;
  const { replicas } = context;
  const early = rulesVersionProblem(replicas.rules, salesSince, "ifExpired");
  if (early !== undefined) return rejectRequest(http, early);
  const deadlineMs = readDeadlineMs(http);
  const send = (searched: number, recorded: number): void =>
    runRequestStep(http, () =>
      submit(
        call,
        {
          kind: "settle-hold",
          ...request,
          searched: position(searched),
          recorded: position(recorded),
        },
        { showsCurrentOrder: true },
      ),
    );
  return replicas.ask(
    { kind: "hold", hold: request.hold },
    { kind: "latest" },
    "leader",
    deadlineMs,
    (found) => {
      const rows = found.kind === "rows" ? tryReadRows(found.rows, holdRow) : undefined;
      if (found.kind !== "rows" || rows === undefined) return respondProblem(http, holdLookupTimedOut);
      if (rows.length > 0) return send(0, 0);
      return findHoldInJournal(context, deadlineMs, request.hold, found.position, (search) =>
        search === undefined
          ? respondProblem(http, holdLookupTimedOut)
          : send(search.searched, search.recorded),
      );
    },
  );
}
