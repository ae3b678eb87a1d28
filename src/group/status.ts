/** What the members of a group keep on disk and tell each other. All of it is JSON. */
import { type Evidence, isEvidence } from '../replication/reach.ts';

/** What a majority decides. Only the primary of an epoch writes it, and counts its versions. */
export interface Roster {
  /** The list with which the group was formed, which tells it from others. */
  readonly origin: string;
  /**
   * Tells the group from an earlier one with the same list. The first primary draws it, but so may a rival whose election fails. So it counts only
   * with `idEpoch`, the epoch in which a primary has found it stored. Files of earlier releases have neither.
   */
  readonly id?: string;
  readonly idEpoch?: number;
  /** 0 before the first election. */
  readonly epoch: number;
  readonly version: number;
  /** '' before the first election. */
  readonly primary: string;
  /** Sorted names, each `host:port`. */
  readonly members: readonly string[];
  readonly witnesses: readonly string[];
  /** The copy ids of the members that have every acknowledged write, the primary's first. */
  readonly inSync: readonly string[];
  /** Absent while each member has its own. */
  readonly settings?: Settings | undefined;
}

/** The users and directives of all members. Bytes beyond ASCII, and the percent sign, are written as in a URL. */
export interface Settings {
  /** Tells these settings from all others. */
  readonly stamp: string;
  /** The secret with which members log in at each other, and two more that they accept while it is being replaced. */
  readonly key: string;
  readonly nextKey?: string;
  readonly formerKey?: string;
  /** The lines of an ACL file. */
  readonly users: readonly string[];
  /** The values by their names, as CONFIG GET gives them. */
  readonly directives: Readonly<Record<string, string>>;
  /** The hash rules of passwords that `directives` lacks, by their directives (server/group/stored-passwords.ts). */
  readonly passwordHashes?: Readonly<Record<string, string>> | undefined;
  /**
   * The digests of the items that were last taken from files, and the number of changes so far. Old files lack both.
   */
  readonly declared?: Readonly<Record<string, string>> | undefined;
  readonly revision?: number;
  /** Absent while directives that nobody has set may have the defaults of rc.4. */
  readonly defaultsVersion?: number;
  /** The fingerprints of passwords that have stopped working (server/settings/logins.ts). */
  readonly retired?: readonly string[] | undefined;
  /** This counts only with its own revision (`cutoffsOf`). */
  readonly cutoffs?: Cutoffs | undefined;
}

/**
 * For each member's process, by its run id, an uptime that it had reached before the first change that it lacked was
 * answered. Its logins up to then precede that change, and it checks the later ones again.
 */
export interface Cutoffs {
  readonly revision: number;
  readonly uptimesMs: Readonly<Record<string, number>>;
}

/** What a member has on disk before it tells anybody of it. */
export interface Kept {
  /** The highest epoch that it has heard of, and its vote in that; '' if it has given none. */
  readonly epoch: number;
  readonly votedFor: string;
  readonly roster: Roster;
}

/** What a member has of the data. */
export interface Holdings {
  /** '' on a witness. */
  readonly copyId: string;
  /** Whether it wants to be in sync, and to be elected. */
  readonly isEligible: boolean;
  /** Its place in the stream; -1 if that is not known. */
  readonly offset: number;
  readonly hasKeys: boolean;
  /** Whether its data is what its append-only files had at its start. */
  readonly isFromLog: boolean;
  /** A witness has only a floor. */
  readonly evidence?: Evidence | undefined;
  /** Whether its disk fails to take its votes, and its data. */
  readonly cannotVote?: boolean;
  readonly cannotWrite?: boolean;
  /** Its directive group-settings, and the stamp of the settings that are in force there, or ''. */
  readonly wantsSettings?: string;
  readonly appliedSettings?: string;
  /** The digest of the users and directives in its files, and the memory of its host or container. */
  readonly filesDigest?: string;
  readonly memoryBytes?: number;
  /** The digests of the items in its files, until it has had a primary. */
  readonly fileDigests?: Readonly<Record<string, string>> | undefined;
  /** The ids of the changes that its files would make (server/settings/proposals.ts). */
  readonly proposals?: readonly string[];
  /** The age of its process, and the revision of the settings in force there. */
  readonly uptimeMs?: number;
  readonly appliedRevision?: number | undefined;
  /** Before a new group's first election, the settings that a survivor has from its former group. */
  readonly inherited?: Settings | undefined;
  /** On the primary, the bytes that each replica has not acknowledged. */
  readonly lags: Readonly<Record<string, number>>;
  /** The time of a sync if its disk is slow, and on the primary that of each member that answers slowly. */
  readonly slowDiskMs?: number | undefined;
  readonly slowLinksMs?: Readonly<Record<string, number>> | undefined;
}

