/** A process of its own that serves an echo, so that a test can limit its file descriptors. Prints `ready`. */
import { makeLogger } from '../../../src/base/logger.ts';
import { defaultValues } from '../../../src/config/options.ts';
import { Listeners } from '../../../src/socket/listeners.ts';
import { readingOwner } from './reading-owner.ts';

const listeners = new Listeners({
  wire: undefined,
  unixPath: () => '',
  welcome: (connection) => readingOwner(connection),
  logger: makeLogger((level, message) => console.log(`${level}: ${message}`)),
  admit: () => true,
  isProtected: () => false,
});
await listeners.open({ ...defaultValues(), bind: ['127.0.0.1'], port: Number(process.argv[2]) });
console.log('ready');
