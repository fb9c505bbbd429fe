import assert from 'node:assert/strict';
import { test } from 'node:test';
import { imageNameProblem } from './image-names.ts';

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
