/**
 * Rewrites Node.js's messages about networks, certificates and files as Go words them, because users search
 * for upstream's messages. Pure.
 */

const UNVERIFIED = 'tls: failed to verify certificate: x509';
const CONNECT: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connect: connection refused',
  EHOSTUNREACH: 'connect: no route to host',
  ENETUNREACH: 'connect: network is unreachable',
  ENOENT: 'connect: no such file or directory',
  ETIMEDOUT: 'i/o timeout',
};
const UNKNOWN_AUTHORITY = new RegExp(
  '(self-signed certificate( in certificate chain)?|unable to verify the first certificate|' +
    'unable to get( local)? issuer certificate|certificate signature failure)(; if the root CA .*--use-system-ca)?',
  'g',
);
/** The start and the end of a line of OpenSSL's error queue. */
const OPENSSL =
  /(?:\w+:)?error:\w+:(?:SSL|x509 certificate) routines:\w*:([\w/ ]+)(?::\S*:\d+:(?:SSL alert number \d+)?\n?)?/g;
const OPENSSL_REASONS: Readonly<Record<string, string>> = {
  'key values mismatch': 'tls: private key does not match public key',
  'peer did not return a certificate': "tls: client didn't provide a certificate",
  'wrong version number': 'tls: first record does not look like a TLS handshake',
  'http request': 'tls: first record does not look like a TLS handshake',
  'tlsv1 alert unknown ca': 'remote error: tls: unknown certificate authority',
};

export function inGoWording(message: string): string {
  return message
    .replaceAll(/connect (E[A-Z]+) (\S*\w)/g, (all, code: string, address: string) =>
      CONNECT[code] === undefined
        ? all
        : `dial ${address.startsWith('/') ? 'unix' : 'tcp'} ${address}: ${CONNECT[code]}`,
    )
    .replaceAll(/getaddrinfo (?:ENOTFOUND|EAI_AGAIN) (\S*\w)/g, 'dial tcp: lookup $1: no such host')
    .replaceAll(/listen E[A-Z]+: ([a-z ]+) (\S*:\d+)/g, 'listen tcp $2: bind: $1')
    .replaceAll(/\bE[A-Z]+: ([a-z ]+), (open|mkdir|stat) '([^']*)'/g, '$2 $3: $1')
    .replaceAll(
      'Client network socket disconnected before secure TLS connection was established',
      'TLS handshake: EOF',
    )
    .replaceAll(/\b(read|write) ECONNRESET/g, '$1: connection reset by peer')
    .replaceAll(UNKNOWN_AUTHORITY, `${UNVERIFIED}: certificate signed by unknown authority`)
    .replaceAll(
      /(?<!x509: |tls: )certificate (has expired|is not yet valid)/g,
      `${UNVERIFIED}: certificate has expired or is not yet valid`,
    )
    .replaceAll(
      new RegExp(
        String.raw`(?:tls: .*x509: )?Hostname/IP does not match certificate's altnames: \w+: (\S+?)\.? ` +
          String.raw`is not in the cert's \w+: ((?:(?:IP Address:)?\S+, )*(?:IP Address:)?\S+)`,
        'g',
      ),
      (_, host: string, names: string) =>
        `${UNVERIFIED}: certificate is valid for ${names.replaceAll(/DNS:|IP Address:|\.$/g, '')}, not ${host}`,
    )
    .replaceAll(
      OPENSSL,
      (_, reason: string) =>
        OPENSSL_REASONS[reason] ?? `tls: ${reason}`.replace(/^tls: \S+ alert/, 'remote error: tls:'),
    )
    .replaceAll(/(?<=No connection established)\. Last error: (?:Error: )?/g, ': ');
}
