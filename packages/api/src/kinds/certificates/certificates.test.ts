import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { fieldErrorMessage } from '../../field-errors.ts';
import type { KubeObject } from '../../meta.ts';
import { everyResource } from '../../scheme.ts';
import { validate } from '../../steps/validate.ts';

function problems(plural: string, name: string, spec: object, status?: object): string {
  const resource = everyResource.find((each) => each.resource === plural);
  assert.ok(resource, plural);
  const place = resource.namespaced ? { namespace: 'ns' } : {};
  const object = {
    metadata: { name, uid: 'u', creationTimestamp: 't', ...place },
    spec,
    status,
  } as unknown as KubeObject;
  const found =
    status === undefined ? validate(resource, object) : validate(resource, object, object, 'status');
  return found.map(fieldErrorMessage).join('\n');
}

function certificate(isCa: boolean, ...more: string[]): string {
  const extension = `basicConstraints=critical,CA:${isCa ? 'TRUE' : 'FALSE'}`;
  const words = [
    'req',
    '-x509',
    '-newkey',
    'ec',
    '-pkeyopt',
    'ec_paramgen_curve:P-256',
    '-nodes',
    '-subj',
    '/CN=x',
  ];
  return execFileSync('openssl', [...words, '-keyout', '/dev/null', '-addext', extension, ...more], {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'ignore'],
  });
}

test("a ClusterTrustBundle's name must start with its signer name, and its CAs must be unique", () => {
  const of = (name: string, signerName: string | undefined, trustBundle: string) =>
    problems('clustertrustbundles', name, { signerName, trustBundle });
  const ca = certificate(true);
  assert.equal(of('example.com:signer:main', 'example.com/signer', ca), '');
  assert.equal(of('main', undefined, ca), '');
  assert.equal(of('main', undefined, certificate(true, '-addext', 'keyUsage=digitalSignature')), '');
  assert.match(of('main', 'example.com/signer', ca), /must be named with prefix example.com:signer:/);
  assert.match(of('a:b', undefined, ca), /without signer name must not have ":" in its name/);
  assert.match(of('main', undefined, ''), /at least one trust anchor must be provided/);
  assert.match(of('main', undefined, ca + ca), /duplicate trust anchor \(indices \[0 1\]\)/);
  assert.match(of('main', undefined, certificate(false)), /entry 0 does not have the CA bit set/);
});

test('the versions and strategy of a LeaseCandidate are validated', () => {
  const spec = {
    leaseName: 'l',
    binaryVersion: '1.36.0',
    emulationVersion: '1.35.0',
    strategy: 'OldestEmulationVersion',
  };
  const of = (more: object) => problems('leasecandidates', 'x', { ...spec, ...more });
  assert.equal(of({}), '');
  assert.match(of({ binaryVersion: '1.34.9' }), /must be greater than or equal to `emulationVersion`/);
  assert.match(of({ emulationVersion: undefined }), /must be specified when `strategy` is/);
  assert.match(of({ strategy: 'Mine' }), /Unsupported value: "Mine"/);
});
