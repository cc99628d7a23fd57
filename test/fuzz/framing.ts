/**
 * Fuzzes the framing of the internal wire protocol with arbitrary bytes, split at arbitrary points. Complete frames
 * must be delivered, and invalid data must close the connection.
 */
import assert from "node:assert/strict";
import { EventEmitter } from "node:events";
import type { Socket } from "node:net";
import { type ByteReader, DecodeError } from "../../src/lib/bytes.ts";
import { Connection } from "../../src/lib/net/connection.ts";
import { encodeWith } from "./corpus.ts";
import { splitBytes } from "./mutations.ts";

/** A fake socket with only the members that `Connection` uses. */
class FakeSocket extends EventEmitter {
  destroyed = false;
  readonly writableLength = 0;
  setNoDelay(): void {}
  setKeepAlive(): void {}
  pause(): void {}
  resume(): void {}
  write(): void {}

  destroy(): void {
    if (this.destroyed) return;
    this.destroyed = true;
    this.emit("close");
  }
}

/** Prepends the 32-bit length that a frame has on the wire. */
export function withLengthPrefix(frame: Uint8Array): Uint8Array {
  return encodeWith((writer) => {
    writer.u32(Math.max(0, frame.length - 1));
    writer.raw(frame.length === 0 ? Uint8Array.of(0) : frame);
  });
}

/** Feeds the bytes to a connection, split at the positions `at`. Returns whether the connection stayed open. */
export function feedToConnection(
  bytes: Uint8Array,
  at: readonly number[],
  read: (kind: number, body: ByteReader) => void,
): boolean {
  const socket = new FakeSocket();
  let handed = 0;
  let closedBy: Error | undefined;
  const connection = new Connection(socket as unknown as Socket, {
    frame: (kind, body) => {
      handed += 5 + body.remaining;
      read(kind, body);
    },
    closed: (error) => {
      closedBy = error;
    },
  });
  for (const piece of splitBytes(bytes, at)) if (!socket.destroyed) socket.emit("data", Buffer.from(piece));
  assert.equal(connection.closed, socket.destroyed);
  assert.ok(handed <= bytes.length, "no byte is handed on twice");
  if (closedBy !== undefined) assert.ok(closedBy instanceof DecodeError, String(closedBy));
  return !connection.closed;
}
