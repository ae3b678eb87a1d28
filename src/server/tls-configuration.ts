/**
 * Decides which TLS settings are in force. The start, CONFIG SET and tls-auto-reload-interval all load and check a
 * whole configuration first, and then switch every port and outgoing link to it in one step.
 *
 * A change is refused if it has a problem that the settings in force do not have. The start has no settings to fall
 * back on, so it logs problems, and fails only if a port would be without settings.
 */
import { join } from 'node:path';
import { fileSystem } from '../base/lazy-modules.ts';
import type { Logger } from '../base/logger.ts';
import type { Config } from '../config/config.ts';
import type { ConfigValues, OptionName } from '../config/options.ts';
import { systemReason } from '../config/system-reason.ts';
import { ListenError } from '../socket/listen-error.ts';
import { acceptsTls, connectsOverTls, type LoadedTls, loadTls } from '../socket/load-tls.ts';
import { tlsError } from '../socket/tls-files.ts';
import type { TlsSettings } from '../socket/tls-settings.ts';

const fileOptions = [
  'tls-cert-file',
  'tls-key-file',
  'tls-client-cert-file',
  'tls-client-key-file',
  'tls-ca-cert-file',
  'tls-ca-cert-dir',
  'tls-dh-params-file',
] as const;
/** A change of any of these loads the files again. */
const reloadOptions = [
  ...fileOptions,
  'tls-key-file-pass',
  'tls-client-key-file-pass',
  'tls-auth-clients',
  'tls-auth-clients-user',
  'tls-protocols',
  'tls-ciphers',
  'tls-ciphersuites',
  'tls-groups',
  'tls-prefer-server-ciphers',
  'tls-session-caching',
  'tls-session-cache-timeout',
  'max-new-tls-connections-per-cycle',
  'tls-replication',
  'tls-cluster',
  'tls-http',
] as const;

/** Once a certificate has expired, nobody may be able to connect for CONFIG SET. So the files are watched then. */
const expiredIntervalSeconds = 5;

interface TlsHost {
  readonly config: Config;
  readonly logger: Logger;
  readonly clock: { now(): number };
  readonly certificateEnds: Map<string, number>;
}

export class TlsConfiguration {
  readonly #host: TlsHost;
  readonly #install: (settings: TlsSettings | undefined) => void;
  #loaded: LoadedTls | undefined;
  /** The state of the files just before they were loaded. */
  #fileState = '';
  /** The directives and the state of the files that `check` last found usable. */
  #checkedState = '';
  #waitedSeconds = 0;
  #isReloading = false;
  #hasExpired = false;
  /** Why the last reload has failed; '' if it has not. */
  #reloadFailure: string | undefined = '';

  /** `install` puts settings in force in all threads. It gets undefined when nothing uses TLS any more. */
  constructor(host: TlsHost, install: (settings: TlsSettings | undefined) => void) {
    this.#host = host;
    this.#install = install;
  }

  /** Why the node would refuse the certificate that it has in force; else ''. */
  get refusal(): string {
    return this.#loaded?.refusal ?? '';
  }

