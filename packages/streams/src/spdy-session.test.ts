import assert from 'node:assert/strict';
import { createServer, request, type Server } from 'node:http';
import { type AddressInfo, connect, createServer as createTcpServer } from 'node:net';
import { Duplex } from 'node:stream';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { must } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { WebSocket } from 'ws';
import { acceptPortForward, acceptRemoteCommand } from './accept.ts';
import { forwardedConnection } from './port-forward.ts';
import { exitStatus, type RemoteCommandSession, remoteCommandOptions, success } from './remote-command.ts';
import { SpdyConnection } from './spdy/connection.ts';

let server: Server;
let serve: (session: RemoteCommandSession) => Promise<void>;
/** An echo server that stands in for the pod's ports. */
const target = createTcpServer({ allowHalfOpen: true }, (socket) => socket.pipe(socket));

/** A server that keeps sending regardless of its client. */
const endless: Duplex = new Duplex({
  read: () => void setTimeout(() => endless.push('tick'), 50),
  write: (_chunk, _encoding, done) => done(),
});

before(async () => {
  server = createServer();
  server.on('upgrade', (incoming, socket, head) => {
    const { pathname, searchParams } = new URL(incoming.url ?? '/', 'http://x');
    if (pathname === '/portForward') {
      const dial = async (port: number) => {
        if (port === 81) throw new Error('nothing listens on 81');
        if (port === 82) return endless;
        return connect({ port: (target.address() as AddressInfo).port, allowHalfOpen: true });
      };
      void acceptPortForward(incoming, socket, head, { ports: searchParams.getAll('port'), dial });
      return;
    }
    void acceptRemoteCommand(incoming, socket, head, remoteCommandOptions(searchParams)).then((session) => {
      if (session !== undefined) return serve(session);
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  await new Promise<void>((resolve) => target.listen(0, '127.0.0.1', resolve));
});
after(() => {
  server.close();
  target.close();
});

const port = () => (server.address() as AddressInfo).port;

function upgrade(
  path: string,
  protocols: string[],
): Promise<{ protocol: string; connection: SpdyConnection }> {
  return new Promise((resolve, reject) => {
    const headers = { connection: 'Upgrade', upgrade: 'SPDY/3.1', 'x-stream-protocol-version': protocols };
    const asked = request({ host: '127.0.0.1', port: port(), path, method: 'POST', headers });
    asked.once('upgrade', (response, socket, head) => {
      const protocol = String(response.headers['x-stream-protocol-version']);
      resolve({ protocol, connection: new SpdyConnection(socket, { role: 'client', head }) });
    });
    asked.once('response', ({ statusCode }) => reject(new Error(`refused with ${statusCode}`)));
    asked.once('error', reject);
    asked.end();
  });
}

test('STREAM-1 exec over SPDY accepts streams as kubectl opens them, and sends the status last', async () => {
  serve = async (session) => {
    const sizes: unknown[] = [];
    session.onResize((size) => sizes.push(size));
    const typed = await text(must(session.stdin));
    session.stdout?.write(`${typed} ${JSON.stringify(sizes)}`);
    session.stdout?.write('x'.repeat(500_000));
    await session.finish(exitStatus(7));
  };
  const { protocol, connection } = await upgrade('/exec?input=1&output=1&tty=1', [
    'v4.channel.k8s.io',
    'v3.channel.k8s.io',
  ]);
  assert.equal(protocol, 'v4.channel.k8s.io');
  const [error, stdin, stdout, resize] = ['error', 'stdin', 'stdout', 'resize'].map((streamtype) =>
    connection.open({ streamtype }),
  );
  resize?.write('{"Width":80,"Hei');
  resize?.write('ght":24}\n');
  stdin?.end('typed');
  const said = await text(must(stdout));
  assert.equal(said.slice(0, 33), 'typed [{"width":80,"height":24}]x');
  assert.equal(said.length, 500_032);
  assert.deepEqual(JSON.parse(await text(must(error))), exitStatus(7));
  await connection.close();
});

test('exec protocols before v4.channel.k8s.io: the error stream is empty on success, and plain text on failure', async () => {
  for (const [status, told] of [
    [exitStatus(2), 'command terminated with non-zero exit code: exit status 2'],
    [success, ''],
  ] as const) {
    serve = (session) => session.finish(status);
    const { connection } = await upgrade('/exec?output=1', ['v2.channel.k8s.io']);
    const error = connection.open({ streamtype: 'error' });
    connection.open({ streamtype: 'stdout' });
    assert.equal(await text(error), told);
    await connection.close();
  }
  await assert.rejects(upgrade('/exec?output=1', ['v9.channel.k8s.io']), /403/);
});

test('port-forward: a failed connection does not affect concurrent ones', async () => {
  const { connection } = await upgrade('/portForward', ['portforward.k8s.io']);
  const talk = (number: number, id: string, words: string) => {
    const stream = forwardedConnection(connection, number, id);
    stream.end(words);
    return text(stream);
  };
  const long = 'l'.repeat(2_000_000);
  const refused = assert.rejects(talk(81, 'x', 'hello'), /nothing listens on 81/);
  assert.deepEqual(await Promise.all([talk(80, '1', 'one'), talk(443, '2', 'two'), talk(80, '3', long)]), [
    'one',
    'two',
    long,
  ]);
  await refused;
  assert.equal(await talk(80, '4', 'still there'), 'still there');
  await connection.close();
});

test('WebSocket port-forward uses two channels per port, and each begins with the port number', async () => {
  const socket = new WebSocket(`ws://127.0.0.1:${port()}/portForward?port=80&port=81`, ['v4.channel.k8s.io']);
  const channels = new Map<number, Buffer>();
  const echoed = new Promise<void>((resolve) => {
    socket.on('message', (data: Buffer) => {
      const [channel = -1] = data;
      channels.set(channel, Buffer.concat([channels.get(channel) ?? Buffer.alloc(0), data.subarray(1)]));
      if (channels.get(0)?.toString().endsWith('hello') === true && (channels.get(3)?.length ?? 0) > 2)
        resolve();
    });
  });
  await new Promise((resolve) => socket.once('open', resolve));
  socket.send(Buffer.from('\0hello'));
  await echoed;
  assert.deepEqual([channels.get(0)?.readUInt16LE(), channels.get(1)?.readUInt16LE()], [80, 80]);
  assert.equal(channels.get(3)?.subarray(2).toString(), 'nothing listens on 81');
  socket.close();
});

test('port-forward: the connection to the pod is closed a few seconds after the client half-closes', async () => {
  const { connection } = await upgrade('/portForward', ['portforward.k8s.io']);
  forwardedConnection(connection, 82, '1').end('GET /').resume();
  await eventually('the pod’s side is closed', () => endless.destroyed, 15_000);
  await connection.close();
});

test('exec and port-forward use binary channel framing if the WebSocket client offers no subprotocol', async () => {
  serve = async (session) => {
    session.stdout?.write('hello');
    await session.finish(success);
  };
  for (const [path, first] of [
    ['/exec?output=1', '\x01hello'],
    ['/portForward?port=80', '\0P\0'],
  ]) {
    const socket = new WebSocket(`ws://127.0.0.1:${port()}${path}`);
    const message = await new Promise<Buffer>((resolve, reject) =>
      socket.once('message', resolve).once('error', reject),
    );
    assert.deepEqual([socket.protocol, message.toString()], ['', first]);
    socket.close();
  }
});
