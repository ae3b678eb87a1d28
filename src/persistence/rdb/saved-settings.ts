/** The users and settings that are saved with the data: as JSON in an auxiliary field of RDB files, and in the headers of an archive's objects. */

/** Redis passes over this field. */
export const settingsFact = 'tessera-settings';
/** Takes its place, in the first bytes of the file, for a client that may not see the users. */
export const withheldFact = 'tessera-withheld';

/** Texts have one character a byte. Passwords appear only as hashes. */
export interface SavedSettings {
  /** The lines of an ACL file, roles first. Only a group saves its default user. */
  readonly users: readonly string[];
  /** A group's directives that do not have their defaults, as CONFIG GET gives them. */
  readonly directives: Readonly<Record<string, string>>;
  /** The digests of what configuration files had declared (server/settings/items.ts). */
  readonly declared: Readonly<Record<string, string>>;
  /** The number of changes that the group's settings have had. */
  readonly revision: number;
  /** The fingerprints of a group's retired passwords (server/settings/logins.ts). Earlier releases save none. */
  readonly retired?: readonly string[];
  /** Set in the copy that a former member keeps once it runs alone. */
  readonly isAlone?: boolean;
}

/** Returns JSON in ASCII, which reads the same in any encoding. */
export function savedSettingsText(settings: SavedSettings): string {
  return JSON.stringify(settings).replaceAll(/[^ -~]/g, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/** Returns undefined if there is no text, or it is not of this form. */
export function parseSavedSettings(text = ''): SavedSettings | undefined {
  try {
    const settings = JSON.parse(text) as SavedSettings;
    const texts = [...settings.users.values(), ...Object.values(settings.directives), ...Object.values(settings.declared)];
    texts.push(...settings.retired?.values() ?? []);
    return texts.every((each) => typeof each === 'string') && Number.isSafeInteger(settings.revision) ? settings : undefined;
  } catch {
    return undefined;
  }
}
