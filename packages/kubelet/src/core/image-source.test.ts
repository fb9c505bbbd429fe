import assert from 'node:assert/strict';
import { test } from 'node:test';
import { importsZstd } from './image-source.ts';

test('only Docker before version 23 cannot import zstd layers', () => {
  const versions = [
    'docker://20.10.24+dfsg1',
    'docker://23.0.0',
    'containerd://1.6.20~ds1',
    'cri-o://1.36.3',
  ];
  assert.deepEqual(versions.map(importsZstd), [false, true, true, true]);
});
