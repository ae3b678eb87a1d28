/** Finds what is wrong with a node itself, in the fields of its INFO. A field that a server does not have finds nothing. */
import { fullnessOf, isLimitedByProcess, memoryNearlyFull, nearlyFullShare } from './fullness.ts';
import { type Fields, rowsNamed } from './info-fields.ts';
import { filesDiffer, type Level, type Problem, tlsFilesUnusable } from './problem.ts';
import { bytesText } from './wording.ts';

type Finding = Problem | false;

/** A thread that is busy for this share of the time has none to spare. */
const fullPercent = 90;
/** The rest of maxmemory-cold is reserved for fragmentation. */
const coldShare = 3 / 4;
/** Copies that were set aside are named once they take this share of what is free on their disk. */
const setAsideShare = 0.1;
const lagSecondsMax = 10;
/** An incident is reported for this time. */
const incidentSeconds = 60;
const certificateDaysMin = 14;
const seeLog = 'The log of the server says why.';
const clientsAdvice = 'Close leaked connections, or raise maxclients.';
const linkAdvice = `Check the primary, the network, masterauth and this node's disk. ${seeLog}`;

export function nodeProblems(info: Fields): Problem[] {
  const rejections = (info.get('rejecting_commands') ?? '').split(',');
  return [...ofDirectory(info), ...ofFiles(info, rejections), ...ofReplication(info, rejections), ...ofMemory(info, rejections), ...ofClients(info, rejections), ...ofThreads(info)]
    .concat(ofCertificates(info), ofIncidents(info), ofConfiguration(info), ofTlsFiles(info), ofSetAsideFiles(info))
    .filter((found) => found !== false);
}

function ofDirectory(info: Fields): Finding[] {
  const [loss, newer] = [info.get('data_files_lost'), info.get('newer_file_not_loaded')];
  const isLogged = info.get('aof_enabled') === '1';
  const remedy = isLogged
    ? 'Writes are rejected. Make sure that dir exists, and set appendonly to no and to yes again.'
    : 'Make sure that dir exists, and send BGSAVE.';
  return [
    loss !== undefined && problem('directory-missing', 'error', `the data is only in memory: ${loss}`, remedy),
    // Only rc.5 has this field. Such a node would not start again after an upgrade.
    newer !== undefined && problem('newer-file-not-loaded', 'warning', `the start has not loaded the newer ${newer}`,
      'The log says how to load it. If it is obsolete, move it away.'),
  ];
}

function ofSetAsideFiles(info: Fields): Finding[] {
  const [bytes, freeBytes] = [Number(info.get('set_aside_bytes')), Number(info.get('set_aside_disk_free_bytes'))];
  if (!(bytes > 0 && bytes >= setAsideShare * freeBytes)) return [];
  const [taken, free] = [bytesText(bytes), bytesText(freeBytes)];
  const summary = `copies that were set aside take ${taken}, and ${free} of the disk are free`;
  const remedy = `Nothing deletes them. Move away or delete these in dir: ${info.get('set_aside_files')}`;
  return [problem('files-set-aside', bytes >= freeBytes ? 'warning' : 'advice', summary, remedy)];
}

function ofFiles(info: Fields, rejections: readonly string[]): Finding[] {
  const hasFailed = (name: string): boolean => info.get(name) === 'err';
  const cause = (name: string): string => (info.has(name) ? `: ${info.get(name)}` : '');
  const stopsWrites = rejections.includes('MISCONF') && !hasFailed('aof_last_write_status');
  // A member that follows passes commands on without its disk.
  const holdsClients = info.get('disk_holds_replies') === '1' && info.get('group_state') !== 'following';
  return [
    info.get('loading') === '1' && problem('loading', 'down', 'the data is being loaded', 'Clients get LOADING until that is done.'),
    info.get('disk_stalled') === '1' && problem('disk-stalled', holdsClients ? 'down' : 'error', 'the disk does not answer',
      `A write or a sync has taken longer than disk-timeout. ${holdsClients ? 'Commands wait for it.' : 'New writes are not safe on this disk.'}`),
    hasFailed('aof_last_write_status') && problem('aof-failed', 'error',
      `the append-only files cannot be written${cause('aof_last_write_error')}`, `Writes are rejected. ${seeLog}`),
    hasFailed('rdb_last_bgsave_status') && problem('snapshot-failed', stopsWrites ? 'error' : 'warning',
      `the last snapshot could not be written${cause('rdb_last_bgsave_error')}`,
      stopsWrites ? `Writes are rejected until one succeeds (stop-writes-on-bgsave-error). ${seeLog}` : seeLog),
    info.get('aof_enabled') === '1' && hasFailed('aof_last_bgrewrite_status')
      && problem('rewrite-failed', 'warning', 'the append-only files could not be rewritten', `They go on growing. ${seeLog}`),
    hasFailed('cold_last_write_status') && problem('cold-write-failed', 'warning', 'values cannot be moved to disk',
      'Free space in cold-directory, or repair its disk.'),
    info.get('audit_status') === 'failing' && problem('audit-failing', 'warning', 'the audit log cannot be written',
      `${info.get('audit_error')}. ${info.get('audit_lost_lines')} lines are lost so far.`),
    info.get('audit_status') === 'losing' && problem('audit-losing', 'warning', `the audit log has lost ${info.get('audit_lost_lines')} lines`,
      'Give audit-log a faster disk, or select less with audit-commands.'),
  ];
}

