/** LATENCY: the latency monitor's events, and the histograms of the commands (src/observe/). */
import * as errors from '../../protocol/errors.ts';
import type { DoorCall } from '../call/door-call.ts';
import { replyHistograms } from './latency-histogram.ts';
import { containerRow, doorRow, helpRow } from './family.ts';

export const latency = containerRow('latency', {
  since: '2.8.13', summary: 'Holds the commands about latency.', syntax: 'LATENCY', complexity: 'Depends on subcommand.',
  subcommands: [
    doorRow('doctor', {
      arity: 2, flags: ['admin', 'noscript', 'loading', 'stale'],
      since: '2.8.13', summary: 'Reports on the latency monitor\'s events in words.', syntax: 'LATENCY DOCTOR',
      tips: ['nondeterministic_output', 'request_policy:all_nodes', 'response_policy:special'],
      execute: (call) =>
        call.reply.verbatim('txt', observerOf(call).latencyReport()),
    }),
    doorRow('graph', {
      arity: 3, flags: ['admin', 'noscript', 'loading', 'stale'],
      since: '2.8.13', summary: 'Draws the samples of an event.', syntax: 'LATENCY GRAPH event',
      tips: ['nondeterministic_output', 'request_policy:all_nodes', 'response_policy:special'],
      execute: graph,
    }),
    helpRow('LATENCY', '2.8.13', [
      'DOCTOR',
      '    Return a human readable latency analysis report.',
      'GRAPH <event>',
      '    Return an ASCII latency graph for the <event> class.',
      'HISTORY <event>',
      '    Return time-latency samples for the <event> class.',
      'LATEST',
      '    Return the latest latency samples for all events.',
      'RESET [<event> ...]',
      '    Reset latency data of one or more <event> classes.',
      '    (default: reset all data for all event classes)',
      'HISTOGRAM [COMMAND ...]',
      '    Return a cumulative distribution of latencies in the format of a histogram for the specified command names.',
      '    If no commands are specified then all histograms are replied.',
    ]),
    doorRow('histogram', {
      arity: -2, flags: ['admin', 'noscript', 'loading', 'stale'],
      since: '7.0.0', summary: 'Counts how long commands took.', syntax: 'LATENCY HISTOGRAM [command [command ...]]',
      complexity: 'O(N) where N is the number of commands with latency information being retrieved.',
      tips: ['nondeterministic_output', 'request_policy:all_nodes', 'response_policy:special'],
      execute: replyHistograms,
    }),
    doorRow('history', {
      arity: 3, flags: ['admin', 'noscript', 'loading', 'stale'],
      since: '2.8.13', summary: 'Gives the samples of an event.', syntax: 'LATENCY HISTORY event',
      tips: ['nondeterministic_output', 'request_policy:all_nodes', 'response_policy:special'],
      execute: history,
    }),
    doorRow('latest', {
      arity: 2, flags: ['admin', 'noscript', 'loading', 'stale'],
      since: '2.8.13', summary: 'Gives the newest sample of each event.', syntax: 'LATENCY LATEST',
      tips: ['nondeterministic_output', 'request_policy:all_nodes', 'response_policy:special'],
      execute: latest,
    }),
    doorRow('reset', {
      arity: -2, flags: ['admin', 'noscript', 'loading', 'stale'],
      since: '2.8.13', summary: 'Forgets the samples of events.', syntax: 'LATENCY RESET [event [event ...]]',
      tips: ['request_policy:all_nodes', 'response_policy:agg_sum'],
      execute: (call) =>
        call.reply.integer(observerOf(call).latency.reset(Array.from({ length: call.argc - 2 }, (_, i) => call.latin1(i + 2)))),
    }),
  ],
});

function graph(call: DoorCall): void {
  const event = call.latin1(2);
  const text = observerOf(call).latencyGraph(event, call.nowMs);
  if (text === undefined) call.fail(errors.noLatencySamples(event));
  else call.reply.verbatim('txt', text);
}

function history(call: DoorCall): void {
  const { reply } = call;
  const samples = observerOf(call).latency.event(call.latin1(2))?.samples ?? [];
  reply.array(samples.length);
  for (const { atSeconds, ms } of samples) {
    reply.array(2);
    reply.integer(atSeconds);
    reply.integer(ms);
  }
}

function latest(call: DoorCall): void {
  const { reply } = call;
  const events = observerOf(call).latency.events();
  reply.array(events.length);
  for (const { name, samples, maxMs } of events) {
    const { atSeconds, ms } = samples.at(-1)!;
    reply.array(4);
    reply.bulkString(name);
    reply.integer(atSeconds);
    reply.integer(ms);
    reply.integer(maxMs);
  }
}

/** The observer, which has taken in the latencies of all commands that were answered before this one. */
function observerOf({ server }: DoorCall): DoorCall['server']['observer'] {
  server.takeReports();
  server.observer.noteWaits(server.clock.now());
  return server.observer;
}
