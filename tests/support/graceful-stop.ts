import assert from 'node:assert/strict';
import { eventually } from '@kubelab/component-base/testing';
import type { TestLab } from './lab.ts';
import { TEST_IMAGE } from './test-image.ts';

/**
 * Creates a pod that logs its preStop hook and SIGTERM, and then exits with 0. Call the result once the lab
 * has stopped and started. It checks that both happened and that the pod runs again, and deletes the pod.
 */
export async function watchGracefulStop(lab: TestLab): Promise<() => Promise<void>> {
  const kubectl = (...words: string[]) => lab.kubectlOk(['-n', 'kube-public', ...words]);
  const script = 'trap "echo TERM >>/notes/log; exit 0" TERM; echo start >>/notes/log; sleep 9999 & wait';
  const container = {
    name: 'c',
    image: TEST_IMAGE,
    command: ['sh', '-c', script],
    lifecycle: { preStop: { exec: { command: ['sh', '-c', 'echo preStop >>/notes/log'] } } },
    volumeMounts: [{ name: 'notes', mountPath: '/notes' }],
  };
  const spec = { containers: [container], volumes: [{ name: 'notes', emptyDir: {} }] };
  const overrides = `--overrides=${JSON.stringify({ spec })}`;
  await kubectl('run', 'notes', `--image=${TEST_IMAGE}`, '--restart=OnFailure', overrides);
  const shows = (log: string) =>
    eventually(
      `the log ${log}`,
      async () => {
        const text = await kubectl('exec', 'notes', '--', 'cat', '/notes/log');
        assert.equal(text.trim().replaceAll('\n', ' '), log);
        return true;
      },
      90_000,
      1000,
    );
  await shows('start');
  return async () => {
    await shows('start preStop TERM start');
    await kubectl('delete', 'pod', 'notes');
  };
}
