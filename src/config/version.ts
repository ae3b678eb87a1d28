/** The versions that this program states, and its text for --version. */

/** The program's version, the same as in package.json. */
export const tesseraVersion = '1.0.0-rc.6';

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
