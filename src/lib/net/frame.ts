/** Declares the types of the frames (binary messages) that processes send each other, and decodes received frames. */
import { type ByteReader, DecodeError } from "../bytes.ts";
import type { Codec, CodecValue } from "../codec.ts";

/** A kind of frame, and the codec of its body. */
export interface Frame<T> extends Codec<T> {
  /** The frame's type code, which is unique across all protocols (protocol/hello.ts). */
  readonly kind: number;
}

/** The parts of a `Frame` that are needed for sending: its type code and its encoder. */
export type OutgoingFrame<T> = Pick<Frame<T>, "kind" | "write">;

/** Declares a kind of frame whose body is encoded with the codec `content`. Decoding fails if bytes are left over. */
export function frame<T>(kind: number, content: Codec<T>): Frame<T> {
  const read = (body: ByteReader): T => {
    const value = content.read(body);
    body.end();
    return value;
  };
  return { ...content, kind, read };
}

/** Returns a frame type with the same code that takes an already encoded body, and sends those bytes unchanged. */
export function preEncodedFrame({ kind }: { readonly kind: number }): OutgoingFrame<Uint8Array> {
  return { kind, write: (body, bytes) => body.raw(bytes) };
}

type Frames = Readonly<Record<string, Frame<unknown>>>;

/**
 * The union of the decoded messages for the frames `F`. Each has the frame's name in `kind`, plus the fields of the
 * frame's body.
 */
export type MessageOf<F extends Frames> = {
  [Name in keyof F]: { readonly kind: Name } & CodecValue<F[Name]>;
}[keyof F];

/** Decodes a received frame with the matching codec in `frames`. Throws `DecodeError` if none has the code `kind`. */
export function readMessage<F extends Frames>(frames: F, kind: number, body: ByteReader): MessageOf<F> {
  const [name, known] = Object.entries(frames).find(([, each]) => each.kind === kind) ?? [];
  if (known === undefined) throw new DecodeError(`received an unexpected frame of kind ${kind}`);
  return { kind: name, ...(known.read(body) as object) } as MessageOf<F>;
}
