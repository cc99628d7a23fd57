import { CommandFailure, exitCodes } from "../../lib/command-line/command-failure.ts";
import type { SourceFault } from "../../protocol/archive.ts";

/** A backup has failed because of the replicas that it copies. Its destination is not at fault. */
export class BackupSourceFailure extends CommandFailure {
  readonly fault: SourceFault;

  constructor(fault: SourceFault, message: string, advice: readonly string[] = []) {
    super(exitCodes.failure, message, advice);
    this.fault = fault;
  }
}
