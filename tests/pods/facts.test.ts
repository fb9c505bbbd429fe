import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ContainerState } from '@kubelab/api';
import { factsOf, type Recording } from './facts.ts';

const facts = (parts: Partial<Recording>) =>
  factsOf({ statuses: [], events: [], isGone: true, settled: {}, views: {}, journal: '', ...parts });

test("a container's states keep their order, without repetitions", () => {
  const status = (restartCount: number, state: ContainerState) => ({
    containerStatuses: [{ name: 'main', image: '', imageID: '', ready: false, restartCount, state }],
  });
  const [running, crashed] = [{ running: {} }, { terminated: { reason: 'Error', exitCode: 1 } }];
  const statuses = [status(0, running), status(0, running), status(0, crashed), status(1, running)];
  assert.equal(facts({ statuses }).get('states of main'), '#0 running → #0 terminated Error 1 → #1 running');
});

test('addresses and times do not count, but modes do', () => {
  const seen = (podIP: string, year: string, mode: string) =>
    facts({
      statuses: [{ podIP, startTime: `${year}-01-01T00:00:00Z` }],
      views: { main: `env IP=${podIP}\nstat /v/..${year}_01_01.5/a=${mode}\n` },
    });
  assert.deepEqual(seen('10.0.0.1', '2025', '644'), seen('10.9.9.9', '2026', '644'));
  assert.notDeepEqual(seen('10.0.0.1', '2025', '644'), seen('10.0.0.1', '2025', '600'));
});

test('the journal shows whether a sidecar was stopped before the main container exited', () => {
  const after = (notes: string) => facts({ journal: `sidecar start\nmain start\n${notes}` });
  assert.notDeepEqual(after('main exit 0\nsidecar SIGTERM\n'), after('sidecar SIGTERM\nmain exit 0\n'));
});
