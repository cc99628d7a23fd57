/**
 * The supervisor's side of the control socket. File permissions restrict the socket to the owner of the data directory.
 * Supervisors on other hosts connect over the network instead, authenticated by the market's shared encryption key.
 */

import { chmodSync, rmSync } from "node:fs";
import { createServer, type Server, type Socket } from "node:net";
import { CommandFailure } from "../../../lib/command-line/command-failure.ts";
import { LineReader } from "../../../lib/line-reader.ts";
import type { SecureAddress } from "../../../lib/net/address.ts";
import { createSecureServer } from "../../../lib/net/secure-link.ts";
import { closeServer, listen } from "../../../lib/net/server-socket.ts";
import { highestWatchLevel, isRequestEvent, type WatchLevel } from "../../../protocol/request-events.ts";
import type { TimelineEvent } from "../../../protocol/timeline.ts";
import {
  type ControlKind,
  type ControlReply,
  type ControlRequest,
  controlLimits,
  parseRequest,
  refused,
} from "./control.ts";

export interface ControlEvents {
  request(request: ControlRequest<Exclude<ControlKind, "watch">>): Promise<ControlReply>;
  /**
   * Called whenever a watcher connects or disconnects, with the highest level of detail that any watcher has requested.
   */
  watched(level: WatchLevel): void;
}

export class ControlServer {
  /** The path of the socket's file; empty for a server on the network. */
  readonly path: string;
  readonly #server: Server;
  readonly #events: ControlEvents;
  readonly #sockets = new Set<Socket>();
  /**
   * The connections that watch events. `missed` counts the events that were skipped for a slow watcher since the last
   * one sent to it.
   */
  readonly #watchers = new Map<Socket, { readonly level: WatchLevel; missed: number }>();

  private constructor(path: string, server: Server, events: ControlEvents) {
    this.path = path;
    this.#server = server;
    this.#events = events;
    // Node closes connections beyond this limit at once.
    server.maxConnections = controlLimits.clients;
  }

  /**
   * Listens on a Unix socket at `path`, deleting any existing one. The caller must hold the data directory's lock, so
   * that an existing socket can only be left over from a killed supervisor.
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

  /** Opens an encrypted server for the supervisors of other hosts. `createSecureServer` says whom it admits. */
  static async openToHosts(
    { host, port, key, run }: SecureAddress,
    events: ControlEvents,
  ): Promise<ControlServer> {
    const server = createSecureServer(key, run);
    const control = new ControlServer("", server, events);
    server.on("secureConnection", (socket: Socket) => control.#accept(socket));
    await listen(server, { host, port });
    return control;
  }

  publish(event: TimelineEvent): void {
    for (const [socket, watcher] of this.#watchers) {
      if (watcher.level !== "requests" && isRequestEvent(event.event)) continue;
      if (socket.writableLength > controlLimits.watcherBytes) {
        watcher.missed++;
        continue;
      }
      if (watcher.missed > 0) this.#reply(socket, { kind: "dropped", count: watcher.missed });
      watcher.missed = 0;
      this.#reply(socket, { kind: "event", event });
    }
  }

  /** Closes the server, after flushing the replies that are still being sent. */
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
      if (this.#watchers.delete(socket)) this.#watchersChanged();
    });
  }

  #receive(socket: Socket, line: string): void {
    const request = parseRequest(line);
    if (request === undefined) {
      this.#reply(
        socket,
        refused(
          "The supervisor cannot parse this request. It expects one line of JSON with a known `verb` and that verb's fields.",
        ),
      );
      return;
    }
    if (request.verb === "watch") {
      const level = request.requests ? "requests" : "events";
      this.#watchers.set(socket, { level, missed: 0 });
      this.#watchersChanged();
      this.#reply(socket, { kind: "done", message: "watching", level });
      return;
    }
    void this.#events.request(request).then(
      (reply) => this.#reply(socket, reply),
      (error: unknown) => {
        const text = error instanceof CommandFailure ? [error.message, ...error.advice].join(" ") : error;
        this.#reply(socket, refused(String(text)));
      },
    );
  }

  #watchersChanged(): void {
    this.#events.watched(highestWatchLevel(Array.from(this.#watchers.values(), ({ level }) => level)));
  }

  #reply(socket: Socket, reply: ControlReply): void {
    if (!socket.destroyed) socket.write(`${JSON.stringify(reply)}\n`);
  }
}
