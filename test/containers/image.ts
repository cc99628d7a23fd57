/**
 * Builds deploy/Containerfile on a machine that cannot reach a container registry:
 *
 *     node test/containers/image.ts [TAG]        default: bazaar
 *
 * The base image is replaced by a minimal Debian with the running Node binary. The first build stage's command runs
 * directly on the host, on the files that .dockerignore does not exclude. Podman builds the last stage unchanged.
 */
import { createHash } from "node:crypto";
import { cp, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { root } from "../../scripts/check.ts";
import { present } from "../../src/lib/assert.ts";
import { podman, providePodman, runForOutput, succeeds, ulimitFlags } from "./podman.ts";

/** The tag of the base image. It is kept in Podman's store between runs, because building it takes a minute or two. */
const baseImageTag = `localhost/bazaar-base:${process.versions.node}`;

async function withTemporaryDirectory(use: (directory: string) => Promise<unknown>): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), "bazaar-image-"));
  try {
    await use(directory);
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

async function buildBaseImage(scratch: string): Promise<void> {
  const [system, packed] = [join(scratch, "system"), join(scratch, "system.tar")];
  await runForOutput("debootstrap", ["--variant=minbase", "--include=libatomic1", "bookworm", system]);
  await runForOutput("chroot", [system, "useradd", "--uid=1000", "--create-home", "node"]);
  await cp(process.execPath, join(system, "usr/local/bin/node"));
  await runForOutput("tar", ["--create", "--file", packed, "--exclude=*.deb", "--directory", system, "."]);
  await podman("import", "--change=ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin", packed, baseImageTag);
}

/** Copies a checkout's build context (the files that `COPY . .` would copy) into the directory `to`. */
export function copyBuildContext(checkout: string, to: string): Promise<void> {
  return withTemporaryDirectory(async (scratch) => {
    const file = join(scratch, "Containerfile");
    await writeFile(file, "FROM scratch\nCOPY . .\n");
    const id = (
      await podman("build", "--quiet", "--no-cache", "--layers=false", "--file", file, checkout)
    ).trim();
    try {
      await cp((await podman("image", "mount", id)).trim(), to, { recursive: true });
    } finally {
      await podman("image", "unmount", id);
      await podman("rmi", id);
    }
  });
}

async function hashBuildInputs(containerfile: string, context: string): Promise<string> {
  const hash = createHash("sha256").update(baseImageTag).update(containerfile);
  for (const entry of await readdir(context, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name);
    if (entry.isFile()) hash.update(path.slice(context.length)).update(await readFile(path));
  }
  return hash.digest("hex");
}

/**
 * Builds and tags Bazaar's image, which takes about a minute. Reuses an image that was built from identical sources.
 */
export async function buildImage(tag: string): Promise<void> {
  if (!(await succeeds(podman("image", "exists", baseImageTag))))
    await withTemporaryDirectory(buildBaseImage);
  const text = await readFile(join(root, "deploy/Containerfile"), "utf8");
  const [, first = "", last] = text.replaceAll("\\\n", "").split(/^(?=FROM )/m);
  const command = present(/^RUN (.*)$/m.exec(first)?.[1], "the first stage's command");
  await withTemporaryDirectory(async (scratch) => {
    const [cwd, file] = [join(scratch, "build"), join(scratch, "Containerfile")];
    await copyBuildContext(root, cwd);
    const label = `bazaar.sources=${await hashBuildInputs(text, cwd)}`;
    const [built] = (await podman("images", "--quiet", `--filter=label=${label}`)).split("\n");
    if (built) return await podman("tag", built, tag);
    await runForOutput("sh", ["-c", command], {
      cwd,
      env: { ...process.env, npm_config_prefer_offline: "true" },
    });
    await writeFile(file, `ARG BASE=${baseImageTag}\nFROM scratch AS build\nCOPY . /build/app\n${last}`);
    const flags = ["--format=docker", "--layers=false", "--network=none", "--pull=never", ...ulimitFlags];
    return await podman("build", ...flags, "--label", label, "--file", file, "--tag", tag, join(cwd, "app"));
  });
}

if (import.meta.main) {
  const obstacle = providePodman();
  if (obstacle) throw new Error(`Building the image ${obstacle}`);
  const [tag = "bazaar"] = process.argv.slice(2);
  await buildImage(tag);
  console.log(`built ${tag}`);
}
