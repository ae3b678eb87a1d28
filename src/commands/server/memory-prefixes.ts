/** MEMORY PREFIXES, from which `tessera memory` and the live page learn what fills the memory. It replies with a PrefixReport as JSON. */
import * as errors from '../../protocol/errors.ts';
import { isSimpleGlob } from '../../structures/glob.ts';
import type { DoorCall } from '../call/door-call.ts';
import { CommandOptions } from '../call/options.ts';
import { doorRow } from './family.ts';

interface Asked {
  match: string;
  db?: number;
  idleSeconds?: number;
}

/** The pattern goes to a worker with each step. */
const patternBytesMax = 1024;

const options = new CommandOptions<Asked, DoorCall>()
  .on('match', 1, (asked, call, i) => {
    if (call.length(i) > patternBytesMax || !isSimpleGlob(call.bytes(i), 0, call.length(i))) call.fail(errors.patternTooComplex);
    else asked.match = call.latin1(i);
  })
  .on('db', 1, (asked, call, i) => {
    asked.db = call.int(i);
    if (!(asked.db >= 0 && asked.db < call.server.config.values.databases)) call.fail(errors.dbIndexOutOfRange);
  })
  .on('idle', 1, (asked, call, i) => {
    asked.idleSeconds = call.int(i);
    if (!(asked.idleSeconds >= 0)) call.fail(errors.notInteger);
  });
const uncompressed = options.flag('uncompressed');

export const memoryPrefixes = doorRow('prefixes', {
  arity: -2, flags: ['noscript', 'no_multi', 'skip_slowlog'], acl: ['dangerous'], isInternal: true, showsData: true,
  since: '9.0.0', summary: 'Tells the memory of keys by prefix.',
  syntax: 'MEMORY PREFIXES [MATCH pattern] [DB index] [IDLE seconds] [UNCOMPRESSED]',
  complexity: 'O(N) with N keys, in steps between other commands',
  async execute(call) {
    const { server: { access, keySurveys }, session } = call;
    const asked: Asked = { match: '*' };
    if (!options.read(call, 2, asked)) return;
    const report = await keySurveys.prefixes({
      match: asked.match,
      idleSeconds: asked.idleSeconds,
      visibleIn: (db) => (db === (asked.db ?? db) ? access.keyPatternsOf(session, call.id, 'read', db) : []),
      isRestricted: session.who.account.isRestricted || uncompressed.at !== 0,
      isWanted: () => !session.connection.isClosed,
    });
    call.reply.bulkLatin1(JSON.stringify(report));
  },
});
