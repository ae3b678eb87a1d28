/**
 * Writes the text of INFO: decides which sections a request means, and writes them. A field that this server cannot fill
 * truthfully is left out.
 */
import { moduleVersions } from '../../families/list.ts';
import { archiveFields } from './archive-section.ts';
import { clientFields, clientsTask } from './clients-section.ts';
import { commandFields, errorFields, latencyFields } from './command-sections.ts';
import { databaseFields } from './databases-section.ts';
import { groupFields, isMember } from './group-section.ts';
import { keySizeFields } from './keysizes-section.ts';
import { memoryFields } from './memory-section.ts';
import { persistenceFields } from './persistence-section.ts';
import { replicationFields } from './replication-section.ts';
import { requestFields, requestStatFields } from './requests-section.ts';
import { SectionText } from './section-text.ts';
import type { DoorTask, Field, InfoContext, Section } from './section.ts';
import { clusterFields, cpuFields, hotKeyFields, serverFields } from './server-section.ts';
import { shardFields } from './shards-section.ts';
import { keyspaceFields, statsFields } from './stats-section.ts';
import { threadFields } from './threads-section.ts';
import { throttlingFields, throttlingTask } from './throttling-section.ts';

/** Redis 8 lists these as modules, also where they are built in. */
const modules = [...moduleVersions].map(([name, version]) =>
  ['module', `name=${name},ver=${version},api=1,filters=0,usedby=[],using=[],options=[handle-io-errors|handle-repl-async-load]`] as const);

/** All sections, in the order in which they are written. */
const sections: readonly Section[] = [
  { title: 'Server', names: ['server'], isDefault: true, fields: serverFields },
  { title: 'Clients', names: ['clients'], isDefault: true, task: clientsTask, fields: (context, watches) => [...clientFields(context, watches), ...passwordFields(context)] },
  { title: 'Memory', names: ['memory'], isDefault: true, mayBeKept: true, fields: memoryFields },
  { title: 'Persistence', names: ['persistence'], isDefault: true, fields: persistenceFields },
  { title: 'Threads', names: ['threads'], isDefault: true, fields: threadFields },
  { title: 'Stats', names: ['stats'], isDefault: true, fields: statsFields },
  { title: 'Replication', names: ['replication'], isDefault: true, fields: replicationFields },
  { title: 'Group', names: ['group'], isDefault: true, isThere: isMember, fields: groupFields },
  {
    title: 'Archive', names: ['archive'], isDefault: true, isThere: ({ replication }) => replication.archive !== undefined,
    fields: ({ replication }) => archiveFields(replication.archive!.figures()),
  },
  { title: 'TLS', names: ['tls'], isDefault: true, isThere: (context) => certificateFields(context).length > 0, fields: certificateFields },
  {
    title: 'Audit', names: ['audit'], isDefault: true, isThere: ({ source }) => source.config.values['audit-log'] !== '',
    fields: ({ source }) => source.auditLog?.fields() ?? [],
  },
  { title: 'CPU', names: ['cpu'], isDefault: true, mayBeKept: true, fields: cpuFields },
  { title: 'Hotkeys', names: ['hotkeys'], isDefault: true, fields: hotKeyFields },
  { title: 'Modules', names: ['modules', 'module_list'], isDefault: true, fields: () => modules },
  { title: 'Search', names: ['search'], isDefault: false, isThere: ({ source }) => source.indexes !== undefined, fields: ({ source }) => source.indexes!.infoFields() },
  { title: 'Commandstats', names: ['commandstats'], isDefault: false, fields: commandFields },
  { title: 'Errorstats', names: ['errorstats'], isDefault: true, fields: errorFields },
  { title: 'Latencystats', names: ['latencystats'], isDefault: false, fields: latencyFields },
  { title: 'Requests', names: ['requests'], isDefault: true, mayBeKept: true, fields: requestFields },
  { title: 'Requeststats', names: ['requeststats'], isDefault: false, mayBeKept: true, fields: requestStatFields },
  { title: 'Cluster', names: ['cluster'], isDefault: true, fields: clusterFields },
  { title: 'Databases', names: ['databases'], isDefault: true, mayBeKept: true, fields: databaseFields },
  { title: 'Keyspace', names: ['keyspace'], isDefault: true, mayBeKept: true, fields: keyspaceFields },
  { title: 'Keysizes', names: ['keysizes'], isDefault: false, isOnlyByName: true, fields: keySizeFields },
  { title: 'Throttling', names: ['throttling'], isDefault: true, task: throttlingTask, fields: throttlingFields },
  { title: 'Incidents', names: ['incidents'], isDefault: true, isThere: (context) => incidentFields(context).length > 0, fields: incidentFields },
  { title: 'Shards', names: ['shards'], isDefault: true, mayBeKept: true, fields: shardFields },
];
const defaultSections = sections.filter(({ isDefault }) => isDefault);
const sectionTexts = new Map(sections.map((section) => [section, new SectionText(section.title)]));

