import { after, before, test } from "node:test";
import { describeLogConformance } from "../../log/conformance.test-support.ts";
import { openLogGroup } from "../log-group.test-support.ts";
import { assertComparesRecords, openTestEngine } from "../port/driver.test-support.ts";
import { EtcdCluster, hasEtcd } from "./etcd-cluster.test-support.ts";
import { EtcdEngine } from "./etcd-engine.ts";

if (hasEtcd) {
  let cluster: EtcdCluster;
  let groups = 0;
  before(async () => {
    cluster = await EtcdCluster.start(3);
  });
  after(() => cluster.close());

  test("a write is refused if another record has the expected sequence number", (t) =>
    assertComparesRecords(openTestEngine(t, cluster.url())));

  describeLogConformance("the log on etcd", () => {
    const prefix = `/group-${++groups}/`;
    return openLogGroup(() => {
      const engine = new EtcdEngine(cluster.options, prefix);
      return { engine, cut: () => void engine.close() };
    });
  });
} else {
  test("the log on etcd passes the conformance suite", { skip: "etcd is not installed" }, () => {});
}
