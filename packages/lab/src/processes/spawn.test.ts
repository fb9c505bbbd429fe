import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { spawnProcess } from './spawn.ts';

test('if only the main process is killed, the rest of its process group is killed too', async (t) => {
  // The child runs for as long as its connection to this server is open.
  const server = createServer().listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  const script = `net.connect(${(server.address() as AddressInfo).port}, '127.0.0.1')`;
  const main = spawnProcess('node-1', {
    command: 'sh',
    args: ['-c', '"$0" -e "$1" & wait', process.execPath, script],
  });
  const [connection] = (await once(server, 'connection')) as [Socket];
  t.after(() => connection.destroy());
  connection.resume();

  process.kill(main.pid, 'SIGKILL');

  assert.equal(await main.ended, 'SIGKILL');
  await eventually('the child has exited', () => connection.destroyed);
});
