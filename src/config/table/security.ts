/** The options for access: passwords, users and protected commands. */
import { int64Max, integer, oneOf, text, yesNo } from '../kinds.ts';
import { wordList } from '../list-kinds.ts';
import { passwordFiles } from '../password-files.ts';
import { atStart, foreign, groupWide } from './traits.ts';

const whoMay = ['no', 'yes', 'local'] as const;

export const securityOptions = {
  requirepass: text('', { ...groupWide, sensitive: true, takesBytes: true }),
  'requirepass-second': text('', { ...groupWide, sensitive: true, takesBytes: true }),
  'requirepass-file': text('', atStart),
  'requirepass-second-file': text('', atStart),
  'user-password-file': passwordFiles(atStart),
  'masterauth-file': text('', atStart),
  'tls-key-file-pass-file': text('', atStart),
  'tls-client-key-file-pass-file': text('', atStart),
  'enable-protected-configs': oneOf('no', whoMay, atStart),
  'enable-debug-command': oneOf('no', whoMay, atStart),
  'enable-module-command': oneOf('no', whoMay, atStart),
  aclfile: text('', atStart),
  'acllog-max-len': integer(128, 0, int64Max),
  'audit-log': text('', { isProtected: true }),
  'audit-commands': wordList(['+@admin', '-slowlog', '-latency', '+@keyspace', '-@read'], 'rules'),
  'acl-pubsub-default': oneOf('resetchannels', ['allchannels', 'resetchannels'], groupWide),
  'extended-redis-compatibility': yesNo(false, foreign('INFO and HELLO name their fields as Redis does')),
};
