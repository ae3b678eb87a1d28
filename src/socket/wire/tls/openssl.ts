/** The functions of the OpenSSL in Node's binary. All threads share its objects, each of which only one thread may use at a time. */
import { type Ffi, linuxFfi, pointer } from '../../../base/ffi.ts';

export type OpenSsl = ReturnType<typeof open>;

let opened: OpenSsl | undefined;

/** Throws if Node was built with another library, or does not export it. */
export function openSsl(): OpenSsl {
  return opened ??= open(linuxFfi()!);
}

/** Returns the text of this thread's last error, or ''. Empties the queue of errors, which Node's own code reads too. */
export function takeError(): string {
  const ssl = openSsl();
  const code = ssl.ERR_peek_last_error(0n);
  if (code === 0n) return '';
  ssl.ERR_clear_error(0n);
  const text = Buffer.alloc(256);
  ssl.ERR_error_string_n(code, text, BigInt(text.length));
  return text.toString('latin1', 0, text.indexOf(0));
}

/** Returns why a session has refused its peer's certificate, or ''. */
export function certificateError(session: bigint): string {
  const ssl = openSsl();
  const code = ssl.SSL_get_verify_result(session);
  return code === 0 ? '' : (linuxFfi()!.toString(ssl.X509_verify_cert_error_string(BigInt(code))) ?? '');
}

/** Returns the result of a function that gives 0 if it fails, and throws in that case. */
export function checked<Result extends number | bigint>(result: Result): Result {
  if (result <= 0) throw new Error(takeError() || 'OpenSSL has failed');
  return result;
}

/** Returns an empty buffer of OpenSSL's, which the caller has to free. */
export function newMemoryBio(): bigint {
  const ssl = openSsl();
  return checked(ssl.BIO_new(ssl.BIO_s_mem(0n)));
}

/** Functions without arguments are declared with a pointer too (base/ffi.ts). */
function open(ffi: Ffi) {
  const getsPointer = { arguments: [pointer], return: 'pointer' } as const;
  const getsNumber = { arguments: [pointer], return: 'int32' } as const;
  const acts = { arguments: [pointer], return: 'void' } as const;
  const sets = { arguments: [pointer, 'pointer'], return: 'int32' } as const;
  const copies = { arguments: [pointer, 'pointer', 'int32'], return: 'int32' } as const;
  const readsPem = { arguments: [pointer, 'pointer', 'pointer', 'pointer'], return: 'pointer' } as const;
  return ffi.dlopen(null, {
    BIO_ctrl_pending: getsNumber,
    BIO_free: acts,
    BIO_new: getsPointer,
    BIO_read: copies,
    BIO_s_mem: getsPointer,
    BIO_write: copies,
    ERR_clear_error: acts,
    ERR_error_string_n: { arguments: ['uint64', pointer, 'uint64'], return: 'void' },
    ERR_peek_last_error: { arguments: [pointer], return: 'uint64' },
    EVP_PKEY_free: acts,
    PEM_read_bio_Parameters: { arguments: [pointer, 'pointer'], return: 'pointer' },
    PEM_read_bio_PrivateKey: readsPem,
    PEM_read_bio_X509_AUX: readsPem,
    SSL_CTX_ctrl: { arguments: [pointer, 'int32', 'int64', 'pointer'], return: 'int32' },
    SSL_CTX_free: acts,
    SSL_CTX_get_cert_store: getsPointer,
    SSL_CTX_new: getsPointer,
    SSL_CTX_set0_tmp_dh_pkey: sets,
    SSL_CTX_set_cipher_list: sets,
    SSL_CTX_set_ciphersuites: sets,
    SSL_CTX_set_options: { arguments: [pointer, 'uint64'], return: 'void' },
    SSL_CTX_set_session_id_context: copies,
    SSL_CTX_set_timeout: { arguments: [pointer, 'int64'], return: 'void' },
    SSL_CTX_set_verify: { arguments: [pointer, 'int32', 'pointer'], return: 'void' },
    SSL_CTX_use_PrivateKey: sets,
    SSL_CTX_use_certificate: sets,
    SSL_ctrl: { arguments: [pointer, 'int32', 'int64', 'pointer'], return: 'int32' },
    SSL_do_handshake: getsNumber,
    SSL_free: acts,
    SSL_get0_peer_certificate: getsPointer,
    SSL_get_error: { arguments: [pointer, 'int32'], return: 'int32' },
    SSL_get_rbio: getsPointer,
    SSL_get_verify_result: getsNumber,
    SSL_get_wbio: getsPointer,
    SSL_new: getsPointer,
    SSL_read: copies,
    SSL_set_accept_state: acts,
    SSL_set_bio: { arguments: [pointer, 'pointer', 'pointer'], return: 'void' },
    SSL_set_connect_state: acts,
    SSL_shutdown: getsNumber,
    SSL_write: copies,
    TLS_client_method: getsPointer,
    TLS_server_method: getsPointer,
    X509_STORE_add_cert: sets,
    X509_free: acts,
    X509_verify_cert_error_string: getsPointer,
    i2d_X509_bio: sets,
  }).functions;
}
