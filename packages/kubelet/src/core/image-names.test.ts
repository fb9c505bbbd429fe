import assert from 'node:assert/strict';
import { test } from 'node:test';
import { archiveNames, imageNameProblem, pullPolicyOf, registryOf, withTag } from './image-names.ts';

test('an invalid image name is explained', () => {
  for (const [image, problem] of [
    [`web@sha256:${'a'.repeat(32)}`, /^invalid checksum digest length$/],
    [`web@sha256:${'A'.repeat(64)}`, /^invalid checksum digest format$/],
    [`web@md5:${'a'.repeat(32)}`, /^unsupported digest algorithm$/],
    ['a'.repeat(64), /cannot specify 64-byte hexadecimal strings$/],
    ['x'.repeat(250), /more than 255 characters$/],
    ['example.com:5000/team/Web:1', /name \(team\/Web\) must be lowercase$/],
    ['<IMAGE>', /name \(library\/<IMAGE>\) must be lowercase$/],
  ] as const)
    assert.match(imageNameProblem(image) ?? '', problem);
});

test('unusual image names are valid', () => {
  for (const image of ['[fd00::1]:5000/web', 'Registry/web:RC1', `web:1@sha512:${'a'.repeat(128)}`])
    assert.equal(imageNameProblem(image), undefined, image);
});

test('the registry, tag, archive name, pull policy and credentials are derived from the image name', () => {
  assert.deepEqual(['nginx', 'a/b', 'quay.io/a/b:1', 'localhost/x', 'h:5000/x'].map(registryOf), [
    'docker.io',
    'docker.io',
    'quay.io',
    'localhost',
    'h:5000',
  ]);
  assert.deepEqual(['nginx', 'nginx:1', 'h:5000/x', 'x@sha256:1'].map(withTag), [
    'nginx:latest',
    'nginx:1',
    'h:5000/x:latest',
    'x@sha256:1',
  ]);
  assert.deepEqual(archiveNames('quay.io/a/b:1'), ['quay.io_a_b_1.tar']);
  assert.deepEqual(archiveNames('nginx'), ['nginx_latest.tar', 'nginx.tar']);
  assert.equal(pullPolicyOf({ image: 'nginx' }), 'Always');
  assert.equal(pullPolicyOf({ image: 'nginx:1' }), 'IfNotPresent');
});

test('image names are validated as in distribution/reference', () => {
  const digest = `sha256:${'0'.repeat(64)}`;
  const good = ['nginx', 'a/b_c:V1.0', 'localhost:5000/x-y', `quay.io/a/b@${digest}`, `Reg.io/a:1@${digest}`];
  for (const image of good) assert.equal(imageNameProblem(image), undefined, image);
  for (const image of ['', 'in valid', 'a:', 'http://a/b', 'a//b', 'a/b:c:d', '-a'])
    assert.equal(imageNameProblem(image), 'invalid reference format', image);
  assert.equal(
    imageNameProblem('Nginx:1'),
    'invalid reference format: repository name (library/Nginx) must be lowercase',
  );
});
