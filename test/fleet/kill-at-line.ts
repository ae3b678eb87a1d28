/** Loaded into `tessera` with --import: kills the process right after it has written a line that contains KILL_AT_LINE. */
const text = process.env['KILL_AT_LINE']!;
const write = process.stdout.write.bind(process.stdout);

process.stdout.write = (line: string) => {
  write(line);
  return line.includes(text) && process.kill(process.pid, 'SIGKILL');
};
