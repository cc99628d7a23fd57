/** Submits the settlement of a payment. If the market has forgotten the hold, it first finds the hold in the journal. */
import { position } from "../../../base/units.ts";
import { tryReadRows } from "../../../frontend/backends/decoding.ts";
import { problem, unsupported } from "../../../frontend/common/problem.ts";
import { readDeadlineMs, reject, respondProblem, runStep } from "../../../frontend/http/http-exchange.ts";
import { type AnyCall, submit } from "../../../frontend/routes/route.ts";
import { findRecordedHold } from "../../holds/api/recorded-hold.ts";
import { holdRow } from "../../holds/tables.ts";
import { salesSince } from "../../sales/admission.ts";
import type { Settlement } from "../feature.ts";

const notSearched = problem(
  "unavailable",
  "No replica could look the hold up in time. This request has changed nothing; send it again.",
);

export function settleHold(call: AnyCall, request: Omit<Settlement, "searched" | "recorded">): void {
  const { context, exchange } = call;
  const { replicas } = context;
  const early = unsupported(replicas.rules, salesSince, "ifExpired");
  if (early !== undefined) return reject(exchange, early);
  const deadlineMs = readDeadlineMs(exchange);
  const send = (searched: number, recorded: number): void =>
    runStep(exchange, () =>
      submit(call, {
        kind: "settle-hold",
        ...request,
        searched: position(searched),
        recorded: position(recorded),
      }),
    );
  return replicas.ask(
    { kind: "hold", hold: request.hold },
    { kind: "latest" },
    "leader",
    deadlineMs,
    (found) => {
      const rows = found.kind === "rows" ? tryReadRows(found.rows, holdRow) : undefined;
      if (found.kind !== "rows" || rows === undefined) return respondProblem(exchange, notSearched);
      if (rows.length > 0) return send(0, 0);
      return findRecordedHold(context, exchange, request.hold, found.position, (search) =>
        search === undefined ? respondProblem(exchange, notSearched) : send(search.searched, search.recorded),
      );
    },
  );
}
