/**
 * Tests DNS on a machine whose resolver is on loopback. It uses the installed `dockerd`; versions before 23
 * have the bug that it guards against.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { execute } from '../support/lab.ts';
import { runInOwnNetwork } from '../support/own-network.ts';
import { findBusybox } from '../support/test-image.ts';

const skip =
  (process.getuid?.() !== 0 && 'starting an engine needs root') ||
  (findBusybox() === undefined && 'no static busybox is installed') ||
  ((await execute('sh', ['-c', 'command -v dockerd'])).code !== 0 && 'dockerd is not installed');

test('nodes, API servers, images-1 and kubectl resolve names through a stub resolver', { skip }, async () => {
  const output = await runInOwnNetwork(join(import.meta.dirname, 'stub-resolver.ts'), 300_000);

  assert.deepEqual(JSON.parse(output), {
    'node-1': true,
    'apiserver-1': true,
    'Compose node-1': true,
    'Compose apiserver-1': true,
    'images-1': true,
    'Compose images-1': true,
    'Compose kubectl': true,
  });
});
