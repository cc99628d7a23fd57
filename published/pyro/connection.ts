/** A client's connection to one PyRO object. It carries one call at a time, in serpent. */
import { connect, type Socket } from "node:net";
import { DecodeError } from "../../src/lib/bytes.ts";
import { type Address, formatAddress } from "../../src/lib/net/address.ts";
import { NoAnswer, UnreadableAnswer } from "../protocol/messages.ts";
import { encodeFrame, type FrameBody, frameTypes, type ReceivedFrame, readFrames } from "./frame.ts";
import { literalLimits, Tuple } from "./literal.ts";
import {
  decodeRefusal,
  decodeResult,
  encodeBody,
  type PyroCall,
  type PyroResult,
  serializers,
} from "./payload.ts";

const replyBytesMax = literalLimits.characters;

/** After a failure or an abort, the methods close the connection and reject with `NoAnswer`. */
export class PyroConnection {
  readonly #socket: Socket;
  readonly #frames: AsyncGenerator<ReceivedFrame, undefined>;
  readonly #objectId: string;
  readonly #peer: string;
  #sequence = 0;

  private constructor(address: Address, objectId: string) {
    this.#socket = connect({ host: address.host, port: address.port, noDelay: true, autoSelectFamily: true });
    this.#socket.on("error", () => undefined);
    this.#frames = readFrames(this.#socket, replyBytesMax);
    this.#objectId = objectId;
    this.#peer = `${objectId}@${formatAddress(address)}`;
  }

  /** Connects and completes the handshake, in which the daemon confirms that it has the object. */
  static async open(address: Address, objectId: string, signal: AbortSignal): Promise<PyroConnection> {
    signal.throwIfAborted();
    const connection = new PyroConnection(address, objectId);
    const body = encodeBody(serializers.serpent, { handshake: "hello", object: objectId });
    await connection.#exchange(frameTypes.connect, body, signal, () => undefined);
    return connection;
  }

  get isOpen(): boolean {
    return this.#socket.readable && this.#socket.writable;
  }

  call({ method, args, kwargs, headers }: PyroCall, signal: AbortSignal): Promise<PyroResult> {
    const body = encodeBody(
      serializers.serpent,
      new Tuple([this.#objectId, method, new Tuple(args), kwargs]),
      headers,
    );
    this.#sequence = (this.#sequence + 1) & 0xffff;
    return this.#exchange(frameTypes.invoke, body, signal, decodeResult);
  }

  close(): void {
    this.#socket.destroy();
  }

  async #exchange<T>(
    type: number,
    body: FrameBody,
    signal: AbortSignal,
    decode: (frame: ReceivedFrame) => T,
  ): Promise<T> {
    const close = (): void => this.close();
    signal.addEventListener("abort", close);
    try {
      signal.throwIfAborted();
      const sequence = this.#sequence;
      this.#socket.write(encodeFrame({ type, serializer: serializers.serpent, flags: 0, sequence }, body));
      const { value: frame } = await this.#frames.next();
      if (frame === undefined) throw new NoAnswer(`${this.#peer} closed the connection without a PyRO reply`);
      if (frame.type === frameTypes.refused)
        throw new NoAnswer(`${this.#peer} refused the connection: ${decodeRefusal(frame).slice(0, 200)}`);
      const replyType = type === frameTypes.connect ? frameTypes.connected : frameTypes.result;
      if (frame.type !== replyType || frame.sequence !== sequence || frame.serializer !== serializers.serpent)
        throw new DecodeError("its type, sequence number or serializer does not match the request");
      return decode(frame);
    } catch (error) {
      close();
      signal.throwIfAborted();
      if (error instanceof NoAnswer) throw error;
      if (error instanceof DecodeError)
        throw new UnreadableAnswer(`the reply of ${this.#peer} is unreadable: ${error.message}`);
      const { code, message } = error as NodeJS.ErrnoException;
      throw new NoAnswer(`the connection to ${this.#peer} failed (${code ?? message})`);
    } finally {
      signal.removeEventListener("abort", close);
    }
  }
}
