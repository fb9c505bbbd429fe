import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { PassThrough } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { after, before, describe, test } from 'node:test';
import { realClock } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import type { ContainerConfig, PodSandboxConfig, Runtime, RuntimeEvent } from '../../core/runtime.ts';
import { engineSkipReason, importBusybox, type OwnEngine, startOwnEngine } from '../../testing/own-engine.ts';
import { dockerRuntime } from './docker-runtime.ts';

const skip = engineSkipReason();
const namespaces = { hostNetwork: false, hostPid: false, hostIpc: false, sharePid: false };

function sandboxConfig(uid: string): PodSandboxConfig {
  return {
    pod: { name: 'web-0', namespace: 'default', uid },
    attempt: 0,
    hostname: 'web-0',
    dns: { servers: ['10.96.0.10'], searches: ['default.svc.cluster.local'], options: ['ndots:5'] },
    hostAliases: [{ ip: '10.0.0.9', hostnames: ['db'] }],
    namespaces,
    sysctls: {},
  };
}

function containerConfig(
  uid: string,
  command: string[],
  more: Partial<ContainerConfig> = {},
): ContainerConfig {
  return {
    pod: { name: 'web-0', namespace: 'default', uid },
    name: 'web',
    attempt: 0,
    image: 'busybox:test',
    hash: 'abc',
    command,
    args: undefined,
    env: ['A=1'],
    workingDir: undefined,
    mounts: [],
    stdin: false,
    stdinOnce: false,
    tty: false,
    namespaces,
    resources: { oomScoreAdj: 900 },
    security: {
      groups: [],
      capabilitiesAdd: [],
      capabilitiesDrop: [],
      privileged: false,
      readOnlyRootFilesystem: false,
      noNewPrivileges: false,
      seccomp: { type: 'runtime-default' },
    },
    ...more,
  };
}

