/** The kinds of frames that processes exchange. */
import { type ByteReader, DecodeError } from "../bytes.ts";
import type { Codec, Described } from "../codec.ts";

/** A kind of frame, and the codec of its body. */
export interface Frame<T> extends Codec<T> {
  /** The frame's type code, which is unique across all protocols (protocol/hello.ts). */
  readonly kind: number;
}

/** What is needed to send a frame. */
export type Outgoing<T> = Pick<Frame<T>, "kind" | "write">;

/** Declares a kind of frame whose body is exactly `content`, without trailing bytes. */
export function frame<T>(kind: number, content: Codec<T>): Frame<T> {
  const read = (body: ByteReader): T => {
    const value = content.read(body);
    body.end();
    return value;
  };
  return { ...content, kind, read };
}

/** A frame of this kind whose body is already encoded. */
export function preEncodedFrame({ kind }: { readonly kind: number }): Outgoing<Uint8Array> {
  return { kind, write: (body, bytes) => body.raw(bytes) };
}

type Frames = Readonly<Record<string, Frame<unknown>>>;

/** The messages that one side of a protocol sends: `kind` is the name of the frame, and its fields follow. */
export type MessageOf<F extends Frames> = {
  [Name in keyof F]: { readonly kind: Name } & Described<F[Name]>;
}[keyof F];

/** Reads a frame of one of these kinds. Throws `DecodeError` for any other. */
export function readMessage<F extends Frames>(frames: F, kind: number, body: ByteReader): MessageOf<F> {
  const [name, known] = Object.entries(frames).find(([, each]) => each.kind === kind) ?? [];
  if (known === undefined) throw new DecodeError(`received an unexpected frame of kind ${kind}`);
  return { kind: name, ...(known.read(body) as object) } as MessageOf<F>;
}
