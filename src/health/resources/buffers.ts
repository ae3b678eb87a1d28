/** The traffic of clients, and the buffers in which it waits. */
import type { ClientActivity } from '../activity.ts';
import { commandUses, largest, type Sender, sendersOf, senderText, topKeyText, topSenderText } from '../shares.ts';
import { type Figure, sum, type Watch } from '../watch.ts';
import { bytesText, callerText, sentences } from '../wording.ts';
import { burden, counter, type Measurement, megabyte, type Resource } from './resource.ts';

const stuckBytesMin = 256 * 1024;
const backlogBytesMin = 16 * megabyte;
const queuedCountMin = 1000;
/** Traffic of this rate is a problem if each command causes so many bytes of it. */
const [heavyPerSecond, heavyCommandBytes] = [10 * megabyte, 128 * 1024];
const fanOutMax = 50;

export const buffers: Resource = {
  name: 'buffers',
  utilization: [(watch) => ({ text: `clients take ${bytesText(watch.now('mem_clients_normal'))}` }), traffic, fanOut],
  saturation: [output, input],
  errors: [
    counter('client_output_buffer_limit_disconnections', {
      code: 'client-not-reading',
      level: 'warning',
      summary: 'clients or replicas were closed since they did not read',
      cause: '',
      remedy: "The server's log has their addresses. Make them read faster, or raise client-output-buffer-limit.",
    }),
    counter('client_query_buffer_limit_disconnections', {
      code: 'input-limit',
      level: 'error',
      summary: 'clients were closed since they sent too much at once',
      cause: '',
      remedy: "The server's log has their addresses. Send smaller requests, or raise client-query-buffer-limit.",
    }),
    counter('evicted_clients', {
      code: 'clients-evicted',
      level: 'error',
      summary: 'clients were closed since their buffers took too much memory',
      cause: '',
      remedy: 'Look for large replies and deep pipelines, or raise maxmemory-clients.',
    }),
  ],
  trend: [growth],
  largestShare: (watch) => sentences(topSenderText(watch, 'bytes'), topKeyText(watch, 'trafficShare')),
  explains: [],
};

function traffic(watch: Watch): Measurement {
  const [inBytes, outBytes] = [watch.perSecond('total_net_input_bytes'), watch.perSecond('total_net_output_bytes')];
  // The commands in these logs have findings of their own (commands.ts). A member leaves that to its primary.
  const isLogged =
    watch.logged('largeReplies').length + watch.logged('largeRequests').length > 0 ||
    watch.info.get('group_state') === 'following';
  return {
    text: `${bytesText(inBytes)} come in and ${bytesText(outBytes)} go out each second`,
    finding: !isLogged &&
      sum(sendersOf(watch).map(heavyBytes)) >= heavyPerSecond * watch.seconds && {
        code: 'large-values',
        level: burden(watch),
        summary: 'large values cause heavy traffic',
        remedy: 'Compress or split them, or cache them in the clients (CLIENT TRACKING).',
      },
  };
}

function heavyBytes({ samples }: Sender): number {
  const heavy = samples.filter(
    ({ client, commands, sentBytes, receivedBytes }) =>
      !client.isListener && commands > 0 && sentBytes + receivedBytes >= heavyCommandBytes * commands,
  );
  return sum(heavy.map(({ sentBytes, receivedBytes }) => sentBytes + receivedBytes));
}

function fanOut(watch: Watch): Measurement | [] {
  const use = commandUses(watch).find(({ name }) => name.endsWith('publish'));
  const [count, outBytes] = [watch.now('pubsub_clients'), watch.perSecond('total_net_output_bytes')];
  if (use === undefined || count < fanOutMax) return [];
  return {
    text: `${Math.round(use.calls / watch.seconds)} messages a second are published, with ${count} subscribers`,
    finding: outBytes >= Math.max(heavyPerSecond, (fanOutMax / 2) * watch.perSecond('total_net_input_bytes')) && {
      code: 'fan-out',
      level: burden(watch),
      summary: `PUBLISH to many subscribers sends up to ${bytesText(outBytes)} a second`,
      cause: sentences(senderText(watch, use.name, use.calls)),
      remedy: 'Use narrower channels or smaller messages, or one subscriber for each host.',
    },
  };
}

