import assert from 'node:assert/strict';
import { isIP, SocketAddress } from 'node:net';
import { test } from 'node:test';
import {
  addressAt,
  formatIp,
  formatNetwork,
  hostPort,
  isInNetwork,
  networkSize,
  ofFamily,
  parseIp,
  parseNetwork,
} from './ip.ts';
import { seededRandom } from './random.ts';

const canonical = (text: string) => {
  const ip = parseIp(text);
  return ip === undefined ? undefined : formatIp(ip);
};

test('addresses are formatted canonically', () => {
  for (const [text, want] of [
    ['10.0.0.1', '10.0.0.1'],
    ['FD00:0:0:0::0001', 'fd00::1'],
    ['::', '::'],
    ['1::', '1::'],
    ['1:0:0:2:0:0:0:3', '1:0:0:2::3'],
    ['1:0:2:3:4:5:6:7', '1:0:2:3:4:5:6:7'],
    ['::ffff:10.0.0.1', '::ffff:a00:1'],
  ] as const)
    assert.equal(canonical(text), want);
});

test('accepts the same addresses as Node.js', () => {
  const random = seededRandom(11);
  const letters = '0:1f.:25';
  for (let i = 0; i < 20_000; i++) {
    const text = Array.from({ length: 2 + random.int(14) }, () => letters[random.int(letters.length)]).join(
      '',
    );
    assert.equal(parseIp(text) !== undefined, isIP(text) !== 0, text);
  }
  for (let i = 0; i < 500; i++) {
    const groups = Array.from({ length: 8 }, () =>
      random.int(2) === 0 ? '0' : random.int(65_536).toString(16),
    );
    const address = groups.join(':');
    const text = canonical(address) ?? '';
    assert.equal(canonical(text), text);
    const same = (one: string) => new SocketAddress({ address: one, family: 'ipv6' }).address;
    assert.equal(same(text), same(address));
  }
});

test('parseNetwork parses a valid CIDR into an address range and rejects an invalid one', () => {
  const network = parseNetwork('fd00:10:96::5/112');
  assert.ok(network);
  assert.deepEqual(
    [formatNetwork(network), networkSize(network), addressAt(network, 10)],
    ['fd00:10:96::/112', 65_536n, 'fd00:10:96::a'],
  );
  const isIn = (text: string) => isInNetwork(network, parseIp(text) ?? { family: 'IPv4', value: 0n });
  assert.deepEqual(
    [isIn('fd00:10:96::ffff'), isIn('fd00:10:96::1:0'), isIn('10.0.0.1')],
    [true, false, false],
  );
  for (const wrong of ['10.0.0.0', '10.0.0.0/33', '10.0.0.0/', 'fd00::/129', '10.0.0.0/8/8', 'x/8'])
    assert.equal(parseNetwork(wrong), undefined, wrong);
});

test('ofFamily picks the IPv4 or IPv6 CIDR from a dual-stack pair, and hostPort brackets IPv6 addresses', () => {
  const both = '10.96.0.0/16, fd00:10:96::/112';
  assert.deepEqual([ofFamily(both, 'IPv4'), ofFamily(both, 'IPv6')], ['10.96.0.0/16', 'fd00:10:96::/112']);
  assert.equal(ofFamily('10.96.0.0/16', 'IPv6'), undefined);
  assert.deepEqual([hostPort('10.0.0.1', 80), hostPort('fd00::1', 80)], ['10.0.0.1:80', '[fd00::1]:80']);
});

test('parseIp rejects leading zeros, hex, short forms and zone IDs, as Go does', () => {
  for (const text of [
    '010.0.0.1',
    '0x1.0.0.1',
    '10.1',
    '1',
    'fe80::1%eth0',
    '00001::',
    '::01.2.3.4',
    '1.2.3.4::',
  ])
    assert.equal(parseIp(text), undefined, text);
  assert.deepEqual(parseIp('::0.0.0.1'), parseIp('::1'));
});
