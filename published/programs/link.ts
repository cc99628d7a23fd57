/**
 * Requests and replies between the processes of the course protocol, over Bazaar's framed connections. Each frame holds
 * a request number and JSON. Both ends can send requests.
 */
import { type ByteReader, type ByteWriter, DecodeError } from "../../src/lib/bytes.ts";
import type { Address, ServiceAddress } from "../../src/lib/net/address.ts";
import { Dialer } from "../../src/lib/net/dialer.ts";
import type { OutgoingFrame } from "../../src/lib/net/frame.ts";
import { Listener } from "../../src/lib/net/listener.ts";
import { type Hello, helloFrame, readHello } from "../../src/protocol/hello.ts";
import { type Handler, type Link, NoAnswer, type Reply, type Request } from "../protocol/messages.ts";

export const frameKinds = { request: 64, reply: 65, failed: 66 } as const;

/**
 * A process that does not answer within this time is considered dead. The time is longer than any healthy process
 * needs, and shorter than a typical pause of a process.
 */
const answerTimeoutMs = 2_000;
/** Time limit for establishing a connection. */
const connectTimeoutMs = 250;
/** Maximum number of pending requests on one link; further ones fail immediately. */
const pendingRequestsMax = 10_000;

interface PendingRequest {
  readonly resolve: (reply: Reply) => void;
  readonly reject: (error: NoAnswer) => void;
  readonly timer: NodeJS.Timeout;
}

/** One end of a link between two processes. It matches replies to requests, and outlives individual connections. */
class LinkEnd {
  readonly #send: (frame: OutgoingFrame<Message>, message: Message) => boolean;
  readonly #handle: Handler;
  readonly #pendingRequests = new Map<number, PendingRequest>();
  #nextCorrelationId = 1;

  constructor(send: (frame: OutgoingFrame<Message>, message: Message) => boolean, handle: Handler) {
    this.#send = send;
    this.#handle = handle;
  }

  ask(request: Request, withinMs = answerTimeoutMs): Promise<Reply> {
    const correlationId = this.#nextCorrelationId++;
    const { promise, resolve, reject } = Promise.withResolvers<Reply>();
    if (
      this.#pendingRequests.size >= pendingRequestsMax ||
      !this.#sendFrame(frameKinds.request, correlationId, request)
    ) {
      reject(new NoAnswer(`${request.kind}: not connected`));
      return promise;
    }
    const timer = setTimeout(() => {
      this.#pendingRequests.delete(correlationId);
      reject(new NoAnswer(`${request.kind}: no answer within ${withinMs} ms`));
    }, withinMs);
    this.#pendingRequests.set(correlationId, { resolve, reject, timer });
    return promise;
  }

  receiveFrame(kind: number, body: ByteReader): void {
    const correlationId = body.varint();
    const content = parseFrameJson(body.string());
    body.end();
    if (kind === frameKinds.request) {
      void this.#answer(correlationId, content as Request);
      return;
    }
    const asked = this.#pendingRequests.get(correlationId);
    // The reply came after its request had timed out.
    if (asked === undefined) return;
    this.#pendingRequests.delete(correlationId);
    clearTimeout(asked.timer);
    if (kind === frameKinds.reply) asked.resolve(content as Reply);
    else if (kind === frameKinds.failed) asked.reject(new NoAnswer(String(content)));
    else
      throw new DecodeError(
        `expected a reply frame or a failure frame, but received a frame of kind ${kind}`,
      );
  }

  rejectPendingRequests(): void {
    for (const { reject, timer } of this.#pendingRequests.values()) {
      clearTimeout(timer);
      reject(new NoAnswer("the connection was lost"));
    }
    this.#pendingRequests.clear();
  }

  async #answer(correlationId: number, request: Request): Promise<void> {
    try {
      this.#sendFrame(frameKinds.reply, correlationId, await this.#handle(request));
    } catch (error) {
      if (!(error instanceof NoAnswer)) throw error;
      this.#sendFrame(frameKinds.failed, correlationId, error.message);
    }
  }

  #sendFrame(kind: number, correlationId: number, content: unknown): boolean {
    return this.#send({ kind, write: writeMessage }, { correlationId, content });
  }
}

interface Message {
  readonly correlationId: number;
  readonly content: unknown;
}

function writeMessage(body: ByteWriter, { correlationId, content }: Message): void {
  body.varint(correlationId);
  body.string(JSON.stringify(content));
}

/**
 * Parses a frame's JSON. Its shape is not validated, because the handshake has verified the sender's cluster and
 * version.
 */
function parseFrameJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw new DecodeError("the body of a received frame is not valid JSON");
  }
}

