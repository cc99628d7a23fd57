/**
 * The file `access`, which has the market's kind of access as this host last saw it. Front-ends keep it current. It is
 * missing while a market is open because nobody has chosen a kind.
 */
import { join } from "node:path";
import { writeDurably } from "../../../lib/files/durable-file.ts";
import { readTextFile } from "../../../lib/files/text-file.ts";
import type { AccessKind } from "../../../market/definition/definition.ts";

const pathIn = (directory: string): string => join(directory, "access");

export const readAccessFile = (directory: string): string | undefined =>
  readTextFile(pathIn(directory))?.trim();

export const writeAccessFile = (directory: string, kind: AccessKind): void =>
  writeDurably(pathIn(directory), `${kind}\n`);
