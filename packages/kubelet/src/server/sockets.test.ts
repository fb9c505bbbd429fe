import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { networkInterfaces } from 'node:os';
import { test } from 'node:test';
import { socketsSeenBy } from './sockets.ts';

const skip = process.platform !== 'linux' && 'needs Linux';

test('listening TCP and UDP sockets are listed, and connected ones are not', { skip }, async (t) => {
  const hasIpv6 = networkInterfaces()['lo']?.some(({ address }) => address === '::1') === true;
  for (const host of ['127.0.0.1', ...(hasIpv6 ? ['::1', '::ffff:127.0.0.1'] : [])]) {
    const server = createServer().listen(0, host);
    const udp = createSocket(host.includes(':') ? 'udp6' : 'udp4').bind(0, host);
    await Promise.all([once(server, 'listening'), once(udp, 'listening')]);
    const { port } = server.address() as AddressInfo;
    const client = connect(port, host);
    t.after(() => void [client.destroy(), server.close(), udp.close()]);
    await once(client, 'connect');
    const listed = (await socketsSeenBy(process.pid)).map((socket) => Object.values(socket).join(' '));
    const address = host.replace('::ffff:', '');
    assert.ok(listed.includes(`TCP ${address} ${port}`), host);
    assert.ok(listed.includes(`UDP ${address} ${udp.address().port}`), host);
    assert.ok(!listed.includes(`TCP ${address} ${client.localPort}`), host);
  }
});
