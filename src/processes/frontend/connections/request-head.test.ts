import assert from "node:assert/strict";
import { test } from "node:test";
import { readRequestHead } from "./request-head.ts";

const parseHeaderValue = (sent: string): string | undefined =>
  readRequestHead(Buffer.from(`GET / HTTP/1.1\r\nHost: a\r\nX:${sent}\r\n\r\n`))?.rawHeaders[3];

test("whitespace around a header value is trimmed, however long it is", () => {
  const blanks = " \t".repeat(900);
  assert.equal(parseHeaderValue("a b"), "a b");
  assert.equal(parseHeaderValue(`${blanks}a  b${" ".repeat(100)}`), "a  b");
  assert.equal(parseHeaderValue(blanks), "");
  assert.equal(parseHeaderValue(`${blanks}\u0001`), undefined);
});
