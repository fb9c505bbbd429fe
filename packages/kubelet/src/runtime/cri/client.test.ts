import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RpcError, StatusCode } from '@kubelab/rpc';
import { withReason } from './client.ts';

test('errors show their gRPC status where events in Kubernetes do', async () => {
  for (const [rpc, code, message] of [
    ['RunPodSandbox', StatusCode.UNKNOWN, 'rpc error: code = Unknown desc = no'],
    ['PullImage', StatusCode.NOT_FOUND, 'rpc error: code = NotFound desc = no'],
    ['PullImage', StatusCode.UNKNOWN, 'no'],
    ['StartContainer', StatusCode.UNKNOWN, 'no'],
  ] as const)
    await assert.rejects(withReason(Promise.reject(new RpcError(code, 'no')), rpc), { message });
});
