/**
 * The format of a backup file: an identifying first line, then chunks. The last chunk marks the end of a complete
 * file.
 *
 *     "bazaar backup 2\n"
 *     each chunk: kind (u8), packed length (u32), length (u32), the packed bytes (deflate), a SHA-256 (32 bytes)
 *
 * Each SHA-256 covers the previous one, the chunk's header and its packed bytes, so the last one covers the whole
 * file. An altered, missing or moved chunk is detected where it is, and a truncated file has no end chunk.
 */
import { createHash } from "node:crypto";
import { constants, deflateRawSync, inflateRawSync } from "node:zlib";
import { assert } from "../../lib/assert.ts";
import { OperatingFailure } from "../../lib/failure.ts";

/**
 * The version of the backup file format. Increment it for any change that older versions would misread. Format 2 added
 * the journal.
 */
const backupFormat = 2;
const formatFirstLine = (format: number): string => `bazaar backup ${format}\n`;
const firstLinePattern = /^bazaar backup ([0-9]{1,9})\n/;
/** Length of the longest line that `firstLinePattern` matches. */
const firstLineBytesMax = 24;

const headerBytes = 9;
const hashBytes = 32;
/**
 * The maximum size of a chunk. Chunks of rows are far smaller. A market state that exceeds it is split into several
 * chunks.
 */
const chunkBytesMax = 64 * 1024 * 1024;
/** How many bytes `readFirstAndLastChunks` reads from the end of the file: enough for the `end` chunk and the hash before it. */
const tailBytes = 1024;

const chunkKinds = ["description", "orders", "cancellations", "answers", "state", "end", "journal"] as const;
export type ChunkKind = (typeof chunkKinds)[number];

export interface Chunk {
  readonly kind: ChunkKind;
  readonly bytes: Uint8Array;
}

/** The methods of a `FileHandle` that are needed to read a backup. */
export interface BackupFile {
  stat(): Promise<{ readonly size: number }>;
  read(
    into: Uint8Array,
    offset: number,
    length: number,
    position: number,
  ): Promise<{ readonly bytesRead: number }>;
}

/** The file is truncated or altered, or is not a backup. */
export class BackupDamaged extends OperatingFailure {
  constructor(message: string, cause?: unknown) {
    super("wrong-data", message, { cause });
  }
}

function sha256(...parts: readonly Uint8Array[]): Uint8Array {
  const hash = createHash("sha256");
  for (const part of parts) hash.update(part);
  return hash.digest();
}

/** Encodes a backup file, chunk by chunk. */
export class ChunkEncoder {
  #previousHash: Uint8Array = new Uint8Array(0);

  /** Starts a backup file, and returns its first line. Any earlier state of the encoder is reset. */
  begin(): Uint8Array {
    const line = Buffer.from(formatFirstLine(backupFormat));
    this.#previousHash = sha256(line);
    return line;
  }