describe('the Docker runtime on a real engine', { skip: skip ?? false }, () => {
  let own: OwnEngine;
  let runtime: Runtime;
  before(async () => {
    own = await startOwnEngine();
    await importBusybox(own.engine);
    runtime = await dockerRuntime({ endpoint: own.endpoint, nodeName: 'node-1', clock: realClock });
  });
  after(async () => {
    await own?.remove();
  });

  test('an exported image has only its own files, and none of those that Docker adds to a container', async () => {
    const input = await buffer(await runtime.exportImage('busybox:test'));
    const names = execFileSync('tar', ['-t'], { input, encoding: 'utf8' });
    assert.match(names, /^bin\/busybox$/m);
    assert.doesNotMatch(names, /^(\.dockerenv|dev|proc|sys|etc\/hosts)/m);
  });

  test("a pod has a pause container with upstream's naming, and its containers share that network", async () => {
    const events: RuntimeEvent[] = [];
    const stop = new AbortController();
    const watching = runtime.subscribe((event) => events.push(event), stop.signal);
    const sandbox = await runtime.runPodSandbox(sandboxConfig('u1'));
    assert.match(sandbox.ip, /^10\.251\.0\.\d+$/);
    const script = 'hostname; cat /etc/hosts /etc/resolv.conf; echo oops >&2; sleep 100';
    const id = await runtime.createContainer(sandbox.id, containerConfig('u1', ['sh', '-c', script]));
    await runtime.startContainer(id);
    const names = (await own.engine.listContainers()).flatMap(({ Names }) => Names).sort();
    assert.deepEqual(names, ['/k8s_POD_web-0_default_u1_0', '/k8s_web_web-0_default_u1_0']);
    const record = await runtime.containerStatus(id);
    assert.equal(record.state, 'running');
    assert.equal(record.sandboxId, sandbox.id);
    const text = await eventually('the log', async () => {
      const log = await readLog(runtime, id);
      return log.includes('oops') ? log : undefined;
    });
    assert.match(text, /^web-0$/m); // stdout and stderr may appear in any order
    assert.match(text, /10\.0\.0\.9\s+db/);
    assert.match(text, new RegExp(`${sandbox.ip}\\s+web-0`));
    assert.deepEqual(text.match(/^.*nameserver.*$/gm), ['nameserver 10.96.0.10']);
    assert.match(text, /search default\.svc\.cluster\.local/);
    await assert.rejects(runtime.execSync(id, ['/absent'], 30_000), /OCI runtime exec failed/);
    for (const tty of [false, true]) {
      const stdout = new PassThrough();
      const io = { stdin: undefined, stdout, stderr: undefined, signal: stop.signal, onResize: () => {} };
      await assert.rejects(runtime.exec(id, ['/absent'], tty, io), /OCI runtime exec failed.*absent/);
      assert.equal(stdout.read(), null);
      // A program that did start keeps its output and exit code, even if they look like Docker's.
      assert.equal(
        await runtime.exec(id, ['sh', '-c', 'echo OCI runtime exec failed; exit 126'], tty, io),
        126,
      );
      assert.match(String(stdout.read(stdout.readableLength)), /^OCI runtime exec failed\r?\n$/);
    }

    await runtime.stopContainer(id, 0);
    await eventually('the death is told', () =>
      events.some((event) => event.type === 'died' && event.id === id),
    );
    const dead = await runtime.containerStatus(id);
    assert.deepEqual([dead.state, dead.exitCode, dead.oomKilled], ['exited', 137, false]);
    await runtime.removeContainer(id);
    await runtime.stopPodSandbox(sandbox.id);
    await runtime.removePodSandbox(sandbox.id);
    assert.deepEqual(await runtime.listPods('u1'), { sandboxes: [], containers: [] });
    stop.abort();
    await watching;
  });

  test('limits are enforced, and a container that exceeds its memory limit is OOMKilled', async () => {
    const sandbox = await runtime.runPodSandbox(sandboxConfig('u2'));
    const id = await runtime.createContainer(
      sandbox.id,
      containerConfig('u2', ['tail', '/dev/zero'], {
        resources: { memoryBytes: 16 * 1024 * 1024, cpuQuotaUs: 50_000, cpuShares: 102, oomScoreAdj: 900 },
      }),
    );
    await runtime.startContainer(id);
    const dead = await eventually('the kill', async () => {
      const record = await runtime.containerStatus(id);
      return record.state === 'exited' ? record : undefined;
    });
    assert.deepEqual([dead.exitCode, dead.oomKilled], [137, true]);
    await runtime.removeContainer(id);
    await runtime.removePodSandbox(sandbox.id);
  });

  test('exec accepts stdin, returns stdout, stderr and the exit code, and reports a timeout', async () => {
    const sandbox = await runtime.runPodSandbox(sandboxConfig('u3'));
    const id = await runtime.createContainer(sandbox.id, containerConfig('u3', ['sleep', '100']));
    await runtime.startContainer(id);
    const io = streams();
    const code = runtime.exec(id, ['sh', '-c', 'cat; echo err >&2; exit 7'], false, io);
    io.stdin.end('hello\n');
    assert.equal(await code, 7);
    assert.equal(io.stdout.read(io.stdout.readableLength)?.toString(), 'hello\n');
    assert.equal(io.stderr.read(io.stderr.readableLength)?.toString(), 'err\n');
    const tty = streams();
    assert.equal(
      await runtime.exec(id, ['sh', '-c', 'echo tty; ls -l /proc/self/fd/0'], true, {
        ...tty,
        stdin: undefined,
      }),
      0,
    );
    assert.match(tty.stdout.read(tty.stdout.readableLength)?.toString() ?? '', /tty\r\n.*pts/s);
    assert.deepEqual(await runtime.execSync(id, ['sh', '-c', 'echo hi; exit 3'], 5_000), {
      exitCode: 3,
      output: 'hi\n',
      timedOut: false,
    });
    assert.equal((await runtime.execSync(id, ['sleep', '20'], 200)).timedOut, true);
    await runtime.removeContainer(id);
    await runtime.removePodSandbox(sandbox.id);
  });

  test('a failed container start reports a reason, and removing an already removed container succeeds', async () => {
    const sandbox = await runtime.runPodSandbox(sandboxConfig('u4'));
    const id = await runtime.createContainer(sandbox.id, containerConfig('u4', ['/no/such/thing']));
    await assert.rejects(runtime.startContainer(id), {
      reason: /refused|not-found/,
      message: /no such file/,
    });
    const record = await runtime.containerStatus(id);
    assert.equal(record.state, 'exited');
    assert.match(record.error ?? '', /no such file/);
    await runtime.removeContainer(id);
    await runtime.removeContainer(id);
    await runtime.stopContainer(id, 1);
    await runtime.removePodSandbox(sandbox.id);
    assert.equal(await runtime.imageStatus('nothing:here'), undefined);
    assert.match((await runtime.imageStatus('busybox:test'))?.id ?? '', /^sha256:/);
  });
});

function streams() {
  return {
    stdin: new PassThrough(),
    stdout: new PassThrough(),
    stderr: new PassThrough(),
    signal: new AbortController().signal,
    onResize: () => undefined,
  };
}

async function readLog(runtime: Runtime, id: string): Promise<string> {
  const out = new PassThrough();
  const options = { follow: false, timestamps: false, tailLines: undefined, sinceMs: undefined, tty: false };
  await runtime.logs(id, options, { stdout: out, stderr: out }, new AbortController().signal);
  return out.read(out.readableLength)?.toString() ?? '';
}
