import assert from "node:assert/strict";
import { afterEach, beforeEach, describe, test } from "node:test";
import { Machine } from "../machines/machine.ts";
import { Network } from "../machines/network.ts";
import { Schedule } from "../machines/schedule.ts";
import { enterWorld } from "./clock.ts";
import { connect, createServer, type Socket } from "./net.ts";

const port = 7;

class TestNetwork {
  readonly schedule = new Schedule(1);
  readonly network = new Network(this.schedule);
  readonly client = new Machine(this.schedule, "client");
  readonly server = new Machine(this.schedule, "server");
  readonly eventLog: string[] = [];
  /** The server's end of the connection. */
  accepted: Socket | undefined;
  socket: Socket | undefined;

  constructor() {
    enterWorld(this.network);
    this.network.ports.set(port, this.server);
    this.client.startProcess();
    this.server.startProcess();
  }

  listen(): void {
    this.#runOnMachine(this.server, () => {
      const server = createServer();
      server.on("connection", (socket: Socket) => {
        this.accepted = socket;
        this.#logSocketEvents("server", socket);
      });
      server.listen({ port });
    });
  }

  dial(): void {
    this.#runOnMachine(this.client, () => {
      this.socket = connect({ port });
      this.socket.on("connect", () => this.eventLog.push("client: connected"));
      this.#logSocketEvents("client", this.socket);
    });
  }

  send(text: string): void {
    this.#runOnMachine(this.client, () => void this.socket?.write(Buffer.from(text)));
  }

  get serverReceivedText(): string {
    return this.eventLog.flatMap((line) => /^server: data (.*)$/.exec(line)?.[1] ?? []).join("");
  }

  async wait(ms: number): Promise<void> {
    await this.schedule.run(this.schedule.now + ms);
  }

  #logSocketEvents(who: string, socket: Socket): void {
    socket.on("data", (bytes: Buffer) => this.eventLog.push(`${who}: data ${bytes}`));
    socket.on("error", (error: NodeJS.ErrnoException) => this.eventLog.push(`${who}: ${error.code}`));
    socket.on("close", () => this.eventLog.push(`${who}: closed`));
  }

  #runOnMachine(machine: Machine, run: () => void): void {
    this.schedule.runOn(machine, 0, "input", run);
  }
}

let world: TestNetwork;

beforeEach(() => {
  world = new TestNetwork();
});

afterEach(() => {
  enterWorld(undefined);
});

describe("the simulator's TCP sockets", () => {
  test("a simulated connection delivers bytes in the order in which they were written", async () => {
    world.listen();
    world.dial();
    for (let i = 0; i < 50; i++) world.send(`${i},`);
    await world.wait(100);
    assert.equal(world.serverReceivedText, Array.from({ length: 50 }, (_, i) => `${i},`).join(""));
    assert.ok(world.eventLog.includes("client: connected"));
  });

  test("connecting to a simulated port without a listener fails with ECONNREFUSED", async () => {
    world.dial();
    await world.wait(100);
    assert.deepEqual(world.eventLog, ["client: ECONNREFUSED", "client: closed"]);
  });

  test("data sent over a cut link does not arrive until the link is healed", async () => {
    world.listen();
    world.dial();
    await world.wait(10);
    world.network.cut(world.client, world.server);
    world.send("late");
    await world.wait(5_000);
    assert.equal(world.serverReceivedText, "");
    world.network.heal();
    await world.wait(1_000);
    assert.equal(world.serverReceivedText, "late");
  });

  test("a client does not notice its server's power failure until it sends to the restarted machine, and gets ECONNRESET", async () => {
    world.listen();
    world.dial();
    await world.wait(10);
    world.server.hasPower = false;
    world.network.processEnded(world.server);
    world.server.endProcess();
    await world.wait(1_000);
    assert.ok(!world.eventLog.includes("client: closed"), "silence");
    world.server.hasPower = true;
    world.server.startProcess();
    world.send("is anybody there");
    await world.wait(1_000);
    assert.deepEqual(world.eventLog.slice(-2), ["client: ECONNRESET", "client: closed"]);
    assert.equal(world.serverReceivedText, "");
  });

  test("TCP keep-alive closes an idle connection once the peer's machine is back from a power failure", async () => {
    world.listen();
    world.dial();
    await world.wait(10);
    world.socket?.setKeepAlive(true, 1_000);
    world.server.hasPower = false;
    world.network.processEnded(world.server);
    world.server.endProcess();
    await world.wait(2_500);
    assert.ok(!world.eventLog.includes("client: closed"), "silence");
    world.server.hasPower = true;
    await world.wait(2_500);
    assert.ok(world.eventLog.includes("client: closed"));
  });

  test("sending on a connection that the peer closed during a network cut fails with ECONNRESET", async () => {
    world.listen();
    world.dial();
    await world.wait(10);
    world.accepted?.setKeepAlive(true, 100);
    world.network.cut(world.client, world.server);
    await world.wait(2_000);
    world.network.heal();
    assert.deepEqual(world.eventLog.slice(-2), ["server: ETIMEDOUT", "server: closed"]);
    world.send("is anybody there");
    await world.wait(1_000);
    assert.deepEqual(world.eventLog.slice(-2), ["client: ECONNRESET", "client: closed"]);
  });

  test("a connection to a paused server is accepted, and its data is delivered when the server resumes", async () => {
    world.listen();
    await world.wait(10);
    world.server.pause();
    world.dial();
    world.send("hello");
    await world.wait(1_000);
    assert.deepEqual(world.eventLog, ["client: connected"]);
    world.server.resume();
    await world.wait(10);
    assert.equal(world.serverReceivedText, "hello");
  });

  test("a socket's `writableLength` counts the backlog while the receiver is paused, and returns to 0 when it resumes", async () => {
    world.listen();
    world.dial();
    await world.wait(10);
    world.server.pause();
    world.send("x".repeat(1_000_000));
    await world.wait(100);
    assert.ok((world.socket?.writableLength ?? 0) > 500_000);
    world.server.resume();
    await world.wait(100);
    assert.equal(world.socket?.writableLength, 0);
  });
});
