import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { checkKey, KEY_VALID_MS, makeKey, visitSecret } from '@kubelab/ui-common/access-key';
import { refusal } from './same-site.ts';
import { openVisitor, sealVisitor } from './visitor.ts';

const secret = visitSecret('a private key');
const other = visitSecret('the private key of another lab');
const iv = new Uint8Array(12);

suite('dashboard access', () => {
  test('DASH-1 a dashboard login key is rejected if it is expired, forged or from another lab', () => {
    const key = makeKey(secret, 1000);
    assert.equal(checkKey(secret, key, 2000), 'valid');
    assert.equal(checkKey(secret, key, 1001 + KEY_VALID_MS), 'expired');
    assert.equal(checkKey(other, key, 2000), 'wrong');
    const later = `zzzzzzzzz.${key.split('.')[1]}`;
    for (const forged of ['', '.', 'x', key.slice(1), later])
      assert.equal(checkKey(secret, forged, 2000), 'wrong');
  });

  test('DASH-1 a session hides the token, and is rejected if it is expired, modified or from another lab', () => {
    const session = sealVisitor(secret, { untilMs: 5000, token: 'abc' }, iv);
    assert.deepEqual(openVisitor(secret, session, 4999), { untilMs: 5000, token: 'abc' });
    assert.equal(openVisitor(secret, session, 5000), undefined);
    assert.equal(openVisitor(other, session, 0), undefined);
    assert.equal(openVisitor(secret, `${session.slice(0, -2)}AA`, 0), undefined);
    assert.equal(openVisitor(secret, 'short', 0), undefined);
    assert.ok(!Buffer.from(session, 'base64url').toString('latin1').includes('abc'));
  });

  const host = '127.0.0.1:6480';
  const cases: readonly (readonly [string, Parameters<typeof refusal>[0], boolean])[] = [
    ['a URL that the user typed', { host, site: 'none' }, false],
    [
      'a request from the dashboard itself',
      { host, origin: `http://${host}`, method: 'POST', site: 'same-origin' },
      false,
    ],
    ['localhost, through a tunnel on another port', { host: 'localhost:9000' }, false],
    ['a write through an HTTPS proxy', { host, origin: `https://${host}`, method: 'POST' }, false],
    ['an HTTPS page on another port', { host, origin: 'https://127.0.0.1:3000' }, true],
    ['a link from another site', { host, site: 'cross-site' }, false],
    ['a foreign host name that resolves to loopback', { host: 'evil.example:6480' }, true],
    ['a host name that only starts like a loopback name', { host: '127.0.0.1.evil.example:6480' }, true],
    ['no host', {}, true],
    ['a request from another site', { host, origin: 'http://evil.example' }, true],
    ['a request from another port', { host, origin: 'http://127.0.0.1:3000' }, true],
    ['a sandboxed page', { host, origin: 'null', method: 'POST' }, true],
    ['a cross-site write without an Origin', { host, method: 'POST', site: 'cross-site' }, true],
  ];
  for (const [title, request, isRefused] of cases) {
    test(`DASH-2 ${title} is ${isRefused ? 'rejected' : 'served'}`, () => {
      assert.equal(refusal(request) !== undefined, isRefused);
    });
  }
});
