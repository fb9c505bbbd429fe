import assert from 'node:assert/strict';
import { test } from 'node:test';
import { explainUnits } from './node-units.ts';

const RUNNING = {
  LoadState: 'loaded',
  ActiveState: 'active',
  SubState: 'running',
  UnitFileState: 'enabled',
  NRestarts: '0',
  Job: '',
};
const STOPPED = { ActiveState: 'inactive', SubState: 'dead' };
const CRASHING = { ActiveState: 'activating', SubState: 'auto-restart', NRestarts: '3' };

function unit(name: string, state: Partial<typeof RUNNING> = {}, ...log: string[]): string {
  const fields = Object.entries({ Id: `${name}.service`, ...RUNNING, ...state });
  return `${[...fields, ...log.map((line) => ['Log', line])].map((pair) => pair.join('=')).join('\n')}\n\n`;
}

const explain = (kubelet: string, containerd = unit('containerd')) =>
  explainUnits('node-2', kubelet + containerd);

test('the explanation for a stopped kubelet includes the commands to start it and to show its log', () => {
  const stopped = explain(unit('kubelet', STOPPED));
  assert.equal(stopped?.answer, 'The kubelet on node node-2 is stopped.');
  assert.match(
    stopped.next,
    /`kubelab ssh node-2 -- systemctl start kubelet`.*`kubelab ssh node-2 -- journalctl -u kubelet/,
  );
  assert.match(
    explain(unit('kubelet', { ...STOPPED, UnitFileState: 'disabled' }))?.next ?? '',
    /enable --now kubelet/,
  );
  assert.deepEqual(explain(unit('kubelet', { ...STOPPED, LoadState: 'masked' }))?.evidence, [
    'kubelet.service: inactive (dead), masked',
  ]);
});

test("a crash-looping kubelet is explained by its own error, not by systemd's last line", () => {
  const errors = [
    'Error: unknown flag: --fast',
    'kubelet.service: Failed at step EXEC spawning /usr/local/bin/kubelet: No such file or directory',
  ];
  for (const error of errors) {
    const found = explain(
      unit('kubelet', CRASHING, error, "kubelet.service: Failed with result 'exit-code'."),
    );
    assert.equal(found?.answer, 'The kubelet on node node-2 is crash-looping.');
    assert.equal(found.evidence[1], error);
  }
});

test('a stopped container runtime is reported as the cause of a crash-looping kubelet', () => {
  const found = explain(unit('kubelet', CRASHING), unit('containerd', STOPPED));
  assert.deepEqual([found?.cause, found?.answer], ['runtime', 'containerd on node node-2 is stopped.']);
});

test('a running kubelet that logs a warning is not reported as down, and a starting kubelet is not reported at all', () => {
  const found = explain(
    unit('kubelet', {}, '{"level":"warn","msg":"cannot register","err":"connect ECONNREFUSED"}'),
  );
  assert.deepEqual(
    [found?.isDown, found?.evidence[1]],
    [false, 'warn: cannot register: connect ECONNREFUSED'],
  );
  assert.equal(explain(unit('kubelet', { ...STOPPED, Job: '42' })), undefined);
});
