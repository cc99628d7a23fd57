/**
 * An in-memory summary of the write-ahead log's files. Startup builds it by scanning the log, and later writes keep it
 * up to date.
 */
import { type LogIndex, logIndex, term } from "../../lib/units.ts";
import type { EntryId } from "../log/port.ts";
import type { HardState } from "../raft/effect.ts";
import type { TermRun } from "../raft/log-view.ts";
import { MembershipHistory } from "../raft/membership-history.ts";
import type { BaseRecord } from "./base-record.ts";
import { EntryIndex } from "./entry-index.ts";
import {
  forEachTermStart,
  type GroupPosition,
  hardStateOf,
  membershipsOf,
  type ScannedGroup,
} from "./scan.ts";
import { segmentHeaderBytes } from "./segment-format.ts";
import { SegmentList } from "./segment-list.ts";
import type { TailCut } from "./wal-types.ts";

export class LogState {
  base: BaseRecord;
  readonly index: EntryIndex;
  readonly terms: TermRun[] = [];
  readonly memberships: MembershipHistory;
  /**
   * The index and term of the newest membership entry that was found in the files, even if a later write has
   * overwritten it.
   */
  newestMembership: EntryId = { index: logIndex(0), term: term(0) };
  readonly segments = new SegmentList();
  hardState: HardState;
  lastIndex: LogIndex;
  /** The number of the newest segment file in use, or 0 until the first file has been scanned. */
  segment = 0;
  place: GroupPosition = { offset: 0, sequence: 0, chain: 0 };
  /** The offset in the newest segment from which data may not have been synced yet. */
  unsyncedFrom = 0;
  cut: TailCut | undefined;

  constructor(base: BaseRecord) {
    this.base = base;
    this.index = new EntryIndex(logIndex(base.index + 1));
    this.hardState = { term: base.term, votedFor: undefined };
    this.lastIndex = base.index;
    const { members } = base;
    this.memberships = new MembershipHistory(members === undefined ? [] : [{ from: base.index, members }]);
  }

  /**
   * Updates this state with the next group (batch of records) read from the log's files. Returns false, and changes
   * nothing, if the group's entries would leave a gap in the log or lie before its start.
   */
  add(group: ScannedGroup): boolean {
    const counts = group.entries > 0 && group.place.sequence >= this.base.sequence;
    const continues = group.firstIndex > this.base.index && group.firstIndex <= this.lastIndex + 1;
    if (counts && !continues) return false;
    this.unsyncedFrom = group.place.offset === segmentHeaderBytes ? 0 : group.place.offset;
    this.hardState = hardStateOf(group);
    const first = logIndex(group.firstIndex);
    this.segments.add(this.segment, group.length, counts ? first : undefined);
    if (!counts) return true;
    this.lastIndex = logIndex(first + group.entries - 1);
    this.index.add(first, this.lastIndex, this.segment, group.place);
    while ((this.terms.at(-1)?.from ?? 0) >= first) this.terms.pop();
    this.memberships.truncate(first);
    for (const run of membershipsOf(group)) {
      this.memberships.add(run);
      if (run.term >= this.newestMembership.term) this.newestMembership = { index: run.from, term: run.term };
    }
    forEachTermStart(group, this.terms.at(-1)?.term, (from, ofTerm) =>
      this.terms.push({ from, term: ofTerm }),
    );
    return true;
  }
}