function ofReplication(info: Fields, rejections: readonly string[]): Finding[] {
  const primary = `${info.get('master_host')}:${info.get('master_port')}`;
  const isClosed = rejections.includes('MASTERDOWN');
  const isSyncing = info.get('master_sync_in_progress') === '1';
  const summary = `the link to the primary is down${isSyncing ? ' until a full sync ends' : ''}`;
  const state = `This replica is ${isSyncing ? 'in a full sync with' : 'not connected to'} ${primary}.`;
  // A member of a group passes commands on without this link, and is reported if it is not in sync or loads its files.
  const loadsFiles = info.get('loading') === '1' && info.get('master_total_sync_attempts') === '0';
  const needsLink = !info.has('group_state') && !loadsFiles;
  return [
    info.get('master_link_status') === 'down' && needsLink && problem('primary-link-down', isClosed ? 'down' : 'error',
      summary,
      `${state} ${isClosed ? 'Clients get MASTERDOWN (replica-serve-stale-data).' : 'Its data may be old.'}`
      + (isSyncing ? '' : ` ${linkAdvice}`)),
    info.has('sync_waits_for_save') && problem('replaced-data-unsaved', 'error',
      'a full sync waits, since the data that it would replace cannot be saved',
      'The primary may lack this data. Make room for a snapshot in dir; the log has the error.'),
    rejections.includes('NOREPLICAS') && problem('too-few-replicas', 'error', 'too few replicas are connected', 'Writes get NOREPLICAS (min-replicas-to-write).'),
    rejections.includes('NOSYNCREPLICAS') && problem('too-few-in-sync', 'error', 'too few replicas are in sync', 'Writes get NOSYNCREPLICAS (min-sync-replicas).'),
    ...rowsNamed(info, /^slave\d+$/).map((row) => row.get('state') === 'online' && Number(row.get('lag')) > lagSecondsMax
      && problem('replica-silent', 'warning', `the replica ${row.get('ip')}:${row.get('port')} has been silent for ${row.get('lag')} seconds`, '')),
  ];
}

function ofTlsFiles(info: Fields): Finding[] {
  const error = info.get('group_tls_files_error') ?? '';
  const remedy = 'The certificates in use stay until the member stops. Correct the files before that.';
  return [error !== '' && problem(tlsFilesUnusable, 'warning', `the TLS files cannot be used: ${error}`, remedy)];
}

function ofConfiguration(info: Fields): Finding[] {
  if (info.get('group_files_unreadable') === '1') {
    return [problem(filesDiffer, 'warning', 'the configuration files cannot be read', 'The next start would fail. "tessera group diff" says why.')];
  }
  return [Number(info.get('group_files_differences')) > 0 && problem(filesDiffer, 'warning', 'the configuration files differ from what runs',
    '"tessera group diff" shows how. Correct them, or if they are right, ' +
      'put them in force with "tessera group apply".')];
}

function ofMemory(info: Fields, rejections: readonly string[]): Finding[] {
  const coldBytesMax = Number(info.get('maxmemory_cold'));
  const isColdFull = coldBytesMax > 0 && Number(info.get('cold_bytes')) >= nearlyFullShare * coldShare * coldBytesMax;
  const raise = isColdFull ? 'The values on disk have reached maxmemory-cold. Raise it or' : 'Raise';
  const limit = isLimitedByProcess(info) ? 'the memory limit of the process' : 'maxmemory';
  const remedy = `${raise} ${limit}, or choose a maxmemory-policy that finds keys to evict.`;
  if (rejections.includes('OOM')) return [problem('out-of-memory', 'error', 'memory is full', `Writes that need more get OOM. ${remedy}`)];
  // A cache is meant to be full.
  const isNearlyFull = fullnessOf(info) >= nearlyFullShare && info.get('maxmemory_policy') === 'noeviction';
  return [
    isNearlyFull &&
      problem(memoryNearlyFull, 'advice', 'memory is nearly full', `Writes fail once it is. ${remedy}`),
  ];
}

