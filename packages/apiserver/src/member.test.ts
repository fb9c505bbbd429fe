import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { get } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { must, type RunningMember, silentLogger, startMember } from '@kubelab/component-base';
import { apiserver } from './member.ts';
import { fileWith } from './testing/files.ts';
import { createPki, freePorts, Member, serverArgs, startStore } from './testing/lab.ts';

test('two API servers in one process have their own flags and metrics, and stop independently', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-apiserver-'));
  const [etcdPort, peerPort, unusedPort, ...ports] = await freePorts(5);
  const [first, second] = [must(ports[0]), must(ports[1])];
  const etcdUrl = `http://127.0.0.1:${etcdPort}`;
  const store = new Member(() => startStore(folder, etcdUrl, must(peerPort)));
  const members: RunningMember[] = [];
  t.after(async () => {
    await Promise.all(members.map((member) => member.stop()));
    await store.stop();
    await rm(folder, { recursive: true });
  });
  await createPki(folder, `https://127.0.0.1:${first}`);
  const ca = await readFile(join(folder, 'pki/ca.crt'));
  const start = (port: number, token: string, etcdFlags: readonly string[] = []) => {
    const tokens = fileWith(`${token},admin,1,system:masters`);
    const argv = [...serverArgs(folder, etcdUrl, { port, grpcPort: 0 }), `--token-auth-file=${tokens}`];
    const others = argv.filter((word) => etcdFlags.length === 0 || !word.startsWith('--etcd-servers='));
    return startMember(apiserver, [...others, ...etcdFlags], { log: silentLogger });
  };
  const ask = (port: number, token: string, path: string) =>
    new Promise<{ code: number | undefined; body: string }>((resolve, reject) => {
      const headers = { authorization: `Bearer ${token}` };
      get({ host: '127.0.0.1', port, path, ca, headers, agent: false }, (response) =>
        resolve(text(response).then((body) => ({ code: response.statusCode, body }))),
      ).once('error', reject);
    });
  members.push(await start(first, 'one'));
  // The second server only reaches etcd by failing over.
  const fallback = [`--etcd-servers=http://127.0.0.1:${unusedPort}`, `--etcd-fallback-servers=${etcdUrl}`];
  members.push(await start(second, 'two', fallback));

  assert.equal((await ask(first, 'one', '/api/v1/limitranges')).code, 200);
  assert.equal((await ask(first, 'two', '/readyz')).code, 401);
  assert.equal((await ask(second, 'one', '/readyz')).code, 401);
  const counted = /apiserver_request_total\{[^}]*limitranges/;
  assert.match((await ask(first, 'one', '/metrics')).body, counted);
  assert.doesNotMatch((await ask(second, 'two', '/metrics')).body, counted);

  await members[0]?.stop();
  await assert.rejects(ask(first, 'one', '/readyz'), { code: 'ECONNREFUSED' });
  // A third server fails because its port is in use. It must leave nothing running, and must not remove the
  // second one's endpoint.
  await assert.rejects(start(second, 'three'), { code: 'EADDRINUSE' });
  assert.equal((await ask(second, 'two', '/readyz')).body, 'ok');
  assert.match(
    (await ask(second, 'two', '/api/v1/namespaces/default/endpoints/kubernetes')).body,
    /127\.0\.0\.1/,
  );
});
