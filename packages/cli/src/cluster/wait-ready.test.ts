import assert from 'node:assert/strict';
import { test } from 'node:test';
import { dnsReady, until, type Waiter } from './wait-ready.ts';

test('a wait for DNS shows the error of its last attempt', async () => {
  const resolves: Waiter['lab']['driver']['resolves'] = async (_lab, _node, _name, onError) => {
    onError?.(new Error('docker exec: no space left on device'));
    return false;
  };
  const plan = { members: [{ kind: 'node', name: 'node-1' }], clusterDomain: 'cluster.local' };
  const waiter = {
    lab: { plan, state: { down: [] }, driver: { resolves } },
    failing: { describe: async () => undefined },
    waitMs: 60_000,
    // End the wait at its first report.
    tell: (line: string) => assert.fail(line),
  };
  await assert.rejects(dnsReady(waiter as unknown as Waiter), {
    message: 'waiting for DNS on node-1: docker exec: no space left on device',
  });
});

test('the changing errors of a server that is starting make one line, and a timeout shows the last error', async () => {
  const lines: string[] = [];
  const waiter = {
    failing: { describe: async () => undefined },
    waitMs: 200,
    tell: (line: string) => lines.push(line),
  };
  let tries = 0;
  const refused = Object.assign(new Error('connect ECONNREFUSED 127.0.0.1:6443'), { code: 'ECONNREFUSED' });
  const check = () =>
    Promise.reject(++tries === 1 ? refused : new Error(`/api/v1/nodes: 503 {"try":${tries}}`));
  await assert.rejects(until('nodes', waiter as unknown as Waiter, check), /503 \{"try":\d+\}$/);
  assert.deepEqual(lines, ['the API server is not responding yet']);
});