/** A client with a large reply is behind only for a moment. Others read nothing, or read and still stay behind. */
function output(watch: Watch): Measurement | [] {
  if (watch.last.clients === undefined) return [];
  const isStuck = (client: ClientActivity): boolean => {
    const unread = recent(watch, client, 'unreadBytes');
    if (!unread.every((bytes) => bytes >= stuckBytesMin)) return false;
    const readsNothing = recent(watch, client, 'receivedBytes')[0] === client.receivedBytes;
    return (
      client.isListener ||
      readsNothing ||
      Math.min(...unread) >= backlogBytesMin ||
      watch.trend(figureOf(client, 'unreadBytes')) > 0
    );
  };
  const worst = largest(watch.last.clients.notable.filter(isStuck), ({ unreadBytes }) => unreadBytes);
  if (worst === undefined) return { text: 'no output is stuck' };
  return {
    text: `${bytesText(worst.unreadBytes)} wait for ${callerText(worst)}`,
    finding: {
      code: 'client-not-reading',
      level: 'warning',
      summary: worst.isListener ? 'a subscriber does not read its messages' : 'a client does not read its replies',
      cause: '',
      remedy: `${killText(worst)} client-output-buffer-limit bounds its memory.`,
    },
  };
}

function input(watch: Watch): Measurement | [] {
  if (watch.last.clients === undefined) return [];
  const isStuck = (client: ClientActivity): boolean => {
    const { inputBytes = 0, queuedCount = 0 } = client;
    const [earlierBytes = NaN] = recent(watch, client, 'inputBytes');
    const sentBytes = client.sentBytes - recent(watch, client, 'sentBytes')[0]!;
    // Most of what it has sent meanwhile is still there.
    return (
      (inputBytes >= stuckBytesMin || queuedCount >= queuedCountMin) &&
      earlierBytes > 0 &&
      inputBytes - earlierBytes >= sentBytes / 4
    );
  };
  const worst = largest(watch.last.clients.notable.filter(isStuck), ({ inputBytes = 0 }) => inputBytes);
  if (worst === undefined) return { text: 'no input is stuck' };
  return {
    text: `${bytesText(worst.inputBytes!)} from ${callerText(worst)} are not executed`,
    finding: {
      code: 'input-stuck',
      level: 'warning',
      cause: '',
      summary: worst.queuedCount
        ? `a MULTI has queued ${worst.queuedCount} commands without EXEC`
        : 'unfinished requests fill the query buffer of a client',
      remedy: `${killText(worst)} client-query-buffer-limit bounds its memory.`,
    },
  };
}

function growth(watch: Watch): Measurement {
  const perSecond = watch.trend('mem_clients_normal');
  return {
    text: perSecond === 0 ? 'no steady growth' : `buffers grow by ${bytesText(perSecond)} a second`,
    finding: perSecond >= heavyPerSecond && {
      code: 'buffers-growing',
      level: 'advice',
      summary: 'the buffers of clients keep growing',
      remedy: 'They do not count for maxmemory. Bound them with maxmemory-clients.',
    },
  };
}

type ClientField = 'unreadBytes' | 'inputBytes' | 'sentBytes' | 'receivedBytes';

/** The figure is NaN in a reading that lacks the client. */
function figureOf({ id }: ClientActivity, field: ClientField): Figure {
  return (_, { clients }) => clients?.notable.find((client) => client.id === id)?.[field] ?? NaN;
}

/** Returns a client's figure in the last three readings. */
function recent(watch: Watch, client: ClientActivity, field: ClientField): number[] {
  return watch.series(figureOf(client, field)).slice(-3);
}

function killText({ id }: ClientActivity): string {
  return `Repair that client, or close it with CLIENT KILL ID ${id}.`;
}
