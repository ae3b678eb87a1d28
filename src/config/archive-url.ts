/** Reads the places and durations of an archive, as directives and the command line give them. */
export type ArchiveLocation =
  | { readonly kind: 'file'; readonly directory: string }
  /** `prefix` is empty, or ends with a slash. */
  | { readonly kind: 's3'; readonly bucket: string; readonly prefix: string };

export const urlForms = 'An archive is s3://BUCKET/PATH, with letters, digits and . _ - = in its names, or file:///PATH';
export const endpointForm = 'An endpoint is https://HOST[:PORT][/PATH], or the same with http, without a user or a query';
export const durationForm = 'A duration is a number with the unit s, m, h or d, such as 7d';

const unitMs: Readonly<Record<string, number>> = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };

export function parseArchiveUrl(url: string): ArchiveLocation | undefined {
  const [, directory] = /^file:\/\/(\/.*?[^/])\/*$/.exec(url) ?? [];
  if (directory !== undefined) return { kind: 'file', directory };
  const [, bucket, path = ''] = /^s3:\/\/(\w[\w.-]*)((?:\/(?!\.\.?(?:\/|$))[\w.=-]+)*)\/?$/.exec(url) ?? [];
  return bucket === undefined ? undefined : { kind: 's3', bucket, prefix: path === '' ? '' : `${path.slice(1)}/` };
}

export function isEndpoint(text: string): boolean {
  return /^https?:\/\/[^/@?#\s]+(?:\/[\w.~=-]+)*\/?$/.test(text) && URL.canParse(text);
}

/** Returns the milliseconds of a text such as `7d`. */
export function parseDuration(text: string): number | undefined {
  const [, count, unit] = /^([1-9]\d{0,8})([smhd])$/.exec(text) ?? [];
  return count === undefined ? undefined : Number(count) * unitMs[unit!]!;
}
