/** How a synchronous replica gathers a round of the stream. */
import { PassThrough } from 'node:stream';
import { expect, it } from 'vitest';
import { defaultValues } from '../../../../src/config/options.ts';
import { PrimaryConnection } from '../../../../src/server/replication/primary-connection.ts';

const ping = '*1\r\n$4\r\nPING\r\n';

function link() {
  const socket = Object.assign(new PassThrough(), { setNoDelay() {}, setKeepAlive() {} });
  const connection = new PrimaryConnection(defaultValues(), { source: { open: () => socket } } as never, Date.now, () => {});
  const takeRound = async () => {
    let round = '';
    await connection.gatherRound();
    await connection.drain((chunk) => { round += chunk.toString(); });
    return round;
  };
  return { socket, connection, takeRound };
}

/** Lets promises go on, but no timer. */
async function settle() {
  for (let i = 0; i < 20; i++) await new Promise((resolve) => { process.nextTick(resolve); });
}

it('takes a round as one that the network has cut in parts', async () => {
  const { socket, takeRound } = link();
  const round = takeRound();
  for (const part of [ping + ping.slice(0, 5), ping.slice(5, 10), ping.slice(10), ping]) {
    socket.write(part);
    await settle();
  }
  expect(await round).toBe(ping + ping);
});

it('does not hold back the commands before a value that is long in coming', async () => {
  const { socket, takeRound } = link();
  const sent = `${ping}*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$500000000\r\nvvv`;
  socket.write(sent);
  expect(await takeRound()).toBe(sent);
});

it('takes what has come when the link ends within a command', async () => {
  const { socket, connection, takeRound } = link();
  const round = takeRound();
  socket.write(`${ping}*1`);
  await settle();
  connection.close('it has ended');
  expect(await round).toBe(`${ping}*1`);
  await expect(takeRound()).rejects.toThrow('it has ended');
});
