import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isStatus } from '@kubelab/api';
import { decodeContinue, encodeContinue } from './continue-token.ts';
import { listOptions } from './list-options.ts';
import { negotiate } from './media-type.ts';
import { requestInfo } from './request-info.ts';

const PATHS: [string, string, string, Partial<ReturnType<typeof requestInfo>>][] = [
  ['GET', '/api/v1/pods', '', { verb: 'list', resource: 'pods', namespace: '', name: '' }],
  [
    'GET',
    '/api/v1/namespaces/ns/pods/web',
    '',
    { verb: 'get', resource: 'pods', namespace: 'ns', name: 'web' },
  ],
  ['GET', '/api/v1/namespaces/ns/pods/web/log', '', { verb: 'get', subresource: 'log' }],
  ['POST', '/apis/apps/v1/namespaces/ns/deployments', '', { verb: 'create', group: 'apps', version: 'v1' }],
  ['GET', '/api/v1/namespaces/ns', '', { verb: 'get', resource: 'namespaces', namespace: 'ns', name: 'ns' }],
  [
    'PUT',
    '/api/v1/namespaces/ns/finalize',
    '',
    { verb: 'update', resource: 'namespaces', subresource: 'finalize' },
  ],
  ['GET', '/api/v1/pods', 'watch=true', { verb: 'watch' }],
  ['GET', '/api/v1/watch/namespaces/ns/pods', '', { verb: 'watch', resource: 'pods', namespace: 'ns' }],
  ['DELETE', '/api/v1/namespaces/ns/pods', '', { verb: 'deletecollection' }],
  ['GET', '/api/v1/secrets', 'fieldSelector=metadata.name%3Dx', { verb: 'list', name: 'x' }],
  ['GET', '/api/v1/secrets', 'fieldSelector=metadata.name%3Dx%5C%2Cy', { verb: 'list', name: 'x,y' }],
  ['GET', '/api/v1/namespaces/ns/services/web/proxy/a/b', '', { subresource: 'proxy', rest: ['a', 'b'] }],
  ['GET', '/healthz', '', { isResource: false, verb: 'get', path: '/healthz' }],
  ['GET', '/api/v1', '', { isResource: false }],
  ['GET', '/apis/apps/v1', '', { isResource: false }],
];
for (const [method, path, query, want] of PATHS) {
  test(`${method} ${path}${query && `?${query}`} is understood`, () => {
    const info = requestInfo(method, path, new URLSearchParams(query));
    assert.deepEqual({ ...info, ...want }, info);
  });
}

test('a name with an encoded slash or invalid percent-encoding is rejected', () => {
  for (const path of [
    '/api/v1/namespaces/a%2Fb/pods',
    '/api/v1/namespaces/a/pods/..%2Fb',
    '/api/v1/pods/%',
    '/api/v1/nodes/%2e%2e',
  ]) {
    assert.throws(() => requestInfo('GET', path, new URLSearchParams()), { reason: 'BadRequest' }, path);
  }
});

const ACCEPTS: [string | undefined, string | undefined][] = [
  [undefined, 'json object'],
  ['*/*', 'json object'],
  ['application/vnd.kubernetes.protobuf,application/json', 'protobuf object'],
  ['application/json;as=Table;v=v1;g=meta.k8s.io,application/json', 'json table'],
  ['application/json;as=Table;v=v2;g=meta.k8s.io,application/json', 'json object'],
  ['application/yaml', 'yaml object'],
  ['application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io', 'json metadata'],
  ['application/vnd.kubernetes.protobuf;as=Table;v=v1;g=meta.k8s.io,application/json', 'json object'],
  ['application/vnd.kubernetes.protobuf;as=PartialObjectMetadata;v=v1;g=meta.k8s.io', 'protobuf metadata'],
  ['text/html', undefined],
];
for (const [accept, want] of ACCEPTS) {
  test(`Accept ${accept ?? '(none)'} gives ${want ?? '406'}`, () => {
    const found = negotiate(accept);
    assert.equal(found && `${found.format} ${found.as}`, want);
  });
}

test('a kind without a protobuf schema is served in another format, but its metadata can be served as protobuf', () => {
  const protobuf = 'application/vnd.kubernetes.protobuf';
  const forms = { hasMessages: false, hasTable: true };
  assert.equal(negotiate(protobuf, forms), undefined);
  assert.equal(negotiate(`${protobuf},application/json`, forms)?.format, 'json');
  const metadata = `${protobuf};as=PartialObjectMetadataList;v=v1;g=meta.k8s.io`;
  assert.equal(negotiate(metadata, forms)?.format, 'protobuf');
});

const RULES: [string, 'list' | 'watch', string | number][] = [
  ['', 'list', 'most-recent'],
  ['resourceVersion=0', 'list', 'any'],
  ['resourceVersion=5', 'list', 'not-older'],
  ['resourceVersion=5&resourceVersionMatch=Exact', 'list', 'exact'],
  ['resourceVersion=0&resourceVersionMatch=Exact', 'list', 422],
  ['resourceVersionMatch=Exact', 'list', 422],
  ['resourceVersion=5&resourceVersionMatch=Sometimes', 'list', 422],
  ['resourceVersion=abc', 'list', 400],
  ['resourceVersion=5&limit=2', 'list', 'exact'],
  ['resourceVersion=0&limit=2', 'list', 'any'],
  ['resourceVersion=5&limit=2&resourceVersionMatch=NotOlderThan', 'list', 'not-older'],
  ['resourceVersion=5&continue=x', 'list', 400],
  ['resourceVersion=0&continue=x', 'list', 'any'],
  ['sendInitialEvents=true', 'list', 422],
  ['sendInitialEvents=true', 'watch', 422],
  ['sendInitialEvents=true&resourceVersionMatch=NotOlderThan', 'watch', 'most-recent'],
  ['resourceVersionMatch=NotOlderThan', 'watch', 422],
  ['limit=-1', 'list', 'most-recent'],
  ['limit=x', 'list', 400],
  ['resourceVersion=5&resourceVersionMatch=Exact&continue=x', 'list', 422],
];
for (const [query, verb, want] of RULES) {
  test(`parsing the ${verb} query "${query}" results in ${want}`, () => {
    const run = () => listOptions(new URLSearchParams(query), verb).version.type;
    if (typeof want === 'string') assert.equal(run(), want);
    else assert.throws(run, (error) => isStatus(error) && error.code === want);
  });
}

test('a continue token survives the round trip; any other text is rejected', () => {
  const token = { revision: 7, start: 'ns/web' };
  assert.deepEqual(decodeContinue(encodeContinue(token)), token);
  for (const text of [
    '',
    'x',
    Buffer.from('null').toString('base64url'),
    Buffer.from('{"v":"meta.k8s.io/v1","rv":-2,"start":"a"}').toString('base64url'),
  ]) {
    assert.throws(
      () => decodeContinue(text),
      (error) => isStatus(error, 'BadRequest'),
    );
  }
});
