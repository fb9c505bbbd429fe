import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { get, type IncomingMessage } from 'node:http';
import { test, type TestContext } from 'node:test';
import { serveObjects } from '@kubelab/client/testing';
import { type Logger, silentLogger, startMember } from '@kubelab/component-base';
import { createAuthority } from '@kubelab/pki';
import { CONTROLLER } from './core/compile.ts';
import { ingress } from './member.ts';

/** Starts a controller for a cluster whose only Ingress redirects to this location. */
async function startWith(t: TestContext, location: string) {
  const annotations = { 'nginx.ingress.kubernetes.io/permanent-redirect': location };
  const backend = { service: { name: 'web', port: { number: 80 } } };
  const rules = [{ http: { paths: [{ path: '/', pathType: 'Prefix', backend }] } }];
  const kubeconfig = await serveObjects(t, {
    ingressclasses: [{ metadata: { name: 'kubelab' }, spec: { controller: CONTROLLER } }],
    ingresses: [
      {
        metadata: { name: 'web', namespace: 'default', annotations },
        spec: { ingressClassName: 'kubelab', rules },
      },
    ],
  });
  const { cert, key } = await createAuthority('test', Date.now());
  const pem = `${kubeconfig}.pem`;
  await writeFile(pem, `${cert}\n${key}`);
  let port = 0;
  const log: Logger = {
    ...silentLogger,
    info: (message, fields) => message === 'serving' && (port = Number(fields?.['http'])),
  };
  const files = [`--kubeconfig=${kubeconfig}`, `--tls-cert-file=${pem}`, `--tls-private-key-file=${pem}`];
  const ports = '--node-ip=127.0.0.1 --http-port=0 --https-port=0 --secure-port=0'.split(' ');
  const member = await startMember(ingress, [...files, ...ports], { log });
  const ask = async () => {
    const [response] = (await once(get({ host: '127.0.0.1', port, agent: false }), 'response')) as [
      IncomingMessage,
    ];
    return response.resume().headers.location;
  };
  return { member, ask };
}

test('two controllers in one process each serve their own cluster, and stop independently', async (t) => {
  const [one, two] = [await startWith(t, 'http://one.test/'), await startWith(t, 'http://two.test/')];
  assert.deepEqual([await one.ask(), await two.ask()], ['http://one.test/', 'http://two.test/']);
  await one.member.stop();
  await assert.rejects(one.ask(), { code: 'ECONNREFUSED' });
  assert.equal(await two.ask(), 'http://two.test/');
  await two.member.stop();
});
