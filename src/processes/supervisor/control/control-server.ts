/**
 * The supervisor's side of the control socket. File permissions restrict it to the owner of the data directory. Other hosts
 * connect over the network, with the market's key.
 */

import { chmodSync, rmSync } from "node:fs";
import { createServer, type Server, type Socket } from "node:net";
import { LineReader } from "../../../lib/line-reader.ts";
import type { Address } from "../../../lib/net/address.ts";
import { secureServer } from "../../../lib/net/secure-link.ts";
import { closeServer, listen } from "../../../lib/net/server-socket.ts";
import type { TimelineEvent } from "../../../protocol/timeline.ts";
import {
  type ControlReply,
  type ControlRequest,
  type ControlVerb,
  controlLimits,
  done,
  parseRequest,
  refused,
} from "./control.ts";

export interface ControlEvents {
  request(request: ControlRequest<Exclude<ControlVerb, "watch">>): Promise<ControlReply>;
  /** Called when the first watcher connects and when the last one disconnects. */
  watched(on: boolean): void;
}

export class ControlServer {
  /** Of the socket's file; empty for a server on the network. */
  readonly path: string;
  readonly #server: Server;
  readonly #events: ControlEvents;
  readonly #sockets = new Set<Socket>();
  /** For each watcher, the number of events that were skipped since its last one. */
  readonly #watchers = new Map<Socket, number>();

  private constructor(path: string, server: Server, events: ControlEvents) {
    this.path = path;
    this.#server = server;
    this.#events = events;
    // Further connections are closed at once.
    server.maxConnections = controlLimits.clients;
  }

  /**
   * The data directory must be locked, so that an existing socket at `path` can only be left over from a killed
   * supervisor.
   */
  static async open(path: string, events: ControlEvents): Promise<ControlServer> {
    rmSync(path, { force: true });
    const server = createServer();
    const control = new ControlServer(path, server, events);
    server.on("connection", (socket) => control.#accept(socket));
    await listen(server, { path });
    chmodSync(path, 0o600);
    return control;
  }

  /** For the supervisors of other hosts, which have the address's key. */
  static async openToHosts(
    { host, port, key }: Required<Address>,
    events: ControlEvents,
  ): Promise<ControlServer> {
    const server = secureServer(key);
    const control = new ControlServer("", server, events);
    server.on("secureConnection", (socket: Socket) => control.#accept(socket));
    await listen(server, { host, port });
    return control;
  }

  publish(event: TimelineEvent): void {
    for (const [watcher, missed] of this.#watchers) {
      if (watcher.writableLength > controlLimits.watcherBytes) {
        this.#watchers.set(watcher, missed + 1);
        continue;
      }
      if (missed > 0) {
        this.#watchers.set(watcher, 0);
        this.#reply(watcher, { kind: "dropped", count: missed });
      }
      this.#reply(watcher, { kind: "event", event });
    }
  }

  /** Sends pending replies before it closes. */
  async close(): Promise<void> {
    const closed = closeServer(this.#server);
    for (const socket of this.#sockets) socket.destroySoon();
    await closed;
  }

  #accept(socket: Socket): void {
    this.#sockets.add(socket);
    const reader = new LineReader(controlLimits.requestBytes, (line) => this.#receive(socket, line));
    socket.on("data", (chunk: Buffer) => {
      if (!reader.push(chunk)) socket.destroy();
    });
    // Clients may disconnect at any time.
    socket.on("error", () => undefined);
    socket.on("close", () => {
      this.#sockets.delete(socket);
      if (this.#watchers.delete(socket) && this.#watchers.size === 0) this.#events.watched(false);
    });
  }

  #receive(socket: Socket, line: string): void {
    const request = parseRequest(line);
    if (request === undefined) {
      this.#reply(socket, refused("This is not a valid request for the control socket."));
      return;
    }
    if (request.verb === "watch") {
      if (this.#watchers.size === 0) this.#events.watched(true);
      this.#watchers.set(socket, 0);
      this.#reply(socket, done("watching"));
      return;
    }
    void this.#events.request(request).then(
      (reply) => this.#reply(socket, reply),
      (error: unknown) => this.#reply(socket, refused(String(error))),
    );
  }

  #reply(socket: Socket, reply: ControlReply): void {
    if (!socket.destroyed) socket.write(`${JSON.stringify(reply)}\n`);
  }
}
