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
import { limits, output, podman, providePodman, succeeds } from "./podman.ts";

/** The tag of the base image. It is kept in Podman's store between runs, because building it takes a minute or two. */
const base = `localhost/bazaar-base:${process.versions.node}`;

async function inScratch(use: (directory: string) => Promise<unknown>): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), "bazaar-image-"));
  try {
    await use(directory);
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

async function makeBase(scratch: string): Promise<void> {
  const [system, packed] = [join(scratch, "system"), join(scratch, "system.tar")];
  await output("debootstrap", ["--variant=minbase", "bookworm", system]);
  await output("chroot", [system, "useradd", "--uid=1000", "--create-home", "node"]);
  await cp(process.execPath, join(system, "usr/local/bin/node"));
  await output("tar", ["--create", "--file", packed, "--exclude=*.deb", "--directory", system, "."]);
  await podman("import", "--change=ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin", packed, base);
}

/** Copies a checkout's build context (the files that `COPY . .` would copy) into the directory `to`. */
export function copyContext(checkout: string, to: string): Promise<void> {
  return inScratch(async (scratch) => {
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

async function hashOf(containerfile: string, context: string): Promise<string> {
  const hash = createHash("sha256").update(base).update(containerfile);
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
  if (!(await succeeds(podman("image", "exists", base)))) await inScratch(makeBase);
  const text = await readFile(join(root, "deploy/Containerfile"), "utf8");
  const [, first = "", last] = text.replaceAll("\\\n", "").split(/^(?=FROM )/m);
  const command = present(/^RUN (.*)$/m.exec(first)?.[1], "the first stage's command");
  await inScratch(async (scratch) => {
    const [cwd, file] = [join(scratch, "build"), join(scratch, "Containerfile")];
    await copyContext(root, cwd);
    const label = `bazaar.sources=${await hashOf(text, cwd)}`;
    const [built] = (await podman("images", "--quiet", `--filter=label=${label}`)).split("\n");
    if (built) return await podman("tag", built, tag);
    await output("sh", ["-c", command], { cwd, env: { ...process.env, npm_config_prefer_offline: "true" } });
    await writeFile(file, `ARG BASE=${base}\nFROM scratch AS build\nCOPY . /build/app\n${last}`);
    const flags = ["--format=docker", "--layers=false", "--network=none", "--pull=never", ...limits];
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
