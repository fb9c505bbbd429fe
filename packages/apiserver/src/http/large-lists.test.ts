import assert from 'node:assert/strict';
import { connect } from 'node:http2';
import { get as httpsGet } from 'node:https';
import type { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import type { ConfigMap } from '@kubelab/api';
import { objectOfProtobuf } from '@kubelab/api/server';
import { realClock, silentLogger } from '@kubelab/component-base';
import { createAuthority, issueCertificate } from '@kubelab/pki';
import { Harness } from '../testing/harness.ts';
import { RestListener } from './listener.ts';

const PATH = '/api/v1/namespaces/default/configmaps';

test('large lists arrive intact over HTTP/1.1 and HTTP/2, alongside small requests', async (t) => {
  const ca = await createAuthority('ca', Date.now());
  const issue = (commonName: string, usage: 'client' | 'server') =>
    issueCertificate(
      ca,
      { commonName, organizations: ['system:masters'], usages: [usage], ipAddresses: ['127.0.0.1'] },
      Date.now(),
    );
  const api = await Harness.start();
  const tls = { ...(await issue('server', 'server')), clientCa: ca.cert };
  const { pipeline } = api.server;
  const listener = new RestListener({
    pipeline,
    clock: realClock,
    log: silentLogger,
    tls,
    upgrade: () => Promise.resolve(),
  });
  const port = await listener.listen('127.0.0.1', 0);
  const server = `https://127.0.0.1:${port}`;
  const identity = { ca: ca.cert, ...(await issue('ann', 'client')) };
  const session = connect(server, identity);
  t.after(async () => {
    session.destroy();
    await listener.close();
    await api.stop();
  });
  const texts = Array.from({ length: 10 }, (_, i) => `${i}`.repeat(600_000));
  for (const [i, text] of texts.entries())
    await api.make(PATH, { metadata: { name: `c${i}` }, data: { text } });
  const byHttp2 = (accept: string) => buffer(session.request({ ':path': PATH, accept }));
  const byHttp1 = (accept: string) =>
    new Promise<Readable>((resolve, reject) => {
      httpsGet(server + PATH, { ...identity, agent: false, headers: { accept } }, resolve).on(
        'error',
        reject,
      );
    }).then(buffer);
  const asks = [byHttp1, byHttp2, byHttp2];
  const lists = asks.flatMap((ask): Promise<unknown>[] => [
    ask('application/json').then((body): unknown => JSON.parse(body.toString())),
    ask('application/vnd.kubernetes.protobuf').then(objectOfProtobuf),
  ]);
  assert.equal((await buffer(session.request({ ':path': '/livez' }))).toString(), 'ok');
  for (const list of await Promise.all(lists)) {
    const { items } = list as { items: ConfigMap[] };
    assert.ok(texts.every((text, i) => items[i]?.data?.['text'] === text));
  }
});
