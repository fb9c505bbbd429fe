import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { silentLogger, startMember } from '@kubelab/component-base';
import { freePort, metricValue } from '@kubelab/component-base/testing';
import { etcdLite } from './member.ts';

const freeUrl = async () => `http://127.0.0.1:${await freePort()}`;

async function storeIn(folder: string, name: string) {
  const [client, peer] = [await freeUrl(), await freeUrl()];
  const urls = [
    `--listen-client-urls=${client}`,
    `--advertise-client-urls=${client}`,
    `--listen-peer-urls=${peer}`,
    `--initial-advertise-peer-urls=${peer}`,
  ];
  const ask = async (verb: string, request: object) => {
    const body = JSON.stringify({ key: btoa('k'), ...request });
    const answer = await fetch(`${client}/v3/kv/${verb}`, {
      method: 'POST',
      headers: { connection: 'close' },
      body,
    });
    return (await answer.json()) as { kvs?: { value: string }[] };
  };
  const env = { ETCD_NAME: name, ETCD_DATA_DIR: join(folder, name) };
  return {
    client,
    start: (...more: string[]) => startMember(etcdLite, [...urls, ...more], { log: silentLogger, env }),
    put: (value: string) => ask('put', { value: btoa(value) }),
    get: async () => (await ask('range', {})).kvs?.map(({ value }) => atob(value))[0],
  };
}

test('two etcd-lite servers in one process have separate data, and release their ports and directories on stop', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-stores-'));
  const [a, b] = [await storeIn(folder, 'a'), await storeIn(folder, 'b')];
  let runningA = await a.start();
  const runningB = await b.start();
  t.after(async () => {
    await Promise.all([runningA.stop(), runningB.stop()]);
    await rm(folder, { recursive: true });
  });
  await a.put('of a');
  assert.deepEqual([await a.get(), await b.get()], ['of a', undefined]);
  const scrape = async (url: string) =>
    (await fetch(`${url}/metrics`, { headers: { connection: 'close' } })).text();
  const [ofA, ofB] = [await scrape(a.client), await scrape(b.client)];
  const puts = (text: string, code: string) =>
    metricValue(text, 'grpc_server_handled_total', { grpc_method: 'Put', grpc_code: code });
  assert.deepEqual([await puts(ofA, 'OK'), await puts(ofA, 'Unavailable'), await puts(ofB, 'OK')], [1, 0, 0]);
  const names = ofA.match(/^# TYPE \S+/gm) ?? [];
  assert.equal(new Set(names).size, names.length, 'no metric is listed twice');

  await runningA.stop();
  await assert.rejects(a.get());
  await b.put('of b');
  await assert.rejects(a.start(`--listen-metrics-urls=${b.client}`), /EADDRINUSE|in use/);
  runningA = await a.start();
  assert.deepEqual([await a.get(), await b.get()], ['of a', 'of b']);
});
