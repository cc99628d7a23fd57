/**
 * Records the messages on one simulated network, for the playground's diagram. It also drops messages when a guided
 * story injects that fault.
 */
import { present } from "../../../src/lib/assert.ts";
import { ByteReader } from "../../../src/lib/bytes.ts";
import type { Channel, HttpPayload, Network, NetworkTap, Payload } from "../../sim/machines/network.ts";
import { frameHeaderBytes } from "../../sim/modules/net.ts";
import { type MessageView, type ProcessName, processNames } from "../protocol.ts";
import { keepNewest } from "./newest.ts";

export interface FrameDescription extends Pick<MessageView, "label" | "topic"> {
  /**
   * Marks a message that the playground's guided stories can pick as the target of a fault. `order` is an order sent
   * from the front-end to the leader, and `reply` is the leader's answer.
   */
  readonly role?: "order" | "reply" | "invalidation";
}

export interface SentFrame extends Pick<MessageView, "from" | "to"> {
  readonly kind: number;
  readonly body: ByteReader;
}

/** An HTTP message between two processes. */
export interface SentHttp extends HttpPayload {
  readonly from: ProcessName;
  readonly to: ProcessName;
}

/**
 * Gives each message between processes its label and topic, once, when it is sent. Bazaar's processes exchange frames, and
 * the published ones HTTP.
 */
export interface MessageLabeller {
  describeFrame?(frame: SentFrame): FrameDescription;
  describeHttp?(message: SentHttp): FrameDescription;
}

export const routineDescription = (label: string): FrameDescription => ({ label, topic: "routine" });

export interface Message {
  view: MessageView;
  readonly roles: readonly FrameDescription["role"][];
  readonly channel: Channel;
  readonly payload: Payload;
}

/**
 * The maximum number of in-flight messages shown. If there are more, routine messages (such as heartbeats) are hidden
 * first, provided that they are stuck at a cut link. After that, the oldest messages are hidden.
 */
const inFlightMax = 80;
const maxShownDeliveredMessages = 20;

const endpointName = ({ name }: Channel["from"]): MessageView["from"] =>
  processNames.find((each) => each === name) ?? "buyers";

export class Traffic implements NetworkTap {
  readonly #network: Network;
  readonly #labeller: MessageLabeller;
  readonly #onActivity: (name: ProcessName) => void;
  readonly #inFlight = new Map<() => void, Message>();
  /**
   * Recently delivered messages. Routine ones, such as heartbeats, have a separate list, so that they do not push out
   * the interesting ones.
   */
  readonly #deliveredMessages = { routine: [] as MessageView[], other: [] as MessageView[] };
  readonly #brokenChannels = new WeakSet<Channel>();
  /** The messages that were under way when their link was cut, in the order in which they would have arrived. */
  readonly #caughtInCut: (() => void)[] = [];
  #lastId = 0;
  /** The number of messages sent so far, not counting routine ones such as heartbeats. */
  nonRoutineMessageCount = 0;
  /**
   * The HTTP request most recently delivered to the front-end, used to match traces to the user's requests. It is
   * `undefined` if the front-end was paused, because the front-end may then read its requests in a different sequence
   * than they were delivered.
   */
  lastRequest: object | undefined;

  /**
   * `onActivity` is called when a process receives any message, or sends one other than routine traffic such as
   * heartbeats.
   */
  constructor(network: Network, labeller: MessageLabeller, onActivity: (name: ProcessName) => void) {
    this.#network = network;
    this.#onActivity = onActivity;
    this.#labeller = labeller;
  }

