/** The help texts of `tessera check`, `tessera import` and `tessera compare`. */

const servers = `A server is HOST[:PORT], redis://[USER:PASSWORD@]HOST[:PORT][/DB], rediss://… for TLS, or unix:///PATH. Any member
stands for its group or cluster. Passwords may be in TESSERA_SOURCE_AUTH and TESSERA_TARGET_AUTH instead.
--user, --pass, --tls, --cacert FILE, --cert FILE, --key FILE, --sni NAME and --insecure hold for both servers;
what is in a URL (rediss://HOST?cacert=FILE) holds for that server alone.`;

const pairOptions = `  --db FROM:TO       a database of the source, and the target's for it; may be repeated. Without it, and without
                     databases in the URLs: all of them, under their own numbers
  --rate LIMIT       at most so many keys a second (5000), or bytes a second (10mb)
  --timeout SECONDS  how long a server may be out of reach (60)`;

export const moveUsage = {
  check: `Usage: tessera check SOURCE [--db FROM:TO] [--sample 2000]

Tells whether what a server does will run on Tessera. It reads the version, modules, command statistics, settings and
a sample of keys, changes nothing, and prints a configuration and the memory to expect.

  --db FROM:TO       a database of the source, and the one that it is to become; may be repeated
  --sample KEYS      how many keys of each database are looked at

${servers}

Exit codes: 0 nothing is missing, 1 something is or the check failed, 2 wrong arguments.`,

  import: `Usage: tessera import SOURCE TARGET [--db FROM:TO] [--follow] [--merge | --flush]

Copies the keys, expiry times, functions and search indexes of a Redis, Valkey or Tessera into a Tessera. It uses PSYNC
where the source allows that, and else SCAN and DUMP. The source's snapshot passes through a file in TMPDIR.

${pairOptions}
  --follow           keeps copying what changes, and says when clients can switch. Ctrl-C copies the rest and ends
  --until-quiet N    with --follow: ends once the source has not changed for N seconds
  --merge            the target may have keys; those with the same names are replaced
  --flush            empties the target's databases first. Both replace libraries of functions with the same names
  --scan             does without PSYNC
  --enable-events    sets the source's notify-keyspace-events while it follows without PSYNC
  --dictionary NAME  a dictionary of FT.DICTADD to copy without PSYNC; may be repeated
  --allow-eviction   the target is a cache, and may evict keys. Without it that is a failure

${servers}

Exit codes: 0 done, 1 failed, 2 wrong arguments.`,

  compare: `Usage: tessera compare SOURCE TARGET [--db FROM:TO] [--json]

Checks that two servers have the same keys, with the same values and expiry times. It changes nothing. Keys that
differ are looked at again, since an import may be about to copy them.

${pairOptions}
  --tolerance MS     by how much expiry times may differ (1000)
  --show N           how many differences are named (50)
  --json             prints the result as JSON

${servers}

Exit codes: 0 equal, 1 different, 2 wrong arguments, 3 failed.`,
} as const;