/**
 * The client end of a link to a listening process. It reconnects whenever the connection is lost. Sending a request
 * while disconnected triggers a connection attempt at once, so a running process is always reached, and a dead one is
 * detected.
 */
export class DialledLink implements Link {
  readonly name: string;
  readonly #address: ServiceAddress;
  readonly #hello: Hello;
  readonly #linkEnd: LinkEnd;
  #dialer: Dialer;
  #isClosed = false;
  /** The connection attempt in progress, which waiting requests share. */
  #connectAttempt: PromiseWithResolvers<void> | undefined;

  /** `handle` answers requests from the other side. */
  constructor(address: ServiceAddress, hello: Omit<Hello, "incarnation">, handle: Handler = rejectRequest) {
    this.name = address.name;
    this.#address = address;
    this.#hello = { ...hello, incarnation: 0 };
    this.#linkEnd = new LinkEnd((frame, message) => this.#dialer.send(frame, message), handle);
    this.#dialer = this.#dial();
  }

  async ask(request: Request, withinMs?: number): Promise<Reply> {
    if (this.#isClosed) throw new NoAnswer(`${request.kind}: the link is closed`);
    if (!this.#dialer.connected) await this.#connect();
    return await this.#linkEnd.ask(request, withinMs);
  }

  close(): void {
    this.#isClosed = true;
    this.#dialer.close();
    this.#linkEnd.rejectPendingRequests();
  }

  #dial(): Dialer {
    return new Dialer(this.#address, {
      connected: (connection) => {
        connection.send(helloFrame, this.#hello);
        this.#endConnectAttempt();
      },
      frame: (kind, body) => this.#linkEnd.receiveFrame(kind, body),
      lost: () => this.#linkEnd.rejectPendingRequests(),
      refused: () => this.#endConnectAttempt(),
    });
  }

  /** Resolves when the link is connected or refused, or after the time limit. */
  async #connect(): Promise<void> {
    if (this.#connectAttempt === undefined) {
      this.#connectAttempt = Promise.withResolvers<void>();
      this.#dialer.close();
      this.#dialer = this.#dial();
      const timer = setTimeout(() => this.#endConnectAttempt(), connectTimeoutMs);
      void this.#connectAttempt.promise.then(() => clearTimeout(timer));
    }
    await this.#connectAttempt.promise;
  }

  #endConnectAttempt(): void {
    this.#connectAttempt?.resolve();
    this.#connectAttempt = undefined;
  }
}

function rejectRequest(request: Request): Promise<Reply> {
  return Promise.reject(new NoAnswer(`nobody asks ${request.kind} here`));
}

/**
 * A server's link to the front-end, over the connection that the front-end has opened. The front-end reconnects by
 * itself, so a request of a server that has just started waits for that.
 */
export class FrontEndLink implements Link {
  name = "the front-end";
  #end: LinkEnd | undefined;
  #connected = Promise.withResolvers<void>();

  async ask(request: Request, withinMs = answerTimeoutMs): Promise<Reply> {
    if (this.#end === undefined) {
      const late = Promise.withResolvers<void>();
      const timer = setTimeout(late.resolve, withinMs);
      await Promise.race([this.#connected.promise, late.promise]);
      clearTimeout(timer);
    }
    if (this.#end === undefined) throw new NoAnswer(`${request.kind}: not connected`);
    return await this.#end.ask(request, withinMs);
  }

  attach(name: string, end: LinkEnd): void {
    this.name = name;
    this.#end = end;
    this.#connected.resolve();
  }

  detach(end: LinkEnd): void {
    if (this.#end !== end) return;
    this.#end = undefined;
    this.#connected = Promise.withResolvers<void>();
  }
}

/**
 * Accepts connections at `address`, and answers their requests with `handle`. The front-end's connection is attached to
 * `frontEnd`. Rejects with the operating system's error if it cannot listen.
 */
export function listen(
  address: Address,
  cluster: string,
  handle: Handler,
  frontEnd: FrontEndLink,
): Promise<Listener> {
  return Listener.open(address, (connection) => {
    let hello: Hello | undefined;
    const end = new LinkEnd((frame, message) => connection.send(frame, message), handle);
    return {
      frame: (kind, body) => {
        if (hello !== undefined) {
          end.receiveFrame(kind, body);
          return;
        }
        if (kind !== helloFrame.kind)
          throw new DecodeError(
            `a connection must begin with a hello frame, but the peer sent a frame of kind ${kind}`,
          );
        hello = readHello(body, cluster);
        connection.setPeerName(hello.name);
        if (hello.role === "frontend") frontEnd.attach(hello.name, end);
      },
      closed: () => {
        end.rejectPendingRequests();
        frontEnd.detach(end);
      },
    };
  });
}
