/**
 * The position-based history checker, which is the faster of the two. Every answer of the service contains the log
 * position at which it was decided. The positions imply a sequence of all operations, so no search is needed. The
 * checker verifies that this sequence agrees with real time and with a model of a market. It costs a few sorts: some
 * seconds for a million operations.
 *
 * It is sound: a history that a correct service can produce is never rejected. It is not complete: for orders with
 * unknown outcome only necessary conditions are checked.
 */
import { checkAnswer } from "./answers.ts";
import { runFeatureModels } from "./feature-models.ts";
import type { Recording } from "./history.ts";
import { checkOrderNumbers } from "./numbers.ts";
import { replayObject } from "./object-replay.ts";
import { checkRealTime } from "./real-time.ts";
import { mergeRequests } from "./requests.ts";
import { checkItemValues } from "./values.ts";
import { countOperations, type Verdict, ViolationCollector } from "./verdict.ts";

export function checkByPosition(history: Recording): Verdict {
  const findings = new ViolationCollector();
  const requests = mergeRequests(history);
  for (const { rule, message, operations } of requests.contradictions)
    findings.add(rule, message, operations);
  const { unrequested, contradictions, objects } = runFeatureModels(history, requests);
  for (const { rule, message, operations } of contradictions) findings.add(rule, message, operations);
  for (const operation of history.operations) checkAnswer(operation, history.header.rules ?? {}, findings);
  checkOrderNumbers(history, requests, findings);
  const writes = unrequested.length === 0 ? requests.writes : [...requests.writes, ...unrequested];
  const allWrites = { ...requests, writes };
  const floors = checkRealTime(history, allWrites, findings);
  checkItemValues(history, allWrites, floors, findings);
  for (const object of objects) replayObject(object, history.operations, requests, findings);
  const counts = countOperations(history);
  if (findings.total === 0) return { kind: "ok", ...counts };
  return { kind: "illegal", violations: findings.violations, violationsTotal: findings.total, ...counts };
}
