import { test } from "node:test";
import { openArchive } from "./location.ts";
import { MockS3 } from "./mock-s3.test-support.ts";
import { testObjects } from "./objects.test-support.ts";

test("a bucket", async (t) => {
  const s3 = await MockS3.start();
  t.after(() => s3.close());
  await testObjects(t, openArchive("s3://shop/x", s3.environment), 35);
});
