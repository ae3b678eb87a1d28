/** The program: answers --version and --help at once, looks after a cluster or a group, fetches a backup, else reads the configuration and serves. */
import { parseCommandLine } from './config/command-line.ts';
import { suggestion } from './config/nearest-name.ts';
import { usageText, versionText } from './config/version.ts';

const commands = [
  'status', 'cluster', 'group', 'backup', 'archive', 'restore', 'check', 'import', 'compare', 'doctor', 'memory',
  'keys', 'rewind',
];
const words = process.argv.slice(2);
if (words[0] === 'cluster') {
  const { runClusterCommand } = await import('./cli/cluster/cluster-command.ts');
  await runClusterCommand(words.slice(1));
} else if (words[0] === 'group') {
  const { runGroupCommand } = await import('./cli/group/group-command.ts');
  await runGroupCommand(words.slice(1));
} else if (words[0] === 'backup') {
  const { runBackupCommand } = await import('./cli/backup-command.ts');
  await runBackupCommand(words.slice(1));
} else if (words[0] === 'archive' || words[0] === 'restore') {
  const { runArchiveCommand } = await import('./cli/archive/archive-command.ts');
  await runArchiveCommand(words);
} else if (words[0] === 'rewind') {
  const { runRewindCommand } = await import('./cli/rewind-command.ts');
  await runRewindCommand(words.slice(1));
} else if (words[0] === 'check' || words[0] === 'import' || words[0] === 'compare') {
  const { runMoveCommand } = await import('./cli/move/move-command.ts');
  await runMoveCommand(words[0], words.slice(1));
} else if (words[0] === 'memory' || words[0] === 'keys') {
  const { runDataCommand } = await import('./cli/data/data-command.ts');
  await runDataCommand(words[0], words.slice(1));
} else if (words[0] === 'doctor') {
  const { runDoctorCommand } = await import('./cli/doctor/doctor-command.ts');
  await runDoctorCommand(words.slice(1));
} else if (words[0] === 'status') {
  const { runStatusCommand } = await import('./cli/status/status-command.ts');
  await runStatusCommand(words.slice(1));
} else if (isMistyped(words[0] ?? '')) {
  process.stderr.write(`tessera: '${words[0]}' is neither a command nor a file${suggestion(words[0]!, commands)}\n`);
  process.exitCode = 1;
} else if (hasStrayUrl()) {
  process.stderr.write('tessera: the command comes first, as in "tessera status URL"\n"tessera --help" lists the commands.\n');
  process.exitCode = 2;
} else {
  const commandLine = parseCommandLine(words);
  if (commandLine.action === 'run') {
    const { serve } = await import('./server/serve.ts');
    await serve(commandLine);
  } else {
    process.stdout.write(commandLine.action === 'version' ? `${versionText()}\n` : usageText);
  }
}

function isMistyped(word: string): boolean {
  return /^[a-z]+$/.test(word) && suggestion(word, commands) !== '' && !process.getBuiltinModule('node:fs').existsSync(word);
}

/** Whether a server's URL is among the directives. As a configuration error it would be shown with its password. */
function hasStrayUrl(): boolean {
  return words.some((word) => /^(?:redis|valkey)s?:\/\//.test(word));
}
