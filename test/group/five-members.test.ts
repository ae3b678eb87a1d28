/** Groups of five real processes, of which two are killed at once while a client writes. Only the long run has these tests. */
import { afterEach, describe, expect, test } from 'vitest';
import { sized } from '../support/long-run.ts';
import type { Server } from '../support/server.ts';
import { until } from '../support/until.ts';
import { ask, claimPorts, detectsFailures, killMembers, restart, settled, startMember, viewOf } from './members.ts';

afterEach(killMembers);

const memberCount = 5;

/** Adds 0, 1, 2 and so on to a set, at one member after the other. */
class Writer {
  readonly acknowledged: string[] = [];
  readonly #loop: Promise<void>;
  #isStopped = false;

  constructor(servers: () => readonly Server[]) {
    this.#loop = this.#write(servers);
  }

  async goesOn() {
    const count = this.acknowledged.length;
    await until('writes are acknowledged', () => this.acknowledged.length > count + 2 * memberCount);
  }

  async [Symbol.asyncDispose]() {
    this.#isStopped = true;
    await this.#loop;
  }

  async #write(servers: () => readonly Server[]) {
    for (let n = 0; !this.#isStopped; n++) {
      if (await ask(servers()[n % memberCount]!, 'SADD', 'set', String(n)).catch(() => 0) === 1) this.acknowledged.push(String(n));
    }
  }
}

describe.runIf(sized(false, true))('a group of five', { timeout: 600_000 }, () => {
  test.each([0, 1, 2])('with %i witnesses loses no write when two members die at once, and serves nobody when three do', async (witnessCount) => {
    const ports = await claimPorts(memberCount);
    const config = (at: number) => ({
      ...detectsFailures, witness: at < witnessCount ? 'yes' : 'no', save: '', 'repl-diskless-sync-delay': '0',
    });
    let servers = await settled(await Promise.all(ports.map((port, at) => startMember(port, ports, config(at), { shards: 1 }))));
    const isWitness = ({ address }: Server) => ports.indexOf(address.port) < witnessCount;
    await using writer = new Writer(() => servers);

    // The members stand in this order: the primary, replicas, witnesses.
    for (const places of [[0, 1], [1, 2], [0, 4], [3, 4]]) {
      servers = servers.toSorted((a, b) => Number(isWitness(a)) - Number(isWitness(b)));
      await writer.goesOn();
      const victims = places.map((at) => servers[at]!);
      await Promise.all(victims.map((server) => server.kill()));
      await writer.goesOn();
      servers = await settled(await Promise.all(servers.map(async (server) => (victims.includes(server) ? await restart(server) : server))));
      const acknowledged = [...writer.acknowledged];
      const stored = new Set(await ask(servers[0]!, 'SMEMBERS', 'set') as string[]);
      expect(acknowledged.filter((member) => !stored.has(member))).toEqual([]);
    }

    await Promise.all(servers.slice(2).map((server) => server.kill()));
    await until('the primary has no majority', async () => (await viewOf(servers[0]!)).state === 'no-majority');
    expect(await ask(servers[0]!, 'SCARD', 'set')).toMatchObject({ text: expect.stringContaining('MASTERDOWN The group has no majority') });
    await Promise.all(servers.map((server) => server.kill()));
  });
});
