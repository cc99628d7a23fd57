/**
 * Writes and reads the file named `founding`, which holds the commands that create a large market, encoded as in the
 * log. `up` writes it when it creates the cluster. The leader reads and appends the commands one by one, so that no
 * process holds all items in memory at once.
 *
 * Format:
 * - the format version, the number of items per command, and the number of commands (u32 each);
 * - the length of each command (u32);
 * - the commands, each preceded by its hash.
 */

import { type FileHandle, open } from "node:fs/promises";
import type { Command } from "../../app/schema.ts";
import { decodeCommand, encodeCommand, latestRules } from "../../app/schema.ts";
import { ByteReader, ByteWriter, DecodeError } from "../../lib/bytes.ts";
import { OperatingFailure, systemErrorCode } from "../../lib/failure.ts";
import { hash128 } from "../../lib/hash128.ts";
import { bootstrapCommand } from "../../market/core/bootstrap.ts";
import type { MarketDefinition } from "../../market/definition/definition.ts";
import { itemsPerBootstrapCommand } from "../../market/definition/definition-head.ts";
import type { BootstrapCommandSource } from "./bootstrapper.ts";

const formatVersion = 1;
const headerBytes = 12;
const hashBytes = 16;
const lengthBytes = 4;

export function encodeBootstrapFile(definition: MarketDefinition): Uint8Array {
  const commands = [encodeCommand(bootstrapCommand(latestRules, definition, undefined))];
  for (
    let existingItems = itemsPerBootstrapCommand;
    existingItems < definition.items.length;
    existingItems += itemsPerBootstrapCommand
  ) {
    commands.push(encodeCommand(bootstrapCommand(latestRules, definition, existingItems)));
  }
  const writer = new ByteWriter(1024 * 1024);
  for (const number of [formatVersion, itemsPerBootstrapCommand, commands.length]) writer.u32(number);
  for (const { length } of commands) writer.u32(length);
  for (const command of commands) {
    for (const word of hash128(command)) writer.u32(word);
    writer.raw(command);
  }
  return writer.peek();
}

/**
 * Returns a function that reads the next bootstrap command from the file. Only the leader calls that function, and only
 * while the market lacks some of its initial items.
 */
export function createBootstrapFileReader(path: string): BootstrapCommandSource {
  return async (existingItems) => {
    try {
      await using file = await open(path);
      return await readCommand(file, existingItems);
    } catch (error) {
      if (!(error instanceof DecodeError) && systemErrorCode(error) === undefined) throw error;
      throw new OperatingFailure(
        "wrong-data",
        `The initial items of the market cannot be read from ${path}: ${(error as Error).message}. ` +
          "The market has no orders yet: create it again with another --data DIR.",
        { cause: error },
      );
    }
  };
}

/**
 * Reads the next bootstrap command. `existingItems` is the market's number of items so far, or `undefined` if the
 * market does not exist yet.
 */
async function readCommand(file: FileHandle, existingItems: number | undefined): Promise<Command> {
  const header = new ByteReader(await readExactly(file, 0, headerBytes));
  if (header.u32() !== formatVersion)
    throw new DecodeError("this version of Bazaar does not support the file's format");
  const items = header.u32();
  const count = header.u32();
  const { size } = await file.stat();
  if (items === 0 || count * lengthBytes > size) throw new DecodeError("the file's header is damaged");
  const table = new ByteReader(await readExactly(file, headerBytes, count * lengthBytes));
  const lengths = Array.from({ length: count }, () => hashBytes + table.u32());
  const start = headerBytes + count * lengthBytes;
  const end = start + sum(lengths);
  if (end !== size)
    throw new DecodeError(`the file has ${size} bytes, but should have ${end} according to its header`);
  const commandIndex = existingItems === undefined ? 0 : existingItems / items;
  const length = lengths[commandIndex];
  if (length === undefined)
    throw new DecodeError(
      `loading cannot resume after ${existingItems} items, because no batch in the file starts at the next item`,
    );
  const bytes = await readExactly(file, start + sum(lengths.slice(0, commandIndex)), length);
  const hash = new ByteReader(bytes);
  const command = bytes.subarray(hashBytes);
  if (hash128(command).some((word) => word !== hash.u32()))
    throw new DecodeError("the file is damaged (a checksum does not match)");
  return decodeCommand(command);
}

const sum = (lengths: readonly number[]): number => lengths.reduce((all, length) => all + length, 0);

async function readExactly(file: FileHandle, offset: number, length: number): Promise<Uint8Array> {
  const bytes = new Uint8Array(length);
  const { bytesRead } = await file.read(bytes, 0, length, offset);
  if (bytesRead < length) throw new DecodeError("the file is truncated");
  return bytes;
}
