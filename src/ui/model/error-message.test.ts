import assert from "node:assert/strict";
import { test } from "node:test";
import { userFacingErrorMessage } from "./error-message.ts";

test("API errors shown in the browser omit advice about routes and flags, and keep advice that a shopkeeper can follow", () => {
  const plain = (message: string, reason = "other") => userFacingErrorMessage({ reason, message });
  assert.doesNotMatch(plain("No leader; use ?consistency=stale.", "unavailable"), /consistency/);
  assert.match(
    plain("availableFrom (2027-02-01T09:00:00.000Z) is late"),
    /^“On sale from” \([^TZ]+\) is late$/,
  );
  assert.equal(plain("There is no such key. `GET /keys` shows them."), "There is no such key.");
  assert.equal(plain('Which price? Say --column price="A". Or rename it.'), "Which price? Or rename it.");
  assert.equal(
    plain('Only 2 of "a --b" are left. Ask for fewer.'),
    'Only 2 of "a --b" are left. Ask for fewer.',
  );
});

test("advice about a return names the choices of its form", () => {
  const plain = (message: string) => userFacingErrorMessage({ message });
  assert.equal(
    plain('Return 1 of the unshipped units with "restock": false and "missingAt": "Köln".'),
    "Return 1 of the unshipped units with the choice “no: they are missing at Köln”.",
  );
  assert.match(
    plain('Release these with "restock": false, or return units with "restock": false.'),
    /“Write the units off”.*“no: write them off”/,
  );
  assert.equal(
    plain('Record a return, with the "location" that has them, and "refundMinor": 0 if so.'),
    "Record a return, with the “Restock” location that has them, and “Refund amount” 0 if so.",
  );
});

test("advice to use another subcommand names the job of the import screen", () => {
  assert.equal(
    userFacingErrorMessage({ message: "No. Use `bazaar import`. For bins, use `bazaar count`." }),
    "No. Choose “Edit items” above. For bins, choose “Count the stock” above.",
  );
});