  get inFlight(): readonly Message[] {
    return [...this.#inFlight.values()];
  }

  view(): readonly MessageView[] {
    const arrived = Object.values(this.#deliveredMessages).flat();
    return [...arrived, ...this.inFlight.map(({ view }) => view)].sort((a, b) => a.id - b.id);
  }

  /**
   * Drops every message on the channel, both in flight and future. Dropping only one would be unrealistic: TCP never
   * loses one message and then delivers the next.
   */
  breakChannel(channel: Channel): void {
    this.#brokenChannels.add(channel);
    for (const message of this.#inFlight.values())
      if (message.channel === channel) message.view = { ...message.view, isLost: true };
  }

  /** Repairs all cut links. */
  heal(): void {
    for (const arrive of this.#caughtInCut.splice(0)) {
      this.departed(arrive, this.#network.schedule.now);
      this.#network.schedule.after(0, arrive);
    }
    this.#network.heal();
  }

  sent(channel: Channel, payload: Payload, deliver: () => void): () => void {
    const message = this.#newMessage(channel, payload);
    if (message.view.topic !== "routine") {
      this.nonRoutineMessageCount++;
      if (message.view.from !== "buyers") this.#onActivity(message.view.from);
    }
    const arrive = (): void => {
      const isBroken = this.#brokenChannels.has(channel);
      // The network holds back only what is sent after a cut, but nothing may be seen to cross a cut link.
      if (!isBroken && this.#network.isCut(channel.from, channel.to)) {
        message.view = { ...message.view, arrivesMs: undefined };
        return void this.#caughtInCut.push(arrive);
      }
      const isDiscarded = payload.kind === "http" && payload.isDiscarded();
      const view = { ...message.view, isLost: isBroken || isDiscarded || !channel.to.isRunning };
      if (this.#inFlight.delete(arrive))
        keepNewest(
          this.#deliveredMessages[view.topic === "routine" ? "routine" : "other"],
          view,
          maxShownDeliveredMessages,
        );
      if (payload.kind === "http" && view.from === "buyers")
        this.lastRequest = channel.to.isPaused ? undefined : payload.request;
      if (isBroken) return;
      deliver();
      if (view.to !== "buyers") this.#onActivity(view.to);
    };
    if (this.#inFlight.set(arrive, message).size > inFlightMax) this.#hideOneInFlightMessage();
    return arrive;
  }

  departed(arrive: () => void, arrivesMs: number): void {
    const message = this.#inFlight.get(arrive);
    if (message !== undefined)
      message.view = { ...message.view, sentMs: message.channel.from.schedule.now, arrivesMs };
  }

  #hideOneInFlightMessage(): void {
    const all = [...this.#inFlight];
    const hidden =
      all.find(([, { view }]) => view.topic === "routine" && view.arrivesMs === undefined) ?? all[0];
    if (hidden !== undefined) this.#inFlight.delete(hidden[0]);
  }

  #describe(
    payload: Payload,
    { from, to }: Pick<MessageView, "from" | "to">,
  ): readonly (FrameDescription | undefined)[] {
    if (payload.kind === "bytes")
      return splitFrames(payload.bytes).map((frame) =>
        this.#labeller.describeFrame?.({ ...frame, from, to }),
      );
    if (from === "buyers" || to === "buyers") return [describeBuyerHttp(payload)];
    return [this.#labeller.describeHttp?.({ ...payload, from, to })];
  }

  #newMessage(channel: Channel, payload: Payload): Message {
    const ends = { from: endpointName(channel.from), to: endpointName(channel.to) };
    const parts = this.#describe(payload, ends).map((part) => present(part, "a message's label"));
    // One socket write can contain several frames. Its label lists the frames that have a `role`. If there are none, it
    // names the first frame that is not background traffic such as a heartbeat.
    const withRole = parts.filter(({ role }) => role !== undefined);
    const main =
      withRole[0] ?? parts.find((part) => part.topic !== "routine") ?? present(parts[0], "a frame");
    const label = [...new Set([main, ...withRole].map((part) => part.label))].join(" + ");
    const { topic } = main;
    const times = { sentMs: channel.from.schedule.now, arrivesMs: undefined };
    const view = {
      id: ++this.#lastId,
      ...ends,
      label,
      topic,
      ...times,
      isLost: this.#brokenChannels.has(channel),
    };
    return { view, roles: parts.map(({ role }) => role), channel, payload };
  }
}

function describeBuyerHttp({ request, reply }: HttpPayload): FrameDescription {
  const status = reply?.status;
  if (request.url.startsWith("/orders/")) {
    const label =
      status === undefined ? "my order?" : status === 200 ? "found" : status === 404 ? "not found" : "error";
    return { label, topic: "read" };
  }
  const isRead = request.method === "GET";
  const topic = isRead ? "read" : "order";
  if (status === undefined) return { label: isRead ? "look up" : "buy", topic };
  if (status === 200) return { label: isRead ? "stock" : "confirmed", topic };
  return { label: status < 500 ? "refused" : "error", topic };
}

/**
 * Splits the bytes of a socket write into frames. Each frame consists of its body's length (4 bytes), its kind (1 byte)
 * and its body.
 */
function splitFrames(bytes: Uint8Array): readonly Pick<SentFrame, "kind" | "body">[] {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const frames = [];
  for (let at = 0; at < bytes.length;) {
    const start = at + frameHeaderBytes;
    at = start + view.getUint32(at, true);
    frames.push({ kind: view.getUint8(start - 1), body: new ByteReader(bytes, start, at) });
  }
  return frames;
}
