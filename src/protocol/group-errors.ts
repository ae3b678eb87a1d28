/** Error replies about groups. */
export const noGroup = 'ERR This server is not a member of a group';
export const replicaofInGroup = 'ERR REPLICAOF not allowed in a group.';
export const failoverInGroup = 'ERR FAILOVER not allowed in a group. Use GROUP FAILOVER command instead.';
export const noSharedSettings = 'ERR The group has not formed yet, or each member has its own users and directives (group-settings)';
export const malformedDeclaration = 'ERR Malformed declaration';
export const unreadableFiles = (reason: string): string => `ERR The files cannot be read, so nothing was applied: ${reason}`;
/** This begins the reason against a restart, which GROUP DIFF gives as the error of a member's files. */
export const olderVersionInstalled = 'the installed version is';
export const rollbackTooSmall = (version: string, excess: string): string =>
  `${olderVersionInstalled} ${version}, which needs the memory for the plain data: ${excess}. ` +
  'Raise the limit, or delete keys';
export const malformedStatus = 'ERR Malformed status of a group member';
export const primaryChanged = 'ERR This member has stopped being the primary. GROUP STATUS tells whether the change was made';
export const notLeading = 'ERR This member is not the primary';
export const usersChanged = "TRYAGAIN The group's users have changed while the command waited, so it was not executed";
export const changeInDoubt = 'TRYAGAIN The primary has changed, and the change may or may not have been made';
export const removingPrimary = 'ERR The primary cannot be removed. Use GROUP FAILOVER first';
export const noSuccessor = 'ERR No replica is in sync';
export const handOverFailed = 'ERR The replica was not elected in time';
export const forceWithPrimary = 'ERR The group has a primary. Use GROUP FAILOVER on that one';
export const forceOnWitness = 'ERR A witness holds no data, and cannot be the primary';

export const witnessWithoutData = 'ERR A witness holds no data';
export const onlyWitnesses = 'MASTERDOWN All members of the group are witnesses';
export const electing = 'MASTERDOWN The group is electing a primary';

export function electingSlowly(names: readonly string[]): string {
  return `${electing}, which the slow disk of ${names.join(' and ')} may delay`;
}

export function notLinked(primary: string): string {
  return `MASTERDOWN This member has no link to the primary ${primary}`;
}

export function noMajority(heardCount: number, memberCount: number, silent: string): string {
  return `MASTERDOWN The group has no majority: ${heardCount} of ${memberCount} members can vote, and it waits for ${silent}`;
}

export function notFormed(silent: string): string {
  return `MASTERDOWN This member is new to the group, and waits for ${silent}`;
}

/** Whether an error is one of the two above. */
export function lacksMembers(error: string): boolean {
  return /^MASTERDOWN (The group has no majority|This member is new to the group)/.test(error);
}

export function notListed(name: string): string {
  return `MASTERDOWN This server is not among the group's members. GROUP ADD ${name} on the primary adds it`;
}

export function nobodyInSync(names: readonly string[]): string {
  return `MASTERDOWN The group waits for ${names.join(' or ')}, since no other member is known to have all acknowledged writes`;
}

/** `best` is the member with the most data; '' if none has keys. */
export function needsForce(names: readonly string[], best: string): string {
  return `MASTERDOWN Only ${names.join(' and ')} had all acknowledged writes, and came back without them. Restore the data there, or give it up with GROUP FAILOVER FORCE on the member that is to lead${best === '' ? '' : `. The most is left on ${best}`}`;
}

export function foreignData(name: string, theirId: string, id: string): string {
  return `MASTERDOWN ${name} has come back with data of the group ${theirId}, and this is the group ${id}. Restore its own data there, or use GROUP FAILOVER FORCE on the member that is to lead`;
}

/** Returns why a member does not count. An id is absent in the files of an earlier release. */
export function ofOtherGroup(theirId: string | undefined, id: string | undefined): string {
  const [theirs, own] = [theirId, id].map((each) => (each === undefined ? 'an earlier group' : `the group ${each}`));
  return `its files are of ${theirs}, and those here of ${own}: start the member that has the wrong ones on an empty directory`;
}

export function severalWithData(names: readonly string[]): string {
  return `MASTERDOWN A group begins with the data of one member, but ${names.join(' and ')} have keys. Start all but one on an empty directory`;
}

export function notPrimary(primary: string): string {
  return `ERR This member is not the primary, ${primary} is`;
}

export function invalidMember(word: string): string {
  return `ERR Invalid member '${word}': it has to be host or host:port`;
}

export function notMember(name: string): string {
  return `ERR ${name} is not a member of the group`;
}

export function notInSync(name: string): string {
  return `ERR ${name} is not in sync`;
}

export function cannotElect(name: string): string {
  return `ERR ${name} cannot be elected, since members cannot write their votes to disk`;
}

export function cannotAdd(name: string, reason: string): string {
  return `ERR Can't add ${name}: ${reason}`;
}

export function losesMajority(name: string): string {
  return `ERR Without ${name} too few members answer to make a majority`;
}
