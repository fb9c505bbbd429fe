import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempDisposable } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { realClock } from '@kubelab/component-base';
import { LABEL } from '../../core/names.ts';
import { cgroupStats } from './cgroup-stats.ts';
import { dockerRuntime } from './docker-runtime.ts';

/** This process stands in for the container. A container's ID must occur in `/proc/PID/cgroup`. */
const ID = ':';
const skip = (await cgroupStats(process.pid, 0, ID)) === undefined && 'this machine has no cgroup counters';

test("a container's pid is cached only while the engine lists the container", { skip }, async (t) => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'engine-'));
  let containers = [{ Id: ID, Labels: {}, State: 'running' }];
  const engine = createServer((request, response) => {
    const isList = request.url?.startsWith('/containers/json') === true;
    const State = { Pid: containers.length > 0 ? process.pid : 0 };
    inspections += isList ? 0 : 1;
    response.setHeader('connection', 'close').end(JSON.stringify(isList ? containers : { State }));
  });
  let inspections = 0;
  const endpoint = join(folder.path, 'sock');
  await once(engine.listen(endpoint), 'listening');
  t.after(() => engine.close());
  const runtime = await dockerRuntime({ endpoint, nodeName: 'n', clock: realClock });

  await runtime.containerStats(ID);
  await runtime.listStates();
  assert.notEqual(await runtime.containerStats(ID), undefined);
  assert.equal(inspections, 1);

  containers = [];
  await runtime.listStates();
  assert.equal(await runtime.containerStats(ID), undefined);
});

test('a new kubelet does not adopt a sandbox whose routes may be missing', async (t) => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'engine-'));
  const running = (Id: string, Labels: object, NetworkMode = 'default') => ({
    Id,
    Labels,
    State: 'running',
    HostConfig: { NetworkMode },
  });
  const sandbox = { [LABEL.type]: 'podsandbox' };
  const containers = [
    running('unused', sandbox),
    running('on-host', sandbox, 'host'),
    running('used', sandbox),
    running('app', { [LABEL.sandboxId]: 'used' }),
  ];
  const stopped: string[] = [];
  const engine = createServer(({ url = '' }, response) => {
    const [, id, action] = /^\/containers\/([^/?]+)\/?(\w*)/.exec(url) ?? [];
    if (action === 'stop') stopped.push(id ?? '');
    response.writeHead(id === 'json' ? 200 : action === 'stop' ? 204 : 404, { connection: 'close' });
    response.end(id === 'json' ? JSON.stringify(containers) : undefined);
  });
  const endpoint = join(folder.path, 'sock');
  await once(engine.listen(endpoint), 'listening');
  t.after(() => engine.close());
  const runtime = await dockerRuntime({ endpoint, nodeName: 'n', clock: realClock, managesNetwork: true });

  await runtime.listPods();
  containers.push(running('new', sandbox));
  await runtime.listPods();
  assert.deepEqual(stopped, ['unused']);
});
