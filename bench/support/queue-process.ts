/**
 * A process that has BullMQ do jobs on a port of this host, until its standard input ends or a minute is over. It prints a line when it has begun.
 *
 *     node queue-process.ts DIR PORT
 */
import { doJobs, openQueue } from './queue-libraries.ts';

const [folder = '.', port] = process.argv.slice(2);
const jobsAtOnce = 500;
const untilMs = performance.now() + 60_000;
process.stdin.on('end', () => process.exit()).resume();

const queue = await openQueue(folder, 'bullmq', Number(port));
await doJobs(queue, jobsAtOnce);
console.log('begun');
while (performance.now() < untilMs) await doJobs(queue, jobsAtOnce);
process.exit();
