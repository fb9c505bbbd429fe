import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import type { TestContext } from 'node:test';
import { createAuthority, issueCertificate } from '@kubelab/pki';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';

/** An OpenID Connect issuer on loopback. */
export async function startIssuer(t: TestContext) {
  const ca = await createAuthority('issuer', Date.now());
  const pair = await issueCertificate(
    ca,
    { commonName: 'x', usages: ['server'], ipAddresses: ['127.0.0.1'] },
    Date.now(),
  );
  const keys = await generateKeyPair('ES256');
  const spare = await exportJWK((await generateKeyPair('ES256')).publicKey);
  const server: Server = createServer(pair, (request, response) => {
    void (async () => {
      const found =
        request.url === '/keys'
          ? { keys: [spare, { ...(await exportJWK(keys.publicKey)), kid: 'k' }] }
          : { issuer: url, jwks_uri: `${url}/keys` };
      response.end(JSON.stringify(found));
    })();
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  t.after(() => {
    server.closeAllConnections();
    server.close();
  });
  const sign = (claims: object, key = keys.privateKey, audience = 'lab', life = '1h') =>
    new SignJWT({ ...claims })
      .setProtectedHeader({ alg: 'ES256', kid: 'k' })
      .setIssuer(url)
      .setAudience(audience)
      .setIssuedAt()
      .setExpirationTime(life)
      .sign(key);
  return { url, ca: ca.cert, sign, key: keys.privateKey };
}
