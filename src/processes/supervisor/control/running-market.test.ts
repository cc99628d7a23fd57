import assert from "node:assert/strict";
import { test } from "node:test";
import { freshReadTimedOut } from "../../../api/http/request/problem.ts";
import { errorMessageOf } from "./running-market.ts";

test("a subcommand's error for a read that timed out does not suggest a query parameter", async () => {
  const reply = Response.json(
    { error: { message: freshReadTimedOut.message, ...freshReadTimedOut.facts } },
    { status: 503 },
  );
  assert.equal(await errorMessageOf(reply), "No replica could answer in time. Try again shortly.");
});
