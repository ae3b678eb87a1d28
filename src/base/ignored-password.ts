/** An ACL file replaces the default user, and with it the password of `requirepass`. Redis does the same, so it is allowed, but never silently. */

export const ignoredPasswordLine = 'requirepass has no effect, since the aclfile gives the user default no password: anybody can connect without one. ' +
  "Add a line such as 'user default on >PASSWORD ~* &* +@all' or 'user default off' to the file";

export function isPasswordIgnored({ requirepass, aclfile }: Readonly<Record<'requirepass' | 'aclfile', string>>, access: { readonly needsPassword: boolean }): boolean {
  return requirepass !== '' && aclfile !== '' && !access.needsPassword;
}
