/**
 * Thrown for any damage to the write-ahead log other than a torn tail. It may affect committed entries, so nothing is
 * repaired, and nothing on the disk is changed. The caller quarantines the log, and the replica recovers from its peers
 * (quarantine-log.ts). It must not simply continue with an empty log: it could then vote twice in a term, and form a
 * majority without the entries that it had acknowledged.
 */
export class WalDamaged extends Error {
  override readonly name = "WalDamaged";
  /** The name of the damaged file, within the log's directory. */
  readonly segment: string;
  /** Where in the file the damage was found. */
  readonly offset: number;
  readonly found: string;

  constructor(segment: string, offset: number, found: string) {
    super(
      `The write-ahead log is damaged in ${segment} at byte ${offset}: ${found}. ` +
        "This replica may have lost committed entries. Check the disk.",
    );
    this.segment = segment;
    this.offset = offset;
    this.found = found;
  }
}
