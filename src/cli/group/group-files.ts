/** `tessera group diff` and `apply`. Each member reads its own files, so these work from any machine. */
import type { Difference, FilesReport } from '../../commands/call/group.ts';
import { olderVersionInstalled } from '../../protocol/group-errors.ts';
import { askForYes } from '../ask-for-yes.ts';
import { Client } from '../connect.ts';
import { reasonOf } from '../reason.ts';
import type { Terminal } from '../terminal.ts';
import { CommandError } from '../usage.ts';
import { type Contact, contact, seedsOf, wayTo } from './collect-group.ts';
import type { FilesRequest } from './requests.ts';

type Compared = 'error' | 'differences';

/** Without consequences if the member has not answered. */
interface MemberReport extends Pick<FilesReport, Compared>, Partial<Omit<FilesReport, Compared>> {
  readonly member: string;
}

const headings: Readonly<Record<Difference['remedy'], string>> = {
  apply: 'Different in the files ("tessera group apply" puts them in force)',
  restart: "Changed in the files, and in force after that member's restart",
  prune: 'Not in the files ("tessera group apply --prune" removes them)',
};

/** After `apply`, what still differs is in other members' files, and to apply those would undo it. */
const headingsAfterApply = { ...headings, apply: "Other members' files still differ (edit them to match what runs)" };

/** Resolves with whether the files were applied, or for `diff` whether all that the members' files name is in force. */
export async function compareFiles(request: FilesRequest, terminal: Terminal): Promise<boolean> {
  const first = await contact(seedsOf(request));
  const { myself, members } = first.answer.group;
  const names = [myself, ...members.map(({ address }) => address).filter((name) => name !== myself)];
  // All connections log in first, since the files may bring another password.
  const { applied, reports } = await withMembers(first, names, async (clients) => ({
    applied: request.action === 'apply' ? await apply(myself, clients[0]!, request, terminal) : undefined,
    reports: await Promise.all(clients.map((client, i) => askReport(names[i]!, client))),
  }));
  const isInForce = areInForce(reports);
  const shown = applied === undefined ? reports : afterApply(reports);
  const overrides = overrideLines(reports);
  const lines = [
    ...applied === undefined ? [] : [`Applied the files of ${myself}${applied.length === 0 ? ', which changed nothing.' : ':'}`],
    ...applied?.map(({ name, running, files }) => `  ${name}: ${valueText(running)} → ${valueText(files)}`) ?? [],
    ...reportLines(shown, applied === undefined ? headings : headingsAfterApply),
    ...overrides,
    ...applied === undefined ? reports.flatMap(warningLines) : [],
    ...areInForce(shown) ? [`All ${overrides.length > 0 ? 'else ' : ''}that the members' files name is in force.`] : [],
  ];
  for (const line of request.asJson ? [JSON.stringify({ isInForce, applied, members: reports }, undefined, 2)] : lines) terminal.say(line);
  return applied !== undefined || isInForce;
}

/** A line's password that a password file overrides is no difference: CONFIG REWRITE and ACL SAVE write such lines. */
function areInForce(reports: readonly MemberReport[]): boolean {
  return reports.every(({ error, differences, overridden = [] }) => error === '' &&
    differences.every(({ remedy }) => remedy === 'prune') &&
    overridden.every(({ name }) => name.startsWith('passwords ')));
}

/** Calls `use` with a connection to each member, or the reason why there is none. */
async function withMembers<T>(first: Contact, names: readonly string[], use: (clients: readonly (Client | string)[]) => Promise<T>): Promise<T> {
  const clients = await Promise.all(names.map((name) => {
    const [address, access] = wayTo(name, first);
    return Client.connect(address, access).catch(reasonOf);
  }));
  try {
    return await use(clients);
  } finally {
    for (const client of clients) if (typeof client !== 'string') client.close();
  }
}

