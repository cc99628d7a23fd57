/** Where an archive is: a directory, or `s3://BUCKET/PATH` with the variables that AWS's own tools read. */
import { resolve } from "node:path";
import { usageFailure } from "../base/command-failure.ts";
import { shown } from "../base/flags.ts";
import { DirectoryObjects } from "./directory-objects.ts";
import type { Objects } from "./objects.ts";
import { type Bucket, S3Objects } from "./s3-objects.ts";

type Environment = Readonly<Record<string, string | undefined>>;

export const isUrl = (location: string): boolean => /^[a-z][a-z0-9+]*:\/\//i.test(location);

/** Contacts nothing. Throws `CommandFailure` if the location or the variables are invalid. */
export function openArchive(location: string, environment: Environment): Objects {
  return isUrl(location)
    ? new S3Objects(bucketOf(location, environment))
    : new DirectoryObjects(resolve(location));
}

export function bucketOf(location: string, environment: Environment): Bucket {
  const [, name, path = ""] = /^s3:\/\/([\w.-]+)((?:\/\w[\w.=-]*)*)\/?$/.exec(location) ?? [];
  if (name === undefined) {
    throw usageFailure(
      `An archive must be a directory or s3://BUCKET/PATH, not ${shown(location.replace(/\/\/.*@/, "//…@"))}.`,
      "The path may have letters, digits and - _ . = /. Name another server than Amazon's in AWS_ENDPOINT_URL.",
    );
  }
  const { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey } = environment;
  if (!accessKeyId || !secretAccessKey) {
    throw usageFailure(
      `The archive ${location} needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.`,
      "Set both variables. Profiles and the roles of instances are not read.",
    );
  }
  const region = environment.AWS_REGION || environment.AWS_DEFAULT_REGION || "us-east-1";
  if (!/^[\w-]+$/.test(region))
    throw usageFailure(`AWS_REGION must be a name such as eu-central-1, not ${shown(region)}.`);
  const { AWS_SESSION_TOKEN: sessionToken } = environment;
  return {
    url: bucketUrl(name, region, environment.AWS_ENDPOINT_URL_S3 || environment.AWS_ENDPOINT_URL),
    prefix: path === "" ? "" : `${path.slice(1)}/`,
    ...{ region, accessKeyId, secretAccessKey },
    ...(sessionToken && { sessionToken }),
  };
}

function bucketUrl(name: string, region: string, endpoint: string | undefined): string {
  // Amazon's certificate does not cover a host name with further dots.
  if (!endpoint && name.includes(".")) return `https://s3.${region}.amazonaws.com/${name}/`;
  if (!endpoint) return `https://${name}.s3.${region}.amazonaws.com/`;
  if (!/^https?:\/\/[^@?#]+$/.test(endpoint) || !URL.canParse(endpoint))
    throw usageFailure(
      "AWS_ENDPOINT_URL must be an address such as https://s3.example:9000, without a user.",
    );
  return `${endpoint.replace(/\/+$/, "")}/${name}/`;
}
