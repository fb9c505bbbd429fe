import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type IncomingMessage, request } from 'node:http';
import { type AddressInfo, connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { after, test } from 'node:test';
import { admit } from './access.ts';
import { type Peer, peerInContainer, peerOnHost, userOfPeer } from './peer.ts';

const server = createServer((incoming, response) => {
  if (admit(incoming, response, incoming.headers['x-peer'] as Peer, 'right')) response.end('served');
});
await once(server.listen(0, '127.0.0.1'), 'listening');
const { port } = server.address() as AddressInfo;
after(() => server.close().closeAllConnections());

async function ask(peer: Peer, line: string, headers = {}) {
  const [method, path] = line.split(' ');
  const sent = request({ host: '127.0.0.1', port, method, path, headers: { ...headers, 'x-peer': peer } });
  const [response] = (await once(sent.end(), 'response')) as [IncomingMessage];
  const challenge = response.headers['www-authenticate'];
  return { code: response.statusCode, challenge, body: await text(response) };
}

const basic = (password: string) => ({ authorization: `Basic ${btoa(`kubelab:${password}`)}` });
const PULL = 'GET /v2/web/manifests/1';
const PUSH = 'PUT /v2/web/manifests/1';

test('the owner can pull and push, the lab can pull, and others need the password', async () => {
  const cases = [
    ['owner', {}, [200, 200]],
    ['lab', {}, [200, 401]],
    ['lab', { authorization: 'Bearer anonymous' }, [200, 401]],
    ['lab', basic('right'), [200, 200]],
    ['stranger', {}, [401, 401]],
    ['stranger', basic('wrong'), [401, 401]],
    ['stranger', { authorization: 'Bearer anonymous' }, [401, 401]],
    ['stranger', basic('right'), [200, 200]],
  ] as const;
  for (const [peer, headers, codes] of cases) {
    const answers = [await ask(peer, PULL, headers), await ask(peer, PUSH, headers)];
    assert.deepEqual(
      answers.map(({ code }) => code),
      codes,
      `${peer} ${JSON.stringify(headers)}`,
    );
  }

  assert.equal((await ask('lab', 'GET /v2/web/blobs/uploads/')).code, 401);
  assert.match((await ask('stranger', 'GET /v2/')).challenge ?? '', /^Basic /);
});

test("a node's Docker engine gets a token that can push only if it has the password", async () => {
  assert.equal((await ask('lab', 'GET /v2/')).challenge, `Bearer realm="http://127.0.0.1:${port}/token"`);

  for (const [headers, code] of [
    [{}, 401],
    [basic('right'), 200],
  ] as const) {
    const { token } = JSON.parse((await ask('lab', 'GET /token?scope=x', headers)).body) as { token: string };
    assert.equal((await ask('lab', PUSH, { authorization: `Bearer ${token}` })).code, code);
  }
  assert.equal((await ask('lab', 'GET /token', basic('wrong'))).code, 401);
  assert.equal((await ask('stranger', 'GET /token')).code, 401);
});

test("a web page cannot use the registry, even in the owner's browser", async () => {
  for (const headers of [
    { origin: 'null' },
    { 'sec-fetch-site': 'same-site' },
    { host: 'page.example:5000' },
  ])
    assert.equal((await ask('owner', PULL, headers)).code, 403, JSON.stringify(headers));

  for (const host of ['localhost:5000', '[::1]:5000', 'images-1:5000', 'host.docker.internal:5000'])
    assert.equal((await ask('owner', PULL, { host })).code, 200, host);
});

test('a connection from this machine belongs to the user that opened it', {
  skip: process.platform !== 'linux' && 'only Linux lists the owners of sockets',
}, async (t) => {
  const client = connect(port, '127.0.0.1');
  t.after(() => client.destroy());
  const [socket] = (await once(server, 'connection')) as [Socket];
  const user = process.getuid?.() ?? 0;

  assert.equal(await peerOnHost(socket, [user]), 'owner');
  assert.equal(await peerOnHost(socket, [user + 1]), 'stranger');
  assert.equal(await peerInContainer(socket), 'stranger');
});

test('a closed socket is not taken for one of root, and an IPv6 socket may have an IPv4 address', () => {
  const connection = { localAddress: '1.0.0.1', localPort: 5000, remoteAddress: '1.0.0.1', remotePort: 4096 };
  const row = (prefix: string, user: number, inode: number) =>
    ` 0: ${prefix}01000001:1000 ${prefix}01000001:1388 01 00000000:00000000 00:00000000 00000000 ${user} 0 ${inode}`;

  assert.equal(userOfPeer(row('', 0, 0), connection), undefined);
  assert.equal(userOfPeer(row('0000000000000000FFFF0000', 1000, 7), connection), 1000);
});
