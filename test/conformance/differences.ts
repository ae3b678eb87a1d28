/**
 * Lists where Tessera answers otherwise than redis-server, on purpose. Every row has its reason, and
 * names the answer we give instead where it is always the same. A row that no longer makes a
 * difference fails the suite, so the list cannot rot.
 */
export interface Difference {
  readonly script: string;
  /** The step's line; a regular expression covers several that differ for one reason. */
  readonly line: string | RegExp;
  readonly reason: string;
  /** Our answer, escaped, without its last CR LF; absent when it varies. */
  readonly answer?: string;
}

const defect = 'the reference takes what it should refuse';
const digest = 'the digest of a sorted set is that of redis-server 7.0, with which data sets are compared most';
const notes = 'the notes to a key specification are prose and are left out';

export const differences: readonly Difference[] = [
  { script: 'command', line: /^COMMAND INFO (set|getex|GET set)$/, reason: notes },
  {
    script: 'command', line: /^COMMAND INFO (client|cluster|config)$/,
    reason: 'has the subcommands of newer versions and of Valkey',
  },
  { script: 'bitmap', line: 'COMMAND LIST FILTERBY ACLCAT bitmap', reason: 'has BITRANGEINTARRAY, which is newer' },
  {
    script: 'client', line: 'CLIENT SETNAME "a\\x00b"', reason: defect,
    answer: '-ERR Client names cannot contain spaces, newlines or special characters.',
  },
  { script: 'lists', line: /^LSET l -?92233720368547758\d+ x$/, reason: defect, answer: '-ERR index out of range' },
  {
    script: 'scripting', line: /^EVAL "error\('a\\\\nb'/,
    reason: 'the reference leaves a line feed in an error, which ends it early for clients',
  },
  { script: 'debug', line: /^DEBUG DIGEST(-VALUE sorted.*)?$/, reason: digest },
  { script: 'sets', line: 'DUMP one', reason: 'a dumped set has the form that redis-server 7.0 reads' },
  { script: 'stream', line: 'DUMP r', reason: 'a dumped stream has the form that redis-server 7.0 reads' },
  {
    script: 'newer-strings', line: /^SET k v IFEQ x [NX]X$/,
    reason: 'conditions exclude each other in any order; the reference refuses these two only before the comparison',
    answer: '-ERR syntax error',
  },
];
