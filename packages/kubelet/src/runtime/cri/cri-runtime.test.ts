import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { realClock } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { GrpcServer, loadProto, type ServerStream } from '@kubelab/rpc';
import { CRI_SIGNALS, signalName, signalNumber } from '../../core/signals.ts';
import { serveSocket } from '../../plugins/serve-socket.ts';
import { STOP_SIGNAL_ANNOTATION } from './configs.ts';
import { criRuntime } from './cri-runtime.ts';
import { CONTAINER_STATE } from './messages.ts';

/** Starts a stand-in for containerd with one running container, whose pod asks for SIGUSR1. */
async function start(t: TestContext, isRecent: boolean) {
  const folder = await mkdtemp(join(tmpdir(), 'cri-'));
  const calls: string[] = [];
  const status = {
    id: 'c',
    state: CONTAINER_STATE.running as number,
    annotations: { [STOP_SIGNAL_ANNOTATION]: 'SIGUSR1' },
    stopSignal: isRecent ? 29 : 0,
  };
  const called = (call: string, response: object = {}) => (calls.push(call), response);
  const pages = (field: string, ids: string) => async (_: object, stream: ServerStream<unknown, object>) => {
    for (const id of ids) stream.write({ [field]: [{ id }] });
  };

  const server = new GrpcServer();
  server.addService(loadProto('cri').service('runtime.v1.RuntimeService'), {
    unary: {
      Version: () => ({ runtimeName: 'containerd' }),
      ContainerStatus: () => ({ status }),
      StopContainer: ({ timeout }: { timeout: number }) => called(`stop ${timeout}`),
      ListPodSandbox: () => ({ items: [{ id: 's' }] }),
      ListContainers: () => ({ containers: [{ id: 'c' }] }),
    },
    serverStream: isRecent
      ? { StreamPodSandboxes: pages('items', 'st'), StreamContainers: pages('containers', 'cd') }
      : {},
  });
  server.addService(loadProto('containerd-tasks').service('containerd.services.tasks.v1.Tasks'), {
    unary: { Kill: ({ signal }: { signal: number }) => called(`signal ${signal}`) },
  });
  const listener = await serveSocket(server, join(folder, 'cri.sock'));

  const runtime = criRuntime({
    endpoint: `unix://${folder}/cri.sock`,
    nodeName: 'node-1',
    clock: realClock,
    logRoot: folder,
    stateDir: folder,
    cgroupParent: undefined,
    streamsLists: true,
  });
  t.after(async () => {
    runtime.close();
    listener.close();
    await server.stop(0);
    await rm(folder, { recursive: true });
  });
  return { runtime, calls, status };
}

test('a runtime that knows stop signals sends the signal itself', async (t) => {
  const { runtime, calls } = await start(t, true);
  assert.equal((await runtime.containerStatus('c')).stopSignal, 'SIGUSR1');
  await runtime.stopContainer('c', 30);
  assert.deepEqual(calls, ['stop 30']);
});

test('on an older runtime, the kubelet sends the stop signal once, and waits for the exit', async (t) => {
  const { runtime, calls, status } = await start(t, false);
  assert.equal((await runtime.containerStatus('c')).stopSignal, 'SIGUSR1');
  const first = runtime.stopContainer('c', 3600);
  await eventually('the signal is sent', () => calls.length > 0);
  await runtime.containerStatus('c');

  // A shorter grace period kills the container when it ends.
  await runtime.stopContainer('c', 0.2);
  assert.deepEqual(calls, ['signal 10', 'stop 0']);
  status.state = CONTAINER_STATE.exited;
  await first;
});

test('lists are streamed if the runtime can do that', async (t) => {
  for (const [isRecent, ids] of [
    [true, 'stcd'],
    [false, 'sc'],
  ] as const) {
    const { runtime } = await start(t, isRecent);
    assert.equal((await runtime.listStates()).map(({ id }) => id).join(''), ids);
  }
});

test('signals have the numbers of Linux and of CRI', () => {
  const names = ['SIGABRT', 'SIGCLD', 'SIGTERM', 'SIGXFSZ', 'SIGRTMIN+15', 'SIGRTMAX-14', 'SIGRTMAX'];
  assert.deepEqual(names.map(signalNumber), [6, 17, 15, 25, 49, 50, 64]);
  assert.deepEqual(
    names.map((name) => CRI_SIGNALS.indexOf(name)),
    [1, 5, 23, 34, 50, 51, 65],
  );
  assert.deepEqual(['quit', '37', '32'].map(signalName), ['SIGQUIT', 'SIGRTMIN+3', undefined]);
});