/**
 * Returns the text. `wanted` has the words of the request in any letter case; without any, the default sections are meant.
 * Unknown words add nothing. `kept` has sections that need not be written anew, and gets those that may be kept.
 */
export function infoText(wanted: readonly string[], context: InfoContext, kept?: Map<Section, string>): string {
  const texts: string[] = [];
  for (const section of chosenSections(wanted)) {
    if (section.isThere?.(context) === false) continue;
    const task = section.task?.(context);
    const ofDoors = task === undefined ? [] : context.source.doors.each(task).flat();
    const text = kept?.get(section) ?? sectionText(section, context, ofDoors);
    if (section.mayBeKept === true) kept?.set(section, text);
    texts.push(text);
  }
  return texts.join('\r\n');
}

/** Resolves with the same text. The thread goes on with other work while doors answer, and at each `pause`. */
export async function infoTextInSlices(
  wanted: readonly string[], context: InfoContext,
  pause: () => Promise<void>, ask: (task: DoorTask) => Promise<unknown[]>,
): Promise<string> {
  const texts: string[] = [];
  for (const section of chosenSections(wanted)) {
    if (section.isThere?.(context) === false) continue;
    await pause();
    const task = section.task?.(context);
    texts.push(sectionText(section, context, task === undefined ? [] : (await ask(task)).flat()));
  }
  return texts.join('\r\n');
}

/** Whether the text needs answers of the doors, or has sections whose size depends on the load. */
export function takesLong(wanted: readonly string[], source: InfoContext['source']): boolean {
  return chosenSections(wanted).some(({ isDefault, task }) => !isDefault || task?.({ source }) !== undefined);
}

function chosenSections(wanted: readonly string[]): readonly Section[] {
  if (wanted.length === 0) return defaultSections;
  const words = wanted.map((word) => word.toLowerCase());
  return sections.filter((section) => words.some((word) => asksFor(word, section)));
}

function passwordFields({ source: { config, access } }: InfoContext): readonly Field[] {
  const fields: Field[] = access?.overriddenCount ? [['passwords_overridden', access.overriddenCount]] : [];
  const { requirepass, aclfile } = config.values;
  if (access?.needsPassword === false && requirepass !== '' && aclfile !== '') fields.push(['requirepass_ignored', 1]);
  return fields;
}

function certificateFields({ source, nowMs }: InfoContext): readonly Field[] {
  return Array.from(source.certificateEnds ?? [], ([kind, endMs]) => [`tls_${kind}_cert_expires_in_seconds`, Math.floor((endMs - nowMs) / 1000)]);
}

/** Each kind has its fields once it has happened. */
function incidentFields({ source, replication: { promotions } }: InfoContext): readonly Field[] {
  return Object.entries({ thread_start_failures: source.workers?.startFailures, cut_search_results: source.indexes?.cutResults, promotions })
    .flatMap(([name, kind]): Field[] => (kind === undefined || kind.count === 0 ? [] : [[name, kind.count], [`${name}_seconds_ago`, kind.secondsAgo]]));
}

function asksFor(word: string, { names, isDefault, isOnlyByName }: Section): boolean {
  if (isOnlyByName === true) return names.includes(word);
  return names.includes(word) || word === 'all' || word === 'everything' || (word === 'default' && isDefault);
}

function sectionText(section: Section, context: InfoContext, ofDoors: readonly unknown[]): string {
  return sectionTexts.get(section)!.of(section.fields(context, ofDoors as never[]));
}
