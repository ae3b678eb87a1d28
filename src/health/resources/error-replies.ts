/** Checks the error replies of a node by their code, and finds the command and the client that get them. */
import { nameText } from '../../base/name-text.ts';
import type { Denial } from '../activity.ts';
import { type CommandUse, commandUses, largest, senderText } from '../shares.ts';
import { sum, type Watch } from '../watch.ts';
import { callerText, commandText, percentText, sentences } from '../wording.ts';
import type { Measurement } from './resource.ts';

/** Clients handle these errors as a part of the protocol, so only a large share of them is a problem. */
const [routine, routineShare] = [/^(MOVED|ASK|REDIRECT|TRYAGAIN|NOSCRIPT|BUSYGROUP|NOPROTO|UNBLOCKED)$/, 0.05];
/** The server refuses a correct command, which is a problem at any rate. */
const refusals =
  /^(OOM|MISCONF|READONLY|BUSY|LOADING|MASTERDOWN|CLUSTERDOWN|NO(SYNC)?REPLICAS|NOAUTH|WRONGPASS|NOPERM)$/;
/** Other errors are a problem from this share of all commands, or this rate. */
const [shareMin, perSecondMin] = [0.01, 20];
const countMin = 3;
/** Client libraries try these commands when they connect, and ignore a failure. */
const handshakes = /^(client|hello|xgroup\|create)/;

const remedies: Readonly<Record<string, string>> = {
  OOM: 'Raise maxmemory or database-maxmemory, delete keys, or choose a policy that finds keys to evict.',
  READONLY: 'Clients write to a replica. Point them at the primary.',
  WRONGTYPE: 'The key has another type than the command needs. Look for two programs that use the same key names.',
  NOAUTH: 'A client does not log in. Give it the password.',
  WRONGPASS: 'A client has an old password, or is guessing. ACL LOG lists the attempts.',
  NOPERM: 'Grant the right with ACL SETUSER, or correct the client. ACL LOG lists the refusals.',
  NOSCRIPT: 'Have the client load its script again after this error, and look for SCRIPT FLUSH.',
  NOGROUP: 'The stream or its consumer group is gone. Create it with XGROUP CREATE.',
  EXECABORT: 'A command of the transaction was refused. Correct that command.',
  CROSSSLOT: 'Give the keys of one command the same hash tag.',
  MOVED: "Use the client's cluster mode and let it refresh its slots, or set cluster-forward yes.",
};

export function errorReplies(watch: Watch): Measurement[] {
  const errors = watch
    .fields(/^errorstat_/)
    .map((field) => ({ code: field.slice('errorstat_'.length), count: watch.increase([field, 'count']) }))
    .filter(({ count }) => count > 0)
    .toSorted((a, b) => b.count - a.count);
  if (errors.length === 0) return [{ text: `${watch.increase('total_error_replies')} failed` }];
  const uses = commandUses(watch);
  // Unknown commands and protocol errors are in no command's statistics.
  const unknownCount = Math.max(0, sum(errors.map(({ count }) => count)) - sum(uses.map(errorsOf)));
  uses.push({ name: '', calls: 0, us: 0, rejected: unknownCount, failed: 0 });
  return errors.map(({ code, count }) => measure(watch, code, count, uses));
}

/** Not every denial is an error reply: a script may catch it, and a certificate without a user gets none. */
export function denials(watch: Watch): Measurement[] {
  const hasReplies = ['NOPERM', 'WRONGPASS'].some((code) => watch.increase([`errorstat_${code}`, 'count']) > 0);
  return watch
    .fields(/^acl_access_denied_/)
    .filter((field) => watch.increase(field) > 0)
    .map((field) => ({
      text: `${field} grew by ${watch.increase(field)}`,
      finding: (!hasReplies || field.endsWith('tls_cert')) && {
        code: 'access-denied',
        level: 'note',
        summary: 'clients are denied access',
        cause: '',
        remedy: 'ACL LOG shows who was refused what.',
      },
    }));
}

function measure(watch: Watch, code: string, count: number, uses: readonly CommandUse[]): Measurement {
  const share = count / Math.max(count, sum(uses.map(({ calls, rejected }) => calls + rejected)));
  // INFO counts errors by code and by command, but not by both. The command with the nearest count is taken.
  const candidates = uses.filter(({ name }) => name !== '' || code === 'ERR');
  const use = largest(candidates, (each) => Math.min(count, errorsOf(each)) / Math.max(count, errorsOf(each)));
  const isLasting = watch.steps([`errorstat_${code}`, 'count']).filter((step) => step > 0).length > 1;
  const isBroken = use !== undefined && !handshakes.test(use.name) && errorsOf(use) >= (use.calls + use.rejected) / 2;
  // A user without that right gets NOPERM at each connection, and the library goes on.
  const ignoredCount = code === 'NOPERM' ? (uses.find(({ name }) => name === 'client|setinfo')?.rejected ?? 0) : 0;
  const isProblem = routine.test(code)
    ? isLasting && (isBroken || share >= routineShare)
    : refusals.test(code) || share >= shareMin || count >= perSecondMin * watch.seconds || (isLasting && isBroken);
  return {
    text: `${count} got ${nameText(code)}, which is ${percentText(share)} of all commands`,
    finding: (count >= countMin || refusals.test(code)) && {
      code: 'commands-failing',
      level: isProblem && count - ignoredCount >= countMin ? 'error' : 'note',
      summary: `commands fail with ${nameText(code)}`,
      cause: sentences(
        use && failuresText(use),
        denialText(watch, code) ?? (use && senderText(watch, use.name, errorsOf(use))),
      ),
      remedy: remedies[code] ?? "The client's log has the whole error. INFO commandstats counts failures by command.",
    },
  };
}

function errorsOf({ rejected, failed }: CommandUse): number {
  return rejected + failed;
}

function failuresText(use: CommandUse): string {
  if (use.name === '') return `${use.rejected} requests were unknown commands or broke the protocol.`;
  return `${commandText(use.name)} failed in ${errorsOf(use)} of ${use.calls + use.rejected} calls.`;
}

function denialText({ first, last }: Watch, code: string): string | undefined {
  const gain = ({ id, count }: Denial): number => count - (first.denials?.find((each) => each.id === id)?.count ?? 0);
  const denial = largest(
    last.denials?.filter(({ reason }) => code === (reason === 'auth' ? 'WRONGPASS' : 'NOPERM')),
    gain,
  );
  if (denial === undefined) return undefined;
  const { client, reason, object } = denial;
  return `${callerText(client)} was refused ${reason === 'auth' ? 'its login' : `the ${reason} ${nameText(object)}`}.`;
}
