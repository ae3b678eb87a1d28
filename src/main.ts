/** The program: runs a command such as `tessera status`, or else a server, which needs no code of the commands. */
import { parseCommandLine } from './config/command-line.ts';
import { versionText } from './config/version.ts';
import { belowFloor } from './memory/platform-floor.ts';

const words = process.argv.slice(2);
const mayBeCommand = /^(?:[a-z]+|-[hpas]|--help)$/.test(words[0] ?? '');
const exitCode = mayBeCommand ? await (await import('./cli/run-command.ts')).runCommand(words) : undefined;
if (exitCode !== undefined) {
  process.exitCode = exitCode;
} else if (words.join() === '--keep-settings') {
  await (await import('./cli/setting-keeper.ts')).keepSettings();
} else if (words.some((word) => /^(?:redis|valkey)s?:\/\//.test(word))) {
  // As a configuration error, the URL would be shown with its password.
  process.stderr.write(
    'tessera: the command comes first, as in "tessera status URL"\n"tessera --help" lists the commands.\n',
  );
  process.exitCode = 2;
} else {
  const commandLine = parseCommandLine(words);
  if (commandLine.action === 'run') {
    const shortfall = belowFloor();
    if (shortfall !== undefined) {
      process.stderr.write(`tessera: ${shortfall}\n`);
      process.exit(1);
    }
    const { serve } = await import('./server/serve.ts');
    await serve(commandLine);
  } else {
    process.stdout.write(`${versionText()}\n`);
  }
}