function ofClients(info: Fields, rejections: readonly string[]): Finding[] {
  const [count, countMax] = [Number(info.get('connected_clients')), Number(info.get('maxclients'))];
  const paused = info.get('paused_actions') === 'all' ? 'all commands are' : 'writes are';
  return [
    info.get('requirepass_ignored') === '1' && problem('password-ignored', 'warning', 'anybody can connect without the password of requirepass',
      'ACL SETUSER has given the user default nopass. Give that user a password, or turn it off.'),
    info.has('passwords_overridden') && !info.has('requirepass_ignored') && problem('password-overridden', 'advice',
      'a password in the configuration has no effect', 'The log or "tessera group diff" says which source wins.'),
    rejections.includes('BUSY') && problem('busy-script', 'error', 'a script has been running for too long', 'Clients get BUSY. SCRIPT KILL or FUNCTION KILL ends it.'),
    info.get('paused_reason') === 'client_pause' && problem('paused', 'error', `${paused} paused`, 'They wait until the CLIENT PAUSE is over, or for CLIENT UNPAUSE.'),
    count >= countMax ? problem('clients-full', 'error', 'there is no room for more clients',
      `New connections are rejected. ${clientsAdvice}`)
      : count >= nearlyFullShare * countMax
        && problem('clients-nearly-full', 'advice', 'there is hardly room for more clients', clientsAdvice),
  ];
}

function ofThreads(info: Fields): Finding[] {
  const doors = rowsNamed(info, /^sockets\d+$/);
  return [
    areBusy(doors) && problem('doors-busy', 'advice', 'the I/O threads are at their limit', 'Raise io-threads.'),
    areBusy(rowsNamed(info, /^shard\d+$/)) && problem('shards-busy', 'advice', 'the shards are at their limit', 'Raise shards, or look for slow commands.'),
    areBusy(rowsNamed(info, /^door$/)) && problem('main-thread-busy', 'advice', 'the main thread is at its limit', doors.length === 0 ? 'Raise io-threads.' : 'Add nodes.'),
  ];
}

function ofCertificates(info: Fields): Finding[] {
  return Object.entries({ server: 'tls-cert-file', client: 'tls-client-cert-file', ca: 'tls-ca-cert-file' }).map(([kind, option]) => {
    const hours = Number(info.get(`tls_${kind}_cert_expires_in_seconds`)) / 3600;
    const remedy = `Renew it, and load it with CONFIG SET ${option}, or have tls-auto-reload-interval do so.`;
    // A node may never use its client certificate, and links that fail are problems of their own.
    const level = kind === 'client' ? 'advice' : 'error';
    if (hours < 0) return problem('certificate-expired', level, `the certificate in ${option} has expired`, `New connections fail. ${remedy}`);
    const left = hours < 2 ? `${Math.ceil(hours * 60)} minutes` : hours < 48 ? `${Math.floor(hours)} hours` : `${Math.floor(hours / 24)} days`;
    return hours < 24 * certificateDaysMin && problem('certificate-expiring', 'advice', `the certificate in ${option} expires in ${left}`, remedy);
  });
}

function ofIncidents(info: Fields): Finding[] {
  const isRecent = (name: string): boolean => Number(info.get(`${name}_seconds_ago`)) < incidentSeconds;
  return [
    isRecent('thread_start_failures') && problem('thread-start-failed', 'warning', 'a thread could not start',
      'The server goes on with those that run, but a snapshot needs one more. Raise the limit of processes, or lower cores.'),
    isRecent('cut_search_results') && problem('search-results-cut', 'advice', 'a timeout has cut the results of a search',
      'Clients that speak RESP2 are not told. Raise search-timeout, or set search-on-timeout to fail.'),
  ];
}

/** Whether the threads are at their limit on average. A single busy one only has a client or a key that is used a lot. */
function areBusy(threads: readonly Fields[]): boolean {
  return threads.length > 0 && threads.reduce((sum, row) => sum + Number(row.get('busy_percent')), 0) / threads.length >= fullPercent;
}

function problem(code: string, level: Level, summary: string, detail: string): Problem {
  return { code, level, scope: 'node', summary, detail };
}
