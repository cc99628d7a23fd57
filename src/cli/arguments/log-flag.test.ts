import assert from "node:assert/strict";
import { test } from "node:test";
import { logFlag } from "./log-flag.ts";

test("a libpq keyword/value connection string is refused without showing its password", () => {
  assert.throws(
    () => logFlag("").parse("log", "host=db user=shop password=secret"),
    ({ message }: Error) => message.includes("postgres://") && !message.includes("secret"),
  );
});
