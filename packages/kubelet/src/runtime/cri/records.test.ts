import assert from 'node:assert/strict';
import { test } from 'node:test';
import { containerRecord } from './records.ts';

test('a container that could not start is reported as exited, with the runtime’s message', () => {
  const record = containerRecord(
    {
      id: 'c',
      metadata: { name: 'app', attempt: 0 },
      state: 2,
      createdAt: 5_000_000,
      startedAt: 0,
      finishedAt: 0,
      exitCode: 128,
      image: { image: 'i' },
      imageRef: 'sha256:1',
      reason: 'StartError',
      message: 'no such program',
      labels: {},
      annotations: {},
      logPath: '',
    },
    's',
  );
  assert.equal(record.imageId, 'sha256:1');
  assert.deepEqual([record.state, record.exitCode, record.error], ['exited', 128, 'no such program']);
});
