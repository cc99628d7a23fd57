/**
 * Parses an archive's location: a directory, or `s3://BUCKET/PATH`. S3 is configured by the environment variables that
 * AWS's own tools read.
 */

import { resolve } from "node:path";
import { usageFailure } from "../../../lib/command-line/command-failure.ts";
import { quoteForMessage } from "../../../lib/command-line/flags.ts";
import { printOverBar } from "../../../lib/command-line/progress.ts";
import { chooseCredentialSource, type Environment } from "./credential-sources.ts";
import { DirectoryObjects } from "./directory-objects.ts";
import type { ObjectStorage } from "./objects.ts";
import { type Bucket, quickRetries, type RetryPolicy } from "./s3-client.ts";
import { S3Objects } from "./s3-objects.ts";

/**
 * The retry policy for restoring or checking an archive. It keeps retrying for a minute, because one failed request
 * among thousands would abort the whole run.
 */
export const restoreRetries: RetryPolicy = {
  forMs: 60_000,
  attempts: 3,
  onDelay: (problem) => printOverBar(`Warning: ${problem}; trying again for about a minute`),
};

export const isUrl = (location: string): boolean => /^[a-z][a-z0-9+]*:\/\//i.test(location);

/**
 * Creates the client for an archive, without sending any request. Throws `CommandFailure` if the location or the `AWS_`
 * environment variables are invalid.
 */
export function openArchive(
  location: string,
  environment: Environment,
  retries: RetryPolicy = quickRetries,
): ObjectStorage {
  return isUrl(location)
    ? new S3Objects(parseBucket(location, environment), retries)
    : new DirectoryObjects(resolve(location));
}

export function parseBucket(location: string, environment: Environment): Bucket {
  const [, name, path = ""] = /^s3:\/\/([\w.-]+)((?:\/\w[\w.=-]*)*)\/?$/.exec(location) ?? [];
  if (name === undefined) {
    throw usageFailure(
      `An archive must be a directory or s3://BUCKET/PATH, not ${quoteForMessage(location.replace(/\/\/.*@/, "//…@"))}.`,
      "The path may have letters, digits and - _ . = /. For a server other than Amazon's, set AWS_ENDPOINT_URL.",
    );
  }
  const region = environment.AWS_REGION || environment.AWS_DEFAULT_REGION || "us-east-1";
  if (!/^[\w-]+$/.test(region))
    throw usageFailure(`AWS_REGION must be a name such as eu-central-1, not ${quoteForMessage(region)}.`);
  const credentials = chooseCredentialSource(environment, region);
  if (credentials === undefined) {
    throw usageFailure(
      `The archive ${location} needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.`,
      "Set both variables. Or unset both, and either set AWS_PROFILE to use a profile, or set AWS_EC2_METADATA_DISABLED=false to use the EC2 instance's role (docs/operate/backups.md).",
    );
  }
  const prefix = path === "" ? "" : `${path.slice(1)}/`;
  return { url: bucketUrl(name, region, environment), prefix, region, credentials };
}

/** The AWS partitions that have their own domain name, each with the prefix of its region names. */
const partitionDomains = [
  ["cn-", "amazonaws.com.cn"],
  ["eusc-", "amazonaws.eu"],
  ["eu-isoe-", "cloud.adc-e.uk"],
  ["us-iso-", "c2s.ic.gov"],
  ["us-isob-", "sc2s.sgov.gov"],
  ["us-isof-", "csp.hci.ic.gov"],
] as const;

function bucketUrl(name: string, region: string, environment: Environment): string {
  const custom = environment.AWS_ENDPOINT_URL_S3 || environment.AWS_ENDPOINT_URL;
  const domain = partitionDomains.find(([prefix]) => region.startsWith(prefix))?.[1] ?? "amazonaws.com";
  const endpoint = custom || `https://s3.${region}.${domain}`;
  if (!/^https?:\/\/[^@?#]+$/.test(endpoint) || !URL.canParse(endpoint))
    throw usageFailure(
      "AWS_ENDPOINT_URL must be an address such as https://s3.example:9000, without a user name, password, query or fragment.",
    );
  const base = endpoint.replace(/\/*$/, "/");
  const style = environment.AWS_S3_ADDRESSING_STYLE || "auto";
  if (!["auto", "path", "virtual"].includes(style))
    throw usageFailure(
      `AWS_S3_ADDRESSING_STYLE must be auto, path or virtual, not ${quoteForMessage(style)}.`,
    );
  // Amazon's wildcard certificate does not cover a bucket name that contains dots.
  if (style === "path" || (style === "auto" && (custom || name.includes(".")))) return `${base}${name}/`;
  const url = base.replace("://", `://${name}.`);
  if (URL.canParse(url)) return url;
  throw usageFailure(
    "AWS_S3_ADDRESSING_STYLE=virtual needs a host name in AWS_ENDPOINT_URL, not an IP address.",
  );
}
