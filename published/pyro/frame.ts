/**
 * The frames of Pyro5's protocol 502: a header of 40 bytes, annotations, and a payload. Numbers are big-endian.
 *
 *     0 "PYRO"   4 version   6 type   7 serializer   8 flags   10 sequence number   12 payload length
 *     16 annotations length   20 correlation id   36 reserved   38 magic number
 */
import { inflateSync } from "node:zlib";
import { DecodeError } from "../../src/lib/bytes.ts";

export const frameTypes = { connect: 1, connected: 2, refused: 3, invoke: 4, result: 5, ping: 6 } as const;
export const frameFlags = { exception: 1, compressed: 2, oneway: 4, batch: 8 } as const;

const headerBytes = 40;
const signature = Buffer.from("PYRO\x01\xf6", "latin1");
const magicNumber = 0x4dc5;
/** Each annotation starts with four letters and its length. Python ignores annotations that it does not know. */
const annotationHeaderBytes = 8;
const annotationId = "BZAR";

export interface FrameHeader {
  readonly type: number;
  readonly serializer: number;
  readonly flags: number;
  readonly sequence: number;
}

export interface FrameBody {
  readonly payload: Buffer;
  /** The content of Bazaar's own annotation. */
  readonly annotation?: Buffer | undefined;
}

export interface ReceivedFrame extends FrameHeader {
  /** Throws `DecodeError` if the body is too large or malformed. Later frames can still be read. */
  readonly readBody: () => FrameBody;
}

export function encodeFrame(header: FrameHeader, { payload, annotation }: FrameBody): Buffer {
  const start = Buffer.alloc(headerBytes + (annotation ? annotationHeaderBytes + annotation.length : 0));
  signature.copy(start);
  start.writeUInt8(header.type, 6);
  start.writeUInt8(header.serializer, 7);
  start.writeUInt16BE(header.flags, 8);
  start.writeUInt16BE(header.sequence, 10);
  start.writeUInt32BE(payload.length, 12);
  start.writeUInt32BE(start.length - headerBytes, 16);
  start.writeUInt16BE(magicNumber, 38);
  if (annotation) {
    start.write(annotationId, headerBytes);
    annotation.copy(start, start.writeUInt32BE(annotation.length, headerBytes + 4));
  }
  return Buffer.concat([start, payload]);
}

function findAnnotation(bytes: Buffer): Buffer | undefined {
  for (let at = 0; at < bytes.length;) {
    const start = at + annotationHeaderBytes;
    const end = start > bytes.length ? start : start + bytes.readUInt32BE(at + 4);
    if (end > bytes.length) throw new DecodeError("an annotation is truncated");
    if (bytes.toString("latin1", at, at + 4) === annotationId) return bytes.subarray(start, end);
    at = end;
  }
  return undefined;
}

function inflate(payload: Buffer, bytesMax: number): Buffer {
  try {
    return inflateSync(payload, { maxOutputLength: bytesMax });
  } catch {
    throw new DecodeError(`the compressed message is damaged, or expands to more than ${bytesMax} bytes`);
  }
}

function decodeFrame(header: Buffer, body: Buffer | undefined, bytesMax: number): ReceivedFrame {
  const flags = header.readUInt16BE(8);
  const readBody = (): FrameBody => {
    if (body === undefined) throw new DecodeError(`the message has more than ${bytesMax} bytes`);
    const payloadStart = header.readUInt32BE(16);
    const payload = body.subarray(payloadStart);
    return {
      annotation: findAnnotation(body.subarray(0, payloadStart)),
      payload: flags & frameFlags.compressed ? inflate(payload, bytesMax) : payload,
    };
  };
  return {
    type: header.readUInt8(6),
    serializer: header.readUInt8(7),
    flags,
    sequence: header.readUInt16BE(10),
    readBody,
  };
}

/**
 * Yields the frames of a stream, and reads only as fast as they are consumed. Throws `DecodeError` for another protocol.
 * A body of more than `bytesMax` is read and dropped, because Python reads a refusal only after it has sent everything.
 */
export async function* readFrames(
  chunks: AsyncIterable<Buffer> | Iterable<Buffer>,
  bytesMax: number,
): AsyncGenerator<ReceivedFrame, undefined> {
  let header = Buffer.alloc(0);
  let body = Buffer.alloc(0);
  let received = 0;
  for await (let chunk of chunks) {
    while (chunk.length > 0) {
      const missing = headerBytes - header.length;
      header = Buffer.concat([header, chunk.subarray(0, missing)]);
      chunk = chunk.subarray(missing);
      const isComplete = header.length === headerBytes;
      const hasSignature = signature.subarray(0, header.length).equals(header.subarray(0, signature.length));
      if (!hasSignature || (isComplete && header.readUInt16BE(38) !== magicNumber))
        throw new DecodeError(
          `the data is not PyRO 5, and begins with ${JSON.stringify(header.toString("latin1", 0, 12))}`,
        );
      if (!isComplete) break;

      const length = header.readUInt32BE(12) + header.readUInt32BE(16);
      const part = chunk.subarray(0, length - received);
      chunk = chunk.subarray(part.length);
      const end = received + part.length;
      if (length <= bytesMax) {
        // The buffer grows with the data, so that a header alone reserves no memory.
        if (end > body.length) body = Buffer.concat([body], Math.min(length, 2 * end));
        part.copy(body, received);
      }
      received = end;
      if (received < length) break;
      yield decodeFrame(header, length <= bytesMax ? body : undefined, bytesMax);
      header = body = Buffer.alloc(0);
      received = 0;
    }
  }
}