  chunk({ kind, bytes }: Chunk): Uint8Array {
    assert(bytes.length <= chunkBytesMax, () => `a chunk of ${bytes.length} bytes exceeds the limit`);
    const packed = deflateRawSync(bytes, { level: constants.Z_BEST_SPEED });
    const header = Buffer.alloc(headerBytes);
    header.writeUInt8(chunkKinds.indexOf(kind));
    header.writeUInt32LE(packed.length, 1);
    header.writeUInt32LE(bytes.length, 5);
    this.#previousHash = sha256(this.#previousHash, header, packed);
    return Buffer.concat([header, packed, this.#previousHash]);
  }
}

/** Reads `length` bytes at `offset`, or fewer if the file ends before that. `size` is the file's size. */
async function readAt(file: BackupFile, size: number, offset: number, length: number): Promise<Buffer> {
  const bytes = Buffer.allocUnsafe(Math.min(length, size - offset));
  for (let have = 0; have < bytes.length;) {
    const { bytesRead } = await file.read(bytes, have, bytes.length - have, offset + have);
    if (bytesRead === 0) throw new BackupDamaged("The backup file became shorter while it was being read.");
    have += bytesRead;
  }
  return bytes;
}

/** Throws unless `start` begins with the first line of a backup in this program's format. */
function checkFirstLine(start: Buffer): Buffer {
  const match = firstLinePattern.exec(start.toString("latin1"));
  if (match === null) throw new BackupDamaged("This is not a Bazaar backup, or its beginning is damaged.");
  const format = Number(match[1]);
  if (format < 1 || format > backupFormat) {
    throw new OperatingFailure(
      "wrong-data",
      `The backup has format ${format}, and this version of Bazaar reads formats 1 to ${backupFormat}. Restore it with the version that wrote it, or a newer one.`,
    );
  }
  return start.subarray(0, match[0].length);
}

/**
 * Yields every chunk of the file after verifying it. Ends after the `end` chunk. Throws `BackupDamaged` if that chunk
 * is missing or is followed by more bytes.
 */
export async function* readChunks(file: BackupFile): AsyncGenerator<Chunk, void> {
  const { size } = await file.stat();
  const line = checkFirstLine(await readAt(file, size, 0, firstLineBytesMax));
  let last = sha256(line);
  for (let from = line.length; ;) {
    const incomplete = new BackupDamaged(
      `The backup is truncated or damaged: there is no complete chunk at byte ${from} of ${size}.`,
    );
    if (size - from < headerBytes + hashBytes) throw incomplete;
    const header = await readAt(file, size, from, headerBytes);
    const hashAt = from + headerBytes + header.readUInt32LE(1);
    const end = hashAt + hashBytes;
    if (end > size) throw incomplete;
    const packed = await readAt(file, size, from + headerBytes, hashAt - from - headerBytes);
    last = sha256(last, header, packed);
    if (!(await readAt(file, size, hashAt, hashBytes)).equals(last)) {
      throw new BackupDamaged(
        `The backup is damaged: bytes ${from} to ${end} of ${size} do not match their checksum.`,
      );
    }
    const chunk = unpackChunk(header, packed, from);
    const ends = chunk.kind === "end";
    if (ends && end < size)
      throw new BackupDamaged(`The backup is damaged: ${size - end} bytes follow its end.`);
    yield chunk;
    if (ends) return;
    from = end;
  }
}

/**
 * Reads the contents of a backup's first and last chunks, without reading what is between them. Throws `BackupDamaged`
 * if either is damaged.
 */
export async function readFirstAndLastChunks(
  file: BackupFile,
): Promise<{ readonly first: Uint8Array; readonly last: Uint8Array }> {
  const { value: first } = await readChunks(file).next();
  const { size } = await file.stat();
  const tailAt = Math.max(0, size - tailBytes);
  const tail = await readAt(file, size, tailAt, tailBytes);
  // Search backwards for the start of the last chunk. At the right offset, hashing the previous checksum and the chunk
  // gives the file's final checksum.
  for (let at = tail.length - hashBytes - headerBytes; first !== undefined && at >= hashBytes; at--) {
    if (!tail.subarray(-hashBytes).equals(sha256(tail.subarray(at - hashBytes, -hashBytes)))) continue;
    const { kind, bytes } = unpackChunk(
      tail.subarray(at),
      tail.subarray(at + headerBytes, -hashBytes),
      tailAt + at,
    );
    if (kind === "end") return { first: first.bytes, last: bytes };
  }
  throw new BackupDamaged("The end of the backup is missing or damaged.");
}

/**
 * Decompresses a chunk whose checksum has been verified. So an error here means that the backup was written
 * incorrectly, not damaged later.
 */
function unpackChunk(header: Buffer, packed: Uint8Array, from: number): Chunk {
  const unreadable = (cause?: unknown): BackupDamaged =>
    new BackupDamaged(`The backup was written incorrectly: the chunk at byte ${from} cannot be read.`, cause);
  const kind = chunkKinds[header.readUInt8()];
  const length = header.readUInt32LE(5);
  if (kind === undefined || length > chunkBytesMax) throw unreadable();
  let bytes: Uint8Array;
  try {
    bytes = inflateRawSync(packed, { maxOutputLength: Math.max(1, length) });
  } catch (error) {
    throw unreadable(error);
  }
  if (bytes.length !== length) throw unreadable();
  return { kind, bytes };
}
