import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Ingress, type Secret } from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import { silentLogger } from '@kubelab/component-base';
import { FakeClock } from '@kubelab/component-base/testing';
import { Certificates } from './certificates.ts';
import { RoundRobin } from './destinations.ts';
import { IngressEvents } from './ingress-events.ts';

const MANY = 10_001;

const ingress = (uid: string): Ingress => ({
  metadata: { name: 'web', namespace: 'shop', uid, resourceVersion: '1', creationTimestamp: '' },
  spec: { tls: [{ hosts: ['shop.test'], secretName: 'tls' }] },
});

test('a certificate is cached only while an Ingress uses its Secret', () => {
  // The Secret is empty, so each attempt to load it logs a warning.
  let loadCount = 0;
  const certificates = new Certificates({ ...silentLogger, warn: () => loadCount++ });
  const secret = { metadata: { resourceVersion: '1' } } as Secret;
  const load = () => {
    certificates.followIngresses([ingress('1')]);
    certificates.find('shop.test', () => secret);
    return loadCount;
  };

  assert.deepEqual([load(), load()], [1, 1]);
  certificates.followIngresses([]);
  assert.equal(load(), 2);
});

test('the round-robin counters of old Services are dropped', () => {
  const turns = new RoundRobin();
  const targets = [1, 2, 3].map((port) => ({ host: '10.0.0.1', port }));
  const firstPort = (id: string) => turns.next({ id, targets })[0]?.port;

  assert.deepEqual([firstPort('old'), firstPort('old')], [1, 2]);
  for (let count = 0; count < MANY; count++) firstPort(`service-${count}`);
  assert.equal(firstPort('old'), 1);
});

test('the events of old Ingresses are forgotten', () => {
  let createCount = 0;
  const client = { create: async () => createCount++ } as unknown as KubeClient;
  const events = new IngressEvents({ client, clock: new FakeClock(), log: silentLogger });
  const tell = (uid: string) =>
    events.tell(Ingress, ingress(uid), [{ reason: 'Unsupported', message: 'no' }]);

  tell('old');
  tell('old');
  assert.equal(createCount, 1);
  for (let count = 0; count < MANY; count++) tell(`uid-${count}`);
  tell('old');
  assert.equal(createCount, MANY + 2);
});
