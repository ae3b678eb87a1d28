/** How the node's settings have values compressed. */
import { type Control, Setting } from '../channel/control.ts';
import type { CompressionMode } from '../persistence/compress-value.ts';

/** `isPaced` says that a client may be waiting. */
export function compressionModeOf({ settings }: Control, isPaced = true): CompressionMode {
  return {
    usesDictionary: settings[Setting.compressionDictionary] === 1,
    isPaced,
    isForced: settings[Setting.allCold] === 1,
  };
}
