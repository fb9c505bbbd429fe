import assert from 'node:assert/strict';
import { test } from 'node:test';
import { accessTo, chooseEntryPoint, gatewayEntryPoints, ingressEntryPoints } from './entry-points.ts';

const meta = (name: string, namespace = 'default') => ({
  name,
  namespace,
  uid: name,
  resourceVersion: '1',
  creationTimestamp: '',
});
const listeners = [
  { name: 'org', protocol: 'HTTP', port: 80, hostname: '*.example.org' },
  { name: 'local', protocol: 'HTTP', port: 80, hostname: 'shop.localhost' },
  { name: 'https', protocol: 'HTTPS', port: 8443 },
  { name: 'dns-udp', protocol: 'UDP', port: 53 },
  { name: 'dns-tcp', protocol: 'TCP', port: 53 },
];
const route = (hostnames: string[], parent: object, namespace?: string) => ({
  metadata: meta('route', namespace),
  spec: { hostnames, parentRefs: [{ name: 'shop', ...parent }] },
});
const all = gatewayEntryPoints({ metadata: meta('shop'), spec: { listeners } }, [
  route(['a.example.org', 'a.example.com'], { port: 80 }),
  route([], { sectionName: 'local' }),
  route(['*.example.net'], { sectionName: 'https', namespace: 'default' }, 'team'),
  route(['other.example.org'], {}, 'team'),
]);
const access = (wanted: string | undefined, ip: string, port: number) =>
  accessTo(chooseEntryPoint('Gateway "shop"', all, wanted), ip, port);

test("a forwarded port of a Gateway is shown with a request for each host of that port's routes", () => {
  assert.deepEqual(access(undefined, '127.0.0.1', 4000), {
    address: 'http://127.0.0.1:4000',
    requests: ['curl --connect-to ::127.0.0.1:4000 http://a.example.org', 'http://shop.localhost:4000'],
    page: 'http://shop.localhost:4000',
  });
});

test('no browser is opened for an address whose routes all need a host name', () => {
  assert.deepEqual(access('https', 'fd00::1', 8443), {
    address: 'https://[fd00::1]:8443',
    requests: ["curl --connect-to '::[fd00::1]:8443' https://www.example.net:8443"],
    page: undefined,
  });
});

test('a listener is chosen by name or number, and TCP is preferred to UDP', () => {
  assert.equal(access('53', '192.0.2.1', 53).address, '192.0.2.1:53');
  assert.equal(access('dns-udp', '192.0.2.1', 53).address, '192.0.2.1:53/udp');
  assert.throws(() => access('81', '192.0.2.1', 81), /Gateway "shop" has no port "81"/);
});

test('an Ingress is opened with HTTPS if it has certificates', () => {
  const page = (spec: object) =>
    accessTo(chooseEntryPoint('', ingressEntryPoints({ metadata: meta('web'), spec })), '192.0.2.1', 443)
      .page;
  assert.equal(page({ rules: [{}], tls: [{}] }), 'https://192.0.2.1');
  assert.equal(page({ defaultBackend: {} }), 'http://192.0.2.1:443');
});