/** Resolves with the differences that are gone. */
async function apply(
  member: string, client: Client | string, { prunes, isConfirmed }: FilesRequest, terminal: Terminal,
): Promise<Difference[]> {
  if (typeof client === 'string') throw new CommandError(`${member}: ${client}`);
  const { error: readError, differences, ifApplied, ifPruned } = await askReport(member, client);
  // Files that cannot be compared now might be readable a moment later, and would then be applied unchecked.
  if (readError !== '' && !isConfirmed) throw new CommandError(`${member}: nothing was applied: ${readError}`);
  const { exposure, warnings = [] } = (readError === '' ? prunes ? ifPruned : ifApplied : undefined) ?? {};
  for (const warning of warnings) terminal.complain(`Warning: the files of ${member} ${warning}.`);
  if (exposure !== undefined && !isConfirmed) {
    const isAtTerminal = process.stdin.isTTY && process.stderr.isTTY;
    if (!isAtTerminal) throw new CommandError(`nothing was changed: add --yes to let ${exposure} in`);
    await askForYes(`Let ${exposure} in?`, terminal);
  }
  await client.call('GROUP', 'APPLY', ...prunes ? ['PRUNE'] : []).catch((error: unknown) => {
    throw new CommandError(`${member}: ${reasonOf(error)}`, { cause: error });
  });
  return differences.filter(({ remedy }) => remedy === 'apply' || (remedy === 'prune' && prunes));
}

async function askReport(member: string, client: Client | string): Promise<MemberReport> {
  const report = typeof client === 'string' ? client : await client.text('GROUP', 'DIFF').then((text) => JSON.parse(text) as FilesReport, reasonOf);
  // An older version that is installed holds up only a restart.
  if (typeof report !== 'string')
    return { member, ...report, ...(report.error.startsWith(olderVersionInstalled) && { error: '' }) };
  return { member, error: report, differences: [] };
}

/** What the first member's files name and another's lack is to be added there, not pruned. */
function afterApply(reports: readonly MemberReport[]): MemberReport[] {
  const unnamed = new Set(reports[0]!.differences.filter(({ remedy }) => remedy === 'prune').map(({ name }) => name));
  const corrected = (each: Difference): Difference => (each.remedy === 'prune' && !unnamed.has(each.name) ? { ...each, remedy: 'apply' } : each);
  return reports.map((report) => ({ ...report, differences: report.differences.map(corrected) }));
}

/** A difference that several members have is shown once. */
function reportLines(reports: readonly MemberReport[], titles: typeof headings): string[] {
  const all = reports.flatMap(({ member, differences }) => differences.map((difference) => ({ member, ...difference })));
  const sections = Object.entries(titles).flatMap(([remedy, heading]) => {
    const alike = Map.groupBy(all.filter((each) => each.remedy === remedy), ({ name, files, running }) => JSON.stringify([name, files, running]));
    return alike.size === 0 ? [] : [`${heading}:`, ...[...alike.values()].flatMap((same) => {
      const { name, files, running } = same[0]!;
      const where = same.length === reports.length ? '' : ` (${same.map(({ member }) => member).join(', ')})`;
      return [`  ${name}${where}`, `    running: ${valueText(running)}`, ...remedy === 'prune' ? [] : [`    files:   ${valueText(files)}`]];
    })];
  });
  return [...sections, ...reports.filter(({ error }) => error !== '').map(({ member, error }) => `The files of ${member} cannot be compared: ${error}`)];
}

function overrideLines(reports: readonly MemberReport[]): string[] {
  const all = reports.flatMap(({ member, overridden = [] }) => overridden.map((each) => ({ member, ...each })));
  const alike = Map.groupBy(all, ({ source, winner }) => `  ${source}, by ${winner}`);
  const lines = Array.from(alike, ([line, same]) =>
    (same.length === reports.length ? line : `${line} (${same.map(({ member }) => member).join(', ')})`));
  return lines.length === 0 ? [] : ['Overridden, and so without effect:', ...lines];
}

function warningLines({ member, ifApplied, ifPruned }: MemberReport): string[] {
  const plain = ifApplied?.warnings ?? [];
  return [...new Set([...plain, ...ifPruned?.warnings ?? []])].map((warning) =>
    `Warning: "apply${plain.includes(warning) ? '' : ' --prune'}" with the files of ${member} would ${warning}.`);
}

function valueText(value: string | null): string {
  return value === null ? '(not set)' : value || '""';
}
