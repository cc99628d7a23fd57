import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import {
  closeSync,
  constants,
  mkdtempSync,
  openSync,
  readFileSync,
  readSync,
  rmSync,
  statSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { systemErrorCode } from "../../../lib/failure.ts";
import { LogFile } from "./log-file.ts";

function temporaryLogPath(t: TestContext): string {
  const directory = mkdtempSync(join(tmpdir(), "bazaar-log-"));
  t.after(() => rmSync(directory, { recursive: true }));
  return join(directory, "order-1.log");
}

test("closing a log file writes all pending lines in order, and lines appended afterwards are dropped", async (t) => {
  // Mock the timers, because on a busy machine `close` could time out.
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const path = temporaryLogPath(t);
  const file = new LogFile(path);
  const lines = Array.from({ length: 100 }, (_, i) => `${i}\n`);
  for (const line of lines) file.append(Buffer.from(line));
  await file.close();
  file.append(Buffer.from("late\n"));
  assert.equal(readFileSync(path, "utf8"), lines.join(""));
});

test("a log file is rotated at 4 MiB, and only the two newest files are kept", async (t) => {
  const path = temporaryLogPath(t);
  const file = new LogFile(path);
  for (let i = 0; i < 50; i++) {
    file.append(Buffer.from(`${i} ${"x".repeat(256 * 1024)}\n`));
    await file.written();
  }
  await file.close();
  const bytes = [path, `${path}.1`].map((each) => statSync(each).size);
  assert.ok(
    bytes.every((size) => size > 0 && size <= 4 * 1024 * 1024),
    String(bytes),
  );
  assert.match(readFileSync(path, "utf8"), /\n49 x+\n$/);
});

/**
 * Reads what is in the pipe now, and returns the number of bytes. It does not wait for more, which would block the
 * event loop.
 */
function readSome(pipe: number, into: Buffer): number {
  try {
    return readSync(pipe, into);
  } catch (error) {
    if (systemErrorCode(error) === "EAGAIN") return 0;
    throw error;
  }
}

test("appending to a log file does not block when the disk hangs; lines that overflow the buffer are dropped", async (t) => {
  const path = temporaryLogPath(t);
  execFileSync("mkfifo", [path]);
  // Nothing reads the pipe until the end, so writes block when the pipe's buffer is full.
  const pipe = openSync(path, constants.O_RDWR | constants.O_NONBLOCK);
  t.after(() => closeSync(pipe));
  const file = new LogFile(path);
  const line = Buffer.alloc(64 * 1024, "x");
  for (let i = 0; i < 1_000; i++) file.append(line);
  await file.close();
  // Drain the pipe so that the pending write finishes. Otherwise its blocked thread would keep this test process from
  // exiting.
  const written = file.written();
  let isWritten = false;
  void written.then(() => {
    isWritten = true;
  });
  let bytes = 0;
  while (!isWritten) {
    bytes += readSome(pipe, line);
    await new Promise(setImmediate);
  }
  assert.ok(bytes < 3 * 1024 * 1024, `${bytes} bytes were kept`);
});