/** `elected`: it has won the election, and does not serve yet. */
export const roles = ['follower', 'candidate', 'elected', 'leading'] as const;
export type Role = (typeof roles)[number];

export interface Status extends Holdings {
  readonly name: string;
  /** The id of the process, and the number of this status in it. */
  readonly run: string;
  readonly serial: number;
  /** The members as it knows them: by its roster, or else by its directive. */
  readonly list: readonly string[];
  /** Absent while it is new, or has lost its file. It does not vote then. */
  readonly kept?: Kept | undefined;
  readonly role: Role;
  /** Whether it has a primary, or is engaged in an election. Nobody counts on its vote then. */
  readonly hearsPrimary: boolean;
  /** The member that is to stand first, after this one has resigned; else ''. */
  readonly successor: string;
  /** The stamp of its roster's settings, if they are left out because the other member has them. */
  readonly omittedSettings?: string;
}

export function cutoffsOf(settings: Settings | undefined): Cutoffs | undefined {
  return settings?.cutoffs?.revision === settings?.revision ? settings?.cutoffs : undefined;
}

/** Returns a status without its settings, which may be large. */
export function omitSettings(status: Status): Status {
  const { kept } = status;
  if (kept?.roster.settings === undefined) return status;
  return { ...status, kept: { ...kept, roster: { ...kept.roster, settings: undefined } }, omittedSettings: kept.roster.settings.stamp };
}

/** Puts omitted settings back. Returns undefined if this member lacks them and would take the roster over; the other then sends them next. */
export function restoreSettings(status: Status, own: Roster | undefined): Status | undefined {
  const { kept, omittedSettings } = status;
  if (kept === undefined || omittedSettings === undefined) return status;
  if (own?.settings?.stamp === omittedSettings) return { ...status, kept: { ...kept, roster: { ...kept.roster, settings: own.settings } } };
  return own === undefined || compareRosters(kept.roster, own) > 0 ? undefined : status;
}

/** Compares two rosters of a group. Above 0 if `one` is the newer. */
export function compareRosters(one: Roster, other: Roster): number {
  return one.epoch - other.epoch || one.version - other.version;
}

/** Whether two rosters are of different groups. Every roster from `idEpoch` on has the group's id. */
export function areStrangers(one: Roster, other: Roster): boolean {
  const disowns = ({ idEpoch }: Roster, theirs: Roster): boolean => idEpoch !== undefined && (theirs.idEpoch !== undefined || theirs.epoch >= idEpoch);
  return one.origin !== other.origin || (one.id !== other.id && (disowns(one, other) || disowns(other, one)));
}

export function majorityOf(members: readonly string[]): number {
  return Math.floor(members.length / 2) + 1;
}

/**
 * Whether a new member that was started with `list` belongs to the group of the member that tells `status`. Their lists are the same, but a
 * group that has elected a primary need not have added the new ones yet.
 */
export function fitsList(list: readonly string[], status: Status): boolean {
  const isFormed = (status.kept?.roster.epoch ?? 0) > 0;
  return status.list.every((member) => list.includes(member)) && (isFormed || status.list.length === list.length);
}

/** Statuses are ASCII, so other bytes are written as in a URL. */
export function escaped(bytes: string): string {
  return bytes.replaceAll(/[^ -$&-~]/g, (byte) => `%${byte.charCodeAt(0).toString(16).padStart(2, '0')}`);
}

export function unescaped(text: string): string {
  return text.replaceAll(/%([\da-f]{2})/g, (_, digits: string) => String.fromCharCode(Number.parseInt(digits, 16)));
}

export function escapedNames(values: ReadonlyMap<string, string>): Record<string, string> {
  return Object.fromEntries([...values.keys()].toSorted().map((name) => [escaped(name), values.get(name)!]));
}

export function unescapedNames(values: Readonly<Record<string, string>>): Map<string, string> {
  return new Map(Object.entries(values).map(([name, value]) => [unescaped(name), value]));
}

type Check = (value: unknown) => boolean;

const isText: Check = (value) => typeof value === 'string' && /^[!-~]{0,2000}( [!-~]{1,300})*$/.test(value);
const isName: Check = (value) => typeof value === 'string' && /^(\[[\w:.%]+\]|[\w.-]+):\d{1,5}$/.test(value) && portOf(value) <= 0xffff;
const isFlag: Check = (value) => typeof value === 'boolean';
const isFlagOrAbsent: Check = (value) => value === undefined || isFlag(value);
const isNumber: Check = Number.isSafeInteger;
const listOf = (check: Check): Check => (value) => Array.isArray(value) && value.length <= 100 && value.every(check);
const isObject = (value: unknown): value is Record<string, unknown> => typeof value === 'object' && value !== null;
const shaped = <T>(checks: Record<keyof T, Check>): Check => (value) => isObject(value) && Object.entries<Check>(checks).every(([key, check]) => check(value[key]));

