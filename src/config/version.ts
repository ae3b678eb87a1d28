/** The versions that this program states, and its texts for --version and --help. */

/** The program's version, the same as in package.json. */
export const tesseraVersion = '0.1.0';

/** The commit that the program was built from, which build.ts puts here. */
export const tesseraCommit = 'unbuilt';

/**
 * The version that clients are told (HELLO, INFO redis_version), because many look at it to know which commands
 * there are. It is the highest release all of whose commands tests have found here. Our own version stands beside it.
 */
export const redisVersion = '8.8.0';

export function versionText(): string {
  return `Tessera server v=${tesseraVersion} sha=${tesseraCommit} node=${process.version} bits=64`;
}

export const usageText = `Usage: tessera [/path/to/cluster.conf] [options] [-]
       tessera - (read config from stdin)
       tessera -v or --version
       tessera -h or --help
       tessera status --help (show what runs at an address, and how it is)
       tessera cluster --help (create, inspect, grow, back up and restart clusters)
       tessera group --help (create, inspect and change groups that fail over)
       tessera memory --help (show what fills the memory, by prefix)
       tessera keys --help (list, delete or expire keys by pattern)
       tessera doctor --help (find what is wrong with a server, group or cluster)
       tessera backup --help (write a node's data into a file)
       tessera check|import|compare --help (move data in from other servers, and verify the copy)
       tessera archive --help (list and verify a continuous backup)
       tessera restore --help (restore any moment of one)
       tessera rewind --help (take the append-only files back in time)

Examples:
       tessera (run the server with default conf)
       echo 'maxmemory 128mb' | tessera -
       tessera /etc/tessera/6379.conf
       tessera --port 7777
       tessera --port 7777 --shards 4 --cluster-enabled yes
       tessera /etc/tessera/cluster.conf --loglevel verbose -

Every directive of cluster.conf can be given as an option; options come after the file and win over it.
`;
