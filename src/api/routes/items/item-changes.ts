/** The handlers that add an item (`POST`) and change one (`PATCH`). */

import type { ItemReference } from "../../../market/items/item-reference.ts";
import { tryReadReply } from "../../http/reads/decoding.ts";
import { recordWait, rejectRequest } from "../../http/request/http-context.ts";
import { actorForCommands, type Call, getOutcomeCounts, type NewCommand, submit } from "../../http/route.ts";
import { type Reader, readValue } from "../../http/schemas/reader.ts";
import { countResult, determineResult, encodeCommand } from "../../http/writes/change-result.ts";
import { identityUnderRulesV1, type RequestIdentity } from "../../http/writes/request-identity.ts";
import { answerChange, readChangeBody } from "../../http/writes/submit-change.ts";
import { itemChangeBody, newItemBody, rulesV1ChangeBody, rulesV1ItemBody } from "./item-body.ts";

export function addItem(call: Call): void {
  submitItemCommand(call, newItemBody, rulesV1ItemBody, (item) => ({ kind: "add-item", item }));
}

export function changeItem(call: Call<ItemReference>): void {
  submitItemCommand(call, itemChangeBody, rulesV1ChangeBody, (change) => ({
    ...change,
    item: call.parameter,
  }));
}

/**
 * Reads the request's body with `schema`, and submits the command that adds or changes an item. `original` is the body
 * parser of rules version 1, which is needed to recognise a repeat of a request from that time.
 */
function submitItemCommand<Body extends { readonly note?: string }>(
  call: Call,
  schema: Reader<Body>,
  original: Reader<Body>,
  commandFor: (body: Omit<Body, "note">) => NewCommand,
): void {
  const { context, http } = call;
  readChangeBody(context, http, (given) => {
    const submitCleaned = (): void => {
      const inQuery = { place: "the query string", names: Object.keys(call.route.query ?? {}) };
      const body = readValue(schema, given, "", inQuery);
      if ("status" in body) return rejectRequest(http, body);
      const { note, ...fields } = body.value;
      return submit(call, commandFor(fields), { note });
    };
    const identity = identityUnderRulesV1(context, http);
    const uncleaned = identity && readValue(original, given);
    if (identity === undefined || uncleaned === undefined || "status" in uncleaned) return submitCleaned();
    return replayRulesV1Reply(call, identity, commandFor(uncleaned.value), submitCleaned);
  });
}

/**
 * Sends the stored reply if this request repeats one that was executed under rules version 1. Otherwise calls
 * `otherwise`.
 *
 * Version 1 recognised a repeated item change by its texts exactly as sent, whereas later versions normalise them
 * first. So while replies from version 1 may still be stored, the change is first submitted in the old form. In that
 * form it can only replay a reply, and executes nothing.
 */
function replayRulesV1Reply(
  call: Call,
  identity: RequestIdentity,
  command: NewCommand,
  otherwise: () => void,
): void {
  const { context, http } = call;
  const by = actorForCommands(http);
  const nowMs = context.now();
  if (context.replicas.admission(nowMs, 1) !== "open") return otherwise();
  return context.replicas.submit(
    nowMs,
    encodeCommand({ ...command, id: identity.id(0), ...(by && { by }) }),
    (settlement, settledMs) => {
      const { outcome } = settlement;
      recordWait(http, "commit", nowMs, settledMs);
      const reply = outcome.kind === "reply" ? tryReadReply(outcome.reply) : undefined;
      if (reply?.kind !== "replayed") return otherwise();
      return determineResult(context, settlement, identity, (result) => {
        countResult(getOutcomeCounts(call), result);
        answerChange(context, http, identity, result);
      });
    },
  );
}
