import assert from 'node:assert/strict';
import { test } from 'node:test';
import { whyNone } from './trace.ts';

test('an object without a trace is reported as not found only if it does not exist', () => {
  const subject = { group: '', resource: 'namespaces', kind: 'Namespace', name: 'default' };
  assert.match(whyNone(subject, undefined), /^Namespace default not found/);
  const metadata = { uid: 'u', resourceVersion: '2' };
  assert.match(whyNone({ ...subject, metadata }, undefined), /^Namespace default exists, but/);
});