  /** Loads the first settings, and follows CONFIG SET from then on. Rejects with ListenError. */
  async open(): Promise<void> {
    const { config, logger, clock } = this.#host;
    const { values } = config;
    config.onPrepare([...reloadOptions, 'tls-port', 'http-port'], (next, changed) => this.#prepareSet(next, changed));
    if (!usesTls(values)) return;
    try {
      this.#commit(await fileState(values), await loadTls(values, clock.now()));
      for (const problem of this.#loaded!.problems) logger.warning(`TLS connections may fail. ${problem}`);
    } catch (error) {
      if (!(error instanceof ListenError) || acceptsTls(values)) throw error;
      logger.warning(`TLS connections to other nodes will fail. ${error.lines[0]}`);
    }
  }

  /** Reloads changed files when the interval is over. Refused files are tried again, since their key may yet come. */
  async everySecond(): Promise<void> {
    const { config, logger, clock, certificateEnds } = this.#host;
    const expired = certificateEnds.entries().find(([, endMs]) => endMs < clock.now())?.[0];
    const hasExpired = expired !== undefined;
    if (hasExpired && !this.#hasExpired) logger.warning(`The ${expired} certificate has expired. Replace its file`);
    this.#hasExpired = hasExpired;
    const wantedSeconds = config.values['tls-auto-reload-interval'];
    const intervalSeconds = hasExpired ? Math.min(wantedSeconds || Infinity, expiredIntervalSeconds) : wantedSeconds;
    if (intervalSeconds === 0 || ++this.#waitedSeconds < intervalSeconds || this.#isReloading) return;
    this.#waitedSeconds = 0;
    this.#isReloading = true;
    try {
      if (!usesTls(config.values) || (await fileState(config.values)) === this.#fileState) return;
      await config.exclusively(async () => {
        const commit = await this.#prepare(config.values);
        commit();
      });
      logger.notice('Renewed certificates are in use');
    } catch (error) {
      const reason = error instanceof ListenError ? error.lines[0] : String(error);
      if (reason !== this.#reloadFailure)
        logger.warning(`Certificates have changed and cannot be used yet; the former ones stay: ${reason}`);
      this.#reloadFailure = reason;
    } finally {
      this.#isReloading = false;
    }
  }

  /** Resolves with the reason why a start with these values would fail, or have a new problem; else with ''. */
  async check(values: ConfigValues): Promise<string> {
    if (!usesTls(values)) return '';
    const directives = reloadOptions.map((name) => values[name]);
    const state = JSON.stringify([acceptsTls(values), directives, await fileState(values)]);
    try {
      if (state !== this.#checkedState) await this.#prepare(values);
      this.#checkedState = state;
      return '';
    } catch (error) {
      if (!(error instanceof ListenError)) throw error;
      return error.lines[0]!;
    }
  }

  async #prepareSet(values: ConfigValues, changed: ReadonlySet<OptionName>): Promise<() => void> {
    const { config, logger } = this.#host;
    // A port can move while the files are half renewed.
    const isPortOnly = !reloadOptions.some((name) => changed.has(name));
    if (isPortOnly && acceptsTls(values) === acceptsTls(config.values)) return () => undefined;
    try {
      return await this.#prepare(values);
    } catch (error) {
      if (error instanceof ListenError) for (const line of error.lines) logger.warning(line);
      throw error;
    }
  }

  /** Resolves with the function that switches to the new settings. Rejects with ListenError. */
  async #prepare(values: ConfigValues): Promise<() => void> {
    if (!usesTls(values)) return () => this.#commit('', undefined);
    const state = await fileState(values);
    const loaded = await loadTls(values, this.#host.clock.now());
    const newProblem = loaded.problems.find((problem) => !this.#loaded?.problems.includes(problem));
    if (newProblem !== undefined) throw tlsError(newProblem);
    return () => this.#commit(state, loaded);
  }

  #commit(state: string, loaded: LoadedTls | undefined): void {
    const { certificateEnds } = this.#host;
    this.#fileState = state;
    this.#loaded = loaded;
    this.#reloadFailure = '';
    certificateEnds.clear();
    for (const [kind, expiryMs] of loaded?.expiriesMs ?? []) certificateEnds.set(kind, expiryMs);
    this.#install(loaded?.settings);
  }
}

function usesTls(values: ConfigValues): boolean {
  return acceptsTls(values) || connectsOverTls(values);
}

/** Returns a text that changes whenever one of the files does, or becomes unreadable. */
async function fileState(values: ConfigValues): Promise<string> {
  const { readdir, stat } = fileSystem();
  const directory = values['tls-ca-cert-dir'];
  const names = directory === '' ? [] : await readdir(directory).catch(() => []);
  const paths = [...fileOptions.map((name) => values[name]), ...names.map((name) => join(directory, name))];
  const states = paths
    .filter((path) => path !== '')
    .map((path) =>
      stat(path).then(({ ino, mode, uid, gid, mtimeMs, size }) => [ino, mode, uid, gid, mtimeMs, size], systemReason),
    );
  return (await Promise.all(states)).join(' ');
}
