/**
 * The table of `tessera`'s commands. Parsing, help, shell completion and docs/cli.md (`npm run docs:commands`) follow
 * from it. Related rows are in the `rows.ts` beside their code, which a row imports only when it runs.
 */
import { archiveCommands } from './archive/rows.ts';
import { benchmarkCommand } from './benchmark/rows.ts';
import { clusterCommands } from './cluster/rows.ts';
import { dataCommands } from './data/rows.ts';
import { groupCommands } from './group/rows.ts';
import { flag, integer, oneOf, path, text } from './line/argument.ts';
import { type Command, command } from './line/command.ts';
import type { Section } from './line/help.ts';
import { moveCommands } from './move/rows.ts';
import { serverArguments, targetArguments, targetOf, wholeServerOf } from './server-arguments.ts';

const status = command({
  name: 'status',
  summary: 'shows what runs at an address, and whether it is healthy',
  details: `That may be one server, a replica, a group or a cluster, of Tessera, Redis or Valkey. The exit code is 0
    only if it is healthy.`,
  arguments: { ...targetArguments, json: flag('print one object, whose "kind" is server, replica, group or cluster') },
  read: (values, environment) => ({ server: targetOf(values, environment), asJson: values.json }),
  run: async (request, terminal) => (await import('./status/status-command.ts')).runStatus(request, terminal),
});

const doctor = command({
  name: 'doctor',
  summary: 'watches a server, group or cluster, and says what is wrong',
  details: `The worst problem comes first, each with its evidence and a remedy. It changes nothing. The exit code is 0
    only if it has found nothing.`,
  arguments: {
    ...targetArguments,
    // Hot keys are known after two seconds.
    seconds: integer('N', 3, 600, 'how long it watches, from 3 to 600').default(5),
    json: flag('print the result as JSON'),
  },
  read: (values, environment) => ({
    server: targetOf(values, environment),
    seconds: values.seconds,
    asJson: values.json,
  }),
  run: async (request, terminal) => (await import('./doctor/doctor-command.ts')).runDoctor(request, terminal),
});

const backup = command({
  name: 'backup',
  summary: 'saves the data of one node as an RDB file',
  details: `The node keeps serving. FILE is replaced only once the new one is complete and on disk. To restore it,
    start Tessera, or Redis 7.0 or newer, with it as dump.rdb in an empty data directory.`,
  arguments: {
    ...serverArguments,
    SERVER: serverArguments.SERVER.with({ help: 'the node, such as HOST:6379' }),
    FILE: path(
      'FILE',
      'the RDB file, or - for standard output, which is complete only if the exit code is 0',
    ).required(),
    'node-only': flag("do not warn that the node has only a part of its cluster's keys"),
  },
  read(values, environment) {
    const { address, access } = wholeServerOf('backup', values, environment);
    return { action: 'backup', from: address, access, path: values.FILE, isNodeOnly: values['node-only'] };
  },
  run: async (request, terminal) => (await import('./backup-command.ts')).runBackup(request, terminal),
});

const completion = command({
  name: 'completion',
  summary: 'prints the script for tab completion in a shell',
  details: `Put eval "$(tessera completion bash)" into ~/.bashrc, the same with zsh into ~/.zshrc after compinit, or
    "tessera completion fish | source" into config.fish.`,
  arguments: {
    SHELL: oneOf(['bash', 'zsh', 'fish'], 'bash, zsh or fish').required(),
    '--': text('WORD', 'for that script: print the completions of the last word instead').repeated(),
  },
  read: (values) => ({ shell: values.SHELL, words: values['--'] }),
  async run({ shell, words }, { say }) {
    const { complete, scripts } = await import('./line/completion.ts');
    say(words.length === 0 ? scripts[shell] : complete(commands, words).join('\n'));
  },
});

export const sections: readonly Section[] = [
  { title: 'Look at a server', page: 'troubleshooting.md', commands: [status, doctor, ...dataCommands] },
  { title: 'Operate a group', page: 'high-availability.md', commands: groupCommands },
  { title: 'Operate a cluster', page: 'cluster.md', commands: clusterCommands },
  { title: 'Back up and restore', page: 'backups.md', commands: [backup, ...archiveCommands] },
  { title: 'Measure this host', page: 'benchmark.md', commands: [benchmarkCommand] },
  { title: 'Migrate from Redis or Valkey', page: 'importing.md', commands: moveCommands },
  { title: 'Set up', page: 'operations.md', commands: [completion] },
];

export const commands: readonly Command[] = sections.flatMap((section) => section.commands);
