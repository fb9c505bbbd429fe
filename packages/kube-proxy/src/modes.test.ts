import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { networkInterfaces } from 'node:os';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import type { ServicePort } from '@kubelab/api/service-ports';
import { realClock, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { chooseMode, withLocalhost } from './modes.ts';

const deps = { clock: realClock, log: silentLogger };
const settings = { clusterCidr: '10.244.0.0/16', serviceCidr: '10.96.0.0/16', bridgeBypass: false };
const hasIpv6 = Object.values(networkInterfaces()).some((all) =>
  all?.some(({ address }) => address === '::1'),
);

test('a TCP node port is relayed on ::1 if that is asked for', {
  skip: !hasIpv6 && 'needs IPv6',
}, async (t) => {
  const pod = createServer((socket) => socket.end('hello')).listen(0, '127.0.0.1');
  await once(pod, 'listening');
  // The same port number is the pod's on 127.0.0.1, and the node port on ::1.
  const { port } = pod.address() as AddressInfo;
  const kernel = {
    name: 'nftables',
    compile: (ports: readonly ServicePort[]) => ports,
    apply: async () => {},
  };
  const mode = withLocalhost(kernel, { ...settings, relaysLocalhost: true }, deps);
  t.after(() => {
    mode.stop?.();
    pod.close();
  });

  const service = { protocol: 'tcp', nodePort: port, external: [{ address: '127.0.0.1', port }] };
  await mode.apply(undefined, [service as unknown as ServicePort]);
  assert.equal(
    await eventually('it is open', () => text(connect(port, '::1')).catch(() => undefined)),
    'hello',
  );
  assert.equal(
    withLocalhost(kernel, { ...settings, relaysLocalhost: true, closesLocalhost: true }, deps),
    kernel,
  );
});

test('a mode is rejected if its gate is off, or if it cannot limit the addresses of node ports', async () => {
  const flags = { 'ipvs-scheduler': 'rr', 'node-ip': undefined, 'feature-gates': ['KubeProxyIPVS=false'] };
  const choose = (mode: string) =>
    chooseMode({ ...flags, 'proxy-mode': mode }, { ...settings, nodePortRanges: ['10.0.0.0/8'] }, deps);
  await assert.rejects(choose('ipvs'), /needs the feature gate KubeProxyIPVS/);
  await assert.rejects(choose('userspace'), /not supported in userspace mode/);
});
