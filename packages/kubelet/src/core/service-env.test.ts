import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Service } from '@kubelab/api';
import { samplePod } from '../testing/sample-objects.ts';
import { serviceEnv } from './service-env.ts';

test('service variables follow enableServiceLinks, and the kubernetes Service is always included', () => {
  const service = (namespace: string, name: string, clusterIP: string): Service => ({
    metadata: { name, namespace, uid: '', resourceVersion: '', creationTimestamp: '' },
    spec: { clusterIP, ports: [{ port: 80, name: 'http', protocol: 'TCP' }] },
  });
  const services = [
    service('default', 'kubernetes', '10.96.0.1'),
    service('shop', 'my-db', '10.96.0.7'),
    service('other', 'x', '10.96.0.8'),
    service('shop', 'headless', 'None'),
  ];
  assert.deepEqual(Object.fromEntries(serviceEnv(services.slice(1), 'shop', true)), {
    MY_DB_SERVICE_HOST: '10.96.0.7',
    MY_DB_SERVICE_PORT: '80',
    MY_DB_SERVICE_PORT_HTTP: '80',
    MY_DB_PORT: 'tcp://10.96.0.7:80',
    MY_DB_PORT_80_TCP: 'tcp://10.96.0.7:80',
    MY_DB_PORT_80_TCP_PROTO: 'tcp',
    MY_DB_PORT_80_TCP_PORT: '80',
    MY_DB_PORT_80_TCP_ADDR: '10.96.0.7',
  });
  assert.deepEqual([...serviceEnv(services, 'shop', false).keys()][0], 'KUBERNETES_SERVICE_HOST');
  assert.equal(serviceEnv(services, 'shop', false).has('MY_DB_SERVICE_HOST'), false);
  const ofIpv6 = serviceEnv([service('shop', 'db', 'fd00::7')], 'shop', true);
  assert.deepEqual([ofIpv6.get('DB_PORT'), ofIpv6.get('DB_SERVICE_HOST')], ['tcp://[fd00::7]:80', 'fd00::7']);
});

test("a Service named kubernetes in the pod's namespace replaces the API server's", () => {
  const services = ['shop', 'default'].map((namespace, index) => ({
    metadata: { ...samplePod().metadata, name: 'kubernetes', namespace },
    spec: { clusterIP: `10.0.0.${index}`, ports: [{ port: 80 + index }] },
  }));
  for (const list of [services, services.toReversed()])
    assert.deepEqual(serviceEnv(list, 'shop', true), serviceEnv(services.slice(0, 1), 'shop', true));
});
