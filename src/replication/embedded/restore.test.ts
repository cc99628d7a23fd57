import { test } from "node:test";
import { replicaId } from "../../lib/units.ts";
import { logLimits } from "../raft/log-limits.ts";
import { MemberGroup } from "./member.test-support.ts";

test("entries covered by an installed snapshot no longer count towards the leader's limit on uncommitted bytes", async (t) => {
  const group = await MemberGroup.bootstrap([replicaId(1)]);
  t.after(() => group.close());
  const log = await group.until(() => group.leader);
  const { term } = log.leadership;
  const payload = new Uint8Array(logLimits.entryBytes);
  for (let bytes = 0; bytes <= logLimits.uncommittedBytes; bytes += payload.length) {
    const index = log.append(payload, term, 1);
    await group.until(() => log.commitIndex >= index || undefined);
    await log.restore(index, term);
  }
});
