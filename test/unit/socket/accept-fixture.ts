/** A process of its own that serves an echo, so that a test can limit its file descriptors. Prints `ready`. */
import { makeLogger } from '../../../src/base/logger.ts';
import { defaultValues } from '../../../src/config/options.ts';
import { Listeners } from '../../../src/socket/listeners.ts';
import { Wire } from '../../../src/socket/wire/wire.ts';
import { echoingOwner } from './reading-owner.ts';

const listeners = new Listeners({
  wire: process.argv[3] === 'epoll' ? Wire.open('epoll') as Wire : undefined,
  unixPath: () => '',
  welcome: echoingOwner,
  logger: makeLogger((level, message) => console.log(`${level}: ${message}`)),
  admit: () => true,
  isProtected: () => false,
});
await listeners.open({ ...defaultValues(), bind: ['127.0.0.1'], port: Number(process.argv[2]) });
console.log('ready');
