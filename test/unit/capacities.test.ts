/**
 * The code between clients, shards, files and replicas takes its capacities from src/base/capacities.ts, so that the
 * simulator fills each of them. If this fails for a new constant, move it there and give it small values in
 * test/sim/nodes/capacities.ts. If it is no capacity, name it below.
 */
import { expect, test } from 'vitest';
import * as capacities from '../../src/base/capacities.ts';
import { reserves } from '../sim/nodes/capacities.ts';
import { readSources } from './source-tree.ts';

const folders = [
  'channel door shard effects eviction cold scripting messages replication forward persistence',
  'server/replication server/persistence server/threads server/doors server/archive server/cluster',
].flatMap((line) => line.split(' '));
/** These only encode or sample. */
const leftOut = /^src\/(persistence\/rdb|shard\/survey)\//;

/** The constants that look like capacities, by why the simulator leaves them alone. */
const others: Record<string, readonly string[]> = {
  'part of a format or of a layout': [
    'audience doorsMax',
    'control settingCount',
    'function-store shardsMax',
    'import-guards databasesMax',
    'layout lineBytes',
    'process-memory pageBytes',
    'cold-files valueBytesMax',
    'dictionaries dictionaryBytesMax',
    'segments segmentsMax bufferBytes',
    'effect-log maxCapacityBytes',
    'log-words headerBytes',
    'aof-reader maxAnnotationBytes maxOptionBytes maxNumber',
    'logged-key loggedKeyWordsMax',
    'file-window maxItemBytes',
    'increment-check sectorBytes',
    'load-chunk keyHeadBytes slackBytes copiedBytesMax',
    'read-back alignmentBytes',
    'with-file chunkBytes',
    'late-facts textBytesMax',
    'received-stream memoryBytesMax',
    'batch-order turnCount',
    'dump-age endBytes fieldsBytes',
    'snapshots unusedLogBytes',
    'empty-parts logBytes',
    'received-file headBytes',
    'thread-taps emptyLogBytes',
  ],
  'a limit that users are promised, beyond which something is refused or given up': [
    'control textsBytes',
    'question answerBytesMax',
    'script-store evaluatedKept',
    'forwarder orphanBytesMax',
    'broker waitingBytesMax',
    'batch-cut droppedWritesMax partWeightMax',
    'cold-values mostBytes',
    'reply-maker depthMax',
    'tape marksMax idleBytesMax',
    'disk-room reservedBytesMax',
    'primary-connection lineBytesMax',
    'stream-file owedBytesMax burstBytes',
    'shard-stream heldBytesMin',
  ],
  'memory or objects that one thread keeps for itself, and makes anew when it needs more': [
    'news firstBytes',
    'cold-files keptBytes',
    'segment-compaction keptBytes',
    'direct-reply spareBytes',
    'cold-reads pieceBytes',
    'part-builder initialBytes',
    'exec-request initialBytes',
    'effect-writer maxKeptCount',
    'pipeline pooledCountMax',
    'joined-text firstBytes keptBytes',
    'key-notifications keptBytes',
    'cold-values keptBytes',
    'key-loader largePayloadBytes',
    'given-texts keptMax',
    'made-command firstBytes',
    'script-replies firstBytes',
    'target-pool idleMax',
    'parallel-load chunkBytesMax',
  ],
  'an estimate, or a measure of what is quicker': [
    'place-counter spinsMax',
    'shard-locks spinsMax',
    'shared-lock spinsMax',
    'shard-owners settleTriesMax',
    'dictionary-trainer bytesOfValueMax',
    'dictionary-format literalTextBytes',
    'busy-channels hashCount',
    'replies ungroupedMax',
    'bus-outbox batchBytesMax',
    'shared-answers requestBytesMax',
    'main-calls shortRequestBytes',
    'limit unitBytes overstatedUnitsMax growthStepBytes',
    'queued-writes unitBytes',
    'victims sampledMax samplesPerVictimMax',
    'pipeline entryBytes',
    'broker overheadBytes',
    'arrival distanceBytes',
    'key-sweep sampledKeyBytesMax',
    'batch-order shortBytes',
    'given-keys variablesMax',
    'placement sourceBytesMax',
    'backup syncEveryBytes',
    'log-compaction syncEveryBytes',
    'rdb-saves syncEveryBytes',
    'set-aside syncEveryBytes',
    'file-pool threadAddressBytes',
    'movers trackedKeysMax',
    'compaction smallGainBytes',
    'audience releasedBytesMin',
    'broker largeContentBytes',
    'save-work evictedBytesMax',
    'save-work savedBytesMax',
    'save-work listedBytesMin',
    'shard-jobs usualRingBytes expiryEffectBytes',
    'work-bound largeWriteBytes',
  ],
  'the size of a report': [
    'set-aside-files namesMax',
    'function-store runningBytes',
    'heaviest-keys nameBytesMax',
    'shard-stats errorCount otherErrorsMax readersMax',
    'requests maxPreviewArguments maxPreviewBytes',
    'loss readBytesMax',
    'replay-errors namedBytesMax',
    'script-executor shownBytes shownNameBytes',
    'remote-clients formerLabelsMax',
    'accounting sampledBytesMax',
    'command-reports maxArguments maxArgumentBytes',
    'key-sizes nameBytesMax',
    'shared-cold toldMax',
  ],
  'in a part that no seed uses': [
    'value-in-file heldValueBytesMax',
    'export-stream spoolingBytes',
    'intake checkedBytes',
    'news uncheckedBytes',
    'process-memory commandBytesMin oldGarbageBytesMax',
    'read-pause heldBytesMin largeReplyBytes',
    'feed checkedBytes',
    'audit-queue queueBytes rulesBytes',
    'allowances takenMax',
    'client-limits closedBytesMin',
    'compaction tightIgnoredBytes',
    'throttle rememberedCount',
    'valkey-source waitingBytesMax',
    'accept-delegation closedMax',
    'client-log unreadClientsMax recordBytesMax',
  ],
};

