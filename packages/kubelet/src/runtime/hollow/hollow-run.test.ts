import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { Pod } from '@kubelab/api';
import { eventually, FakeClock } from '@kubelab/component-base/testing';
import { startTestKubelet, testPod } from '../../testing/test-kubelet.ts';

const probe = { tcpSocket: { port: 80 }, periodSeconds: 1, failureThreshold: 1 };

async function runPod(t: TestContext, settings: Record<string, string>, container = {}) {
  const clock = new FakeClock();
  const { client, stop } = await startTestKubelet({ clock, flags: { 'hollow-pod-files': false } });
  t.after(stop);
  const pod = testPod('p', {}, container);
  const entries = Object.entries(settings).map(([name, value]) => [`hollow.kubelab.dev/${name}`, value]);
  pod.metadata.annotations = Object.fromEntries(entries);
  await client.create(Pod, pod);
  const status = () => client.find(Pod, 'default/p')?.status?.containerStatuses?.[0];
  const shown = () => {
    const { state, ready } = status() ?? {};
    return state?.running ? (ready ? 'Ready' : 'Unready') : (state?.waiting ?? state?.terminated)?.reason;
  };
  /** Lets time pass, and then waits for the container's state while the clock stands still. */
  const after = async (seconds: number, wanted: string) => {
    await clock.advance(seconds * 1000);
    await eventually(wanted, () => clock.advance(0).then(() => shown() === wanted));
  };
  return { client, status, after };
}

test('a hollow container ignores invalid annotations and those of other containers', async (t) => {
  const settings = { 'pull-error.other': 'denied', 'start-seconds': 'soon', 'oom-after-seconds': '-1' };
  const { after } = await runPod(t, settings, { readinessProbe: probe });
  await after(0, 'Ready');
});

test('a hollow container starts slowly, and later fails only its readiness probe for a while', async (t) => {
  const { after, status } = await runPod(
    t,
    { 'start-seconds': '5', 'unready-after-seconds.web': '10', 'unready-seconds': '5' },
    { readinessProbe: probe, livenessProbe: probe, startupProbe: { ...probe, failureThreshold: 10 } },
  );
  await after(0, 'Unready');
  await after(4, 'Unready');
  assert.equal(status()?.started, false);
  await after(4, 'Ready');
  await after(4, 'Unready');
  await after(5, 'Ready');
  assert.equal(status()?.restartCount, 0);
});

test('a hollow pull takes time, fails, backs off, and succeeds once the annotation is removed', async (t) => {
  const { after, client, status } = await runPod(t, { 'pull-seconds': '5', 'pull-error': 'denied' });
  await after(0, 'ContainerCreating');
  await after(4, 'ContainerCreating');
  await after(1.5, 'ErrImagePull');
  assert.equal(status()?.state?.waiting?.message, 'denied');
  await after(2, 'ImagePullBackOff');
  client.mutate(Pod, 'default/p', ({ metadata }) => void (metadata.annotations = {}));
  await after(10, 'Ready');
});

test('a hollow container is OOM-killed and restarted', async (t) => {
  const { after, status } = await runPod(t, { 'oom-after-seconds': '5' });
  await after(0, 'Ready');
  await after(5, 'Ready');
  await eventually('the restart', () => status()?.restartCount === 1);
  const { reason, exitCode } = status()?.lastState?.terminated ?? {};
  assert.deepEqual([reason, exitCode], ['OOMKilled', 137]);
});