const isTextOrAbsent: Check = (value) => value === undefined || isText(value);
const isNumberOrAbsent: Check = (value) => value === undefined || isNumber(value);
const isLine: Check = (value) => typeof value === 'string' && !/[^ -~]/.test(value);
const isLines: Check = (value) => Array.isArray(value) && value.every(isLine);
const isDigestsOrAbsent: Check = (value) =>
  value === undefined || (isObject(value) && isLines(Object.entries(value).flat()));

const isCutoffs = shaped<Cutoffs>({
  revision: isNumber, uptimesMs: (value) => isObject(value) && Object.values(value).every(isNumber),
});

const isSettings = shaped<Settings>({
  stamp: (value) => isText(value) && value !== '', key: isText, nextKey: isTextOrAbsent, formerKey: isTextOrAbsent,
  users: isLines, directives: (value) => isObject(value) && Object.values(value).every(isLine),
  declared: isDigestsOrAbsent, revision: isNumberOrAbsent, defaultsVersion: isNumberOrAbsent,
  passwordHashes: (value) => value === undefined || (isObject(value) && Object.values(value).every(isLine)),
  cutoffs: (value) => value === undefined || isCutoffs(value),
  retired: (value) => value === undefined || isLines(value),
});

const isKept = shaped<Kept>({
  epoch: isNumber,
  votedFor: isText,
  roster: shaped<Roster>({
    origin: isText, epoch: isNumber, version: isNumber, primary: isText, members: listOf(isName), witnesses: listOf(isName), inSync: listOf(isText),
    id: (value) => value === undefined || (typeof value === 'string' && /^[\da-f]{1,40}$/.test(value)), idEpoch: (value) => value === undefined || isNumber(value),
    settings: (value) => value === undefined || isSettings(value),
  }),
});

const isStatus = shaped<Status>({
  name: isName, run: isText, serial: isNumber, list: listOf(isName), kept: (value) => value === undefined || isKept(value),
  role: (value) => roles.includes(value as Role), hearsPrimary: isFlag, successor: isText, cannotVote: isFlagOrAbsent, cannotWrite: isFlagOrAbsent,
  copyId: isText, isEligible: isFlag, offset: isNumber, hasKeys: isFlag, isFromLog: isFlag, lags: (value) => isObject(value) && Object.values(value).every(isNumber),
  evidence: (value) => value === undefined || isEvidence(value), wantsSettings: isTextOrAbsent, appliedSettings: isTextOrAbsent, omittedSettings: isTextOrAbsent,
  filesDigest: isTextOrAbsent, memoryBytes: isNumberOrAbsent,
  proposals: (value) => value === undefined || isLines(value), fileDigests: isDigestsOrAbsent,
  uptimeMs: isNumberOrAbsent, appliedRevision: isNumberOrAbsent, slowDiskMs: isNumberOrAbsent,
  slowLinksMs: (value) => value === undefined || (isObject(value) && Object.values(value).every(isNumber)),
  inherited: (value) => value === undefined || isSettings(value),
});

/** Returns undefined if the text is no status. Fields that a later release may add are passed over. */
export function parseStatus(text: string): Status | undefined {
  return parse(text, isStatus) as Status | undefined;
}

/** The content of a member's file. */
export interface StateFile extends Kept {
  readonly format: 1;
  readonly name: string;
}

export function parseStateFile(text: string): StateFile | undefined {
  return parse(text, (value) => isKept(value) && (value as StateFile).format === 1 && isName((value as StateFile).name)) as StateFile | undefined;
}

/** Splits a member's name. */
export function addressOf(name: string): { readonly host: string; readonly port: number } {
  return { host: name.slice(0, name.lastIndexOf(':')).replace(/^\[(.*)\]$/, '$1'), port: portOf(name) };
}

/** Returns `host:port` without the brackets of IPv6, as links name their peers. */
export function addressText(name: string): string {
  return `${addressOf(name).host}:${portOf(name)}`;
}

function portOf(name: string): number {
  return Number(name.slice(name.lastIndexOf(':') + 1));
}

function parse(text: string, check: Check): unknown {
  try {
    const value: unknown = JSON.parse(text);
    return check(value) ? value : undefined;
  } catch {
    return undefined;
  }
}