const sources = readSources('src');

test('each capacity is in the table', () => {
  const allowed = Object.values(others)
    .flat()
    .map((line) => line.split(' '))
    .flatMap(([file, ...names]) => names.map((name) => `${file}.ts ${name}`));
  const found = sources
    .filter(({ path }) => folders.some((folder) => path.startsWith(`src/${folder}/`)) && !leftOut.test(path))
    .flatMap(({ path, code }) => capacitiesIn(code).map((name) => `${path} ${name}`));
  expect(found.length).toBeGreaterThan(0);
  expect(found.filter((place) => !allowed.includes(place.split('/').at(-1)!))).toEqual([]);
});

test('no module keeps a value that it has computed from a capacity which seeds draw', () => {
  const drawn = new RegExp(
    `\\b(${Object.keys(capacities)
      .filter((name) => !(name in reserves))
      .join('|')})\\b`,
  );
  const kept = sources
    .filter(({ imports }) => imports.some(({ target }) => target === 'src/base/capacities.ts'))
    .flatMap(({ path, code }) => (code.match(/^(export )?(const|let) [^;]*;/gm) ?? []).map((text) => `${path} ${text}`))
    .filter((text) => drawn.test(text) && !text.includes('=>'));
  expect(kept).toEqual([]);
});

/** Returns the constants that are named as an amount is, and are too large for a small test to reach. */
function capacitiesIn(code: string): string[] {
  const isAmount = /Bytes|Max$|^max|(Count|Length|Size|Capacity|Kept|AtOnce|PerStep)$/;
  const isTimeOrRate = /(Ms|Us|Seconds)(Max)?$|[bB]ytesPer/;
  return Array.from(code.matchAll(/^(?:export )?const (\w+)(?:: number)? = ([\d(][-+*<()\d_ ]*);/gm))
    .filter(([, name]) => isAmount.test(name!) && !isTimeOrRate.test(name!))
    .filter(([, , value]) => /\*|<</.test(value!) || Number(value!.replaceAll('_', '')) >= 64)
    .map(([, name]) => name!);
}
