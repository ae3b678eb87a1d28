/**
 * Makes OpenSSL's context (SSL_CTX) of the same options from which Node makes its own (tls-settings.ts). Node's cannot be used: it calls
 * back into objects of the thread that made it. This one has no callbacks, so its connections can go on in any thread.
 */
import type { SecureContextOptions } from 'node:tls';
import { crypto } from '../../../base/lazy-modules.ts';
import type { TlsSettings } from '../../tls-settings.ts';
import { checked, newMemoryBio, openSsl, takeError } from './openssl.ts';

/** The commands of SSL_CTX_ctrl, for which C has macros. */
const Control = {
  mode: 33, sessionCacheMode: 44, ticketKeys: 59, chainCertificate: 89, groups: 92, autoDh: 118,
  minVersion: 123, maxVersion: 124,
} as const;
const versions = { 'TLSv1': 0x301n, 'TLSv1.1': 0x302n, 'TLSv1.2': 0x303n, 'TLSv1.3': 0x304n } as const;
/** With this mode an idle connection holds no buffers for records. */
const releaseBuffers = 0x10n;
/** SSL_OP_NO_RX_CERTIFICATE_COMPRESSION. Without it, other nodes spend most of each handshake in Brotli. */
const noCompressedCertificates = 1n << 33n;
const [verifyPeer, failWithoutCertificate] = [1, 2];
/** Without such a name OpenSSL resumes no session of a client that has a certificate. */
const sessionContext = 'tessera';

type Options = Pick<TlsSettings, 'options'>;

/** Returns the context, which the caller has to free. Its connections keep it for as long as they need it. Throws what OpenSSL objects to. */
export function newTlsContext(settings: TlsSettings): bigint {
  return newContext(openSsl().TLS_server_method(0n), settings, (context) => setSessions(context, settings));
}

/** The same for connections to other nodes, which have to show a certificate of a known authority. */
export function newClientContext(outgoing: SecureContextOptions): bigint {
  return newContext(openSsl().TLS_client_method(0n), { options: { ...outgoing, requestCert: true } });
}

function newContext(method: bigint, settings: Options, setMore?: (context: bigint) => void): bigint {
  const ssl = openSsl();
  const context = checked(ssl.SSL_CTX_new(method));
  try {
    // The ciphers come before the certificates, since their list may set the security level by which those are checked.
    for (const set of [setProtocols, setCiphers, setIdentity, setAuthorities]) set(context, settings);
    setMore?.(context);
    return context;
  } catch (error) {
    ssl.SSL_CTX_free(context);
    throw error;
  }
}

function setProtocols(context: bigint, { options }: Options): void {
  const ssl = openSsl();
  const { SSL_OP_CIPHER_SERVER_PREFERENCE: serverOrder } = crypto().constants;
  checked(ssl.SSL_CTX_ctrl(context, Control.minVersion, versions[options.minVersion!], 0n));
  checked(ssl.SSL_CTX_ctrl(context, Control.maxVersion, versions[options.maxVersion!], 0n));
  ssl.SSL_CTX_set_options(context, BigInt(options.secureOptions! | (options.honorCipherOrder ? serverOrder : 0)));
  ssl.SSL_CTX_set_options(context, noCompressedCertificates);
  ssl.SSL_CTX_ctrl(context, Control.mode, releaseBuffers, 0n);
}

function setCiphers(context: bigint, { options: { ciphers, ecdhCurve = 'auto', dhparam } }: Options): void {
  const ssl = openSsl();
  const { suites, older = [] } = Object.groupBy(ciphers!.split(':'), (name) => (/^!?TLS_/.test(name) ? 'suites' : 'older'));
  if (suites !== undefined) checked(ssl.SSL_CTX_set_ciphersuites(context, suites.join(':')));
  checked(ssl.SSL_CTX_set_cipher_list(context, older.join(':')));
  if (ecdhCurve !== 'auto') checked(ssl.SSL_CTX_ctrl(context, Control.groups, 0n, Buffer.from(`${ecdhCurve}\0`)));
  if (dhparam === undefined) return;
  if (dhparam === 'auto') {
    checked(ssl.SSL_CTX_ctrl(context, Control.autoDh, 1n, 0n));
    return;
  }
  reading(dhparam as string, (bio) => {
    checked(ssl.SSL_CTX_set0_tmp_dh_pkey(context, checked(ssl.PEM_read_bio_Parameters(bio, 0n))));
  });
}

function setIdentity(context: bigint, { options: { cert, key, passphrase = '' } }: Options): void {
  const ssl = openSsl();
  eachCertificate(cert as string, (certificate, index) => {
    checked(index === 0 ? ssl.SSL_CTX_use_certificate(context, certificate) : ssl.SSL_CTX_ctrl(context, Control.chainCertificate, 1n, certificate));
  });
  reading(key as string, (bio) => {
    const privateKey = checked(ssl.PEM_read_bio_PrivateKey(bio, 0n, 0n, passphrase));
    const result = ssl.SSL_CTX_use_PrivateKey(context, privateKey);
    ssl.EVP_PKEY_free(privateKey);
    checked(result);
  });
}

/** As in Redis, the certificate request names no authorities. Java refuses a handshake message above 32 KB. */
function setAuthorities(context: bigint, { options: { ca, requestCert, rejectUnauthorized } }: Options): void {
  const ssl = openSsl();
  for (const text of ca as string[]) {
    eachCertificate(text, (certificate) => {
      checked(ssl.X509_STORE_add_cert(ssl.SSL_CTX_get_cert_store(context), certificate));
    });
  }
  if (requestCert) ssl.SSL_CTX_set_verify(context, verifyPeer | (rejectUnauthorized ? failWithoutCertificate : 0), 0n);
}

/** Sessions are resumed by tickets alone, whose keys all threads have. */
function setSessions(context: bigint, { options: { sessionTimeout }, ticketKeys }: TlsSettings): void {
  const ssl = openSsl();
  ssl.SSL_CTX_ctrl(context, Control.sessionCacheMode, 0n, 0n);
  checked(ssl.SSL_CTX_ctrl(context, Control.ticketKeys, BigInt(ticketKeys.length), ticketKeys));
  checked(ssl.SSL_CTX_set_session_id_context(context, sessionContext, sessionContext.length));
  if (sessionTimeout !== undefined) ssl.SSL_CTX_set_timeout(context, BigInt(sessionTimeout));
}

function eachCertificate(pem: string, use: (certificate: bigint, index: number) => void): void {
  const ssl = openSsl();
  reading(pem, (bio) => {
    for (let index = 0; ; index++) {
      // Without the empty password OpenSSL might ask the terminal for one.
      const certificate = ssl.PEM_read_bio_X509_AUX(bio, 0n, 0n, '');
      if (certificate === 0n) return;
      try {
        use(certificate, index);
      } finally {
        ssl.X509_free(certificate);
      }
    }
  });
}

function reading(pem: string, read: (bio: bigint) => void): void {
  const ssl = openSsl();
  const bytes = Buffer.from(pem);
  const bio = newMemoryBio();
  try {
    checked(ssl.BIO_write(bio, bytes, bytes.length));
    read(bio);
  } finally {
    ssl.BIO_free(bio);
    // The end of the text counts as an error.
    takeError();
  }
}
