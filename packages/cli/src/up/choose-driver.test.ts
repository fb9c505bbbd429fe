import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { release } from 'node:os';
import { test } from 'node:test';
import { DockerDriver, findEngine } from '@kubelab/lab/docker';
import { probeNetns } from '@kubelab/lab/netns';
import type { LabPlan } from '@kubelab/lab/plan';
import { dockerScript, onlyPrograms } from '@kubelab/lab/testing';
import { answers, ENGINES, rootless } from '../doctor/testing/machines.ts';
import { SILENT } from '../reporter.ts';
import { chooseDriver, requireDriver } from './choose-driver.ts';
import { hollowNotice } from './hollow-notice.ts';

const STARTING = `if [ "$1" = version ] && mkdir asked; then echo 'request returned 500 Internal Server Error' >&2; exit 1; fi`;

function listener() {
  const lines: string[] = [];
  const report = { ...SILENT, info: (line: string) => void lines.push(line) };
  return { mayInstall: false, report, said: () => lines.join('\n') };
}

for (const name of ['remapped', 'podmanScript', 'podman3', 'remote'] as const) {
  test(`an unsupported engine is rejected with alternatives, unless KUBELAB_ANY_ENGINE is set: ${name}`, async (t) => {
    onlyPrograms(t, { docker: dockerScript(ENGINES[name]) });
    const ways = /does not work on this machine: the .*engine.*\nTo fix that, .*\n.*--driver hollow/;
    await assert.rejects(chooseDriver(listener()), ways);
    await assert.rejects(requireDriver('docker', listener()), ways);
    process.env.KUBELAB_ANY_ENGINE = '1';
    assert.equal((await chooseDriver(listener())).driver, 'docker');
  });
}

test('rootful podman is used through the Docker CLI', {
  skip: process.platform !== 'linux' && 'needs Linux',
}, async (t) => {
  const info = answers({ KernelVersion: release() }).info ?? '';
  onlyPrograms(t, { docker: dockerScript({ ...ENGINES.podmanSocket, info }) });
  const heard = listener();
  assert.equal((await chooseDriver(heard)).driver, 'docker');
  assert.match(heard.said(), /a podman engine is running/);
});

test("if access to the system Docker is denied, chooseDriver tries the user's rootless engine", {
  skip: process.platform !== 'linux' && 'needs Linux',
}, async (t) => {
  const system = dockerScript({ client: 'Docker', endpoint: 'unix:///var/run/docker.sock' });
  const own = dockerScript(rootless({ KernelVersion: release(), CgroupVersion: '1' }));
  const folder = onlyPrograms(t, {
    docker: `if [ "$DOCKER_HOST" = "unix://$XDG_RUNTIME_DIR/docker.sock" ]; then ${own}
      elif [ "$1" = version ]; then echo permission denied >&2; exit 1; else ${system}; fi`,
  });
  process.env.XDG_RUNTIME_DIR = folder;
  writeFileSync(`${folder}/docker.sock`, '');
  await assert.rejects(chooseDriver(listener()), /rootless, which requires cgroup v2/);
  // Accept any engine. Otherwise the result would depend on this machine's cgroup v2 delegation.
  process.env.KUBELAB_ANY_ENGINE = '1';
  assert.equal((await chooseDriver(listener())).driver, 'docker');
  assert.equal(process.env.DOCKER_HOST, `unix://${folder}/docker.sock`);
});

test('chooseDriver waits for a container engine that is still starting', async (t) => {
  onlyPrograms(t, { docker: `${STARTING}\n${dockerScript(ENGINES.desktopOnMac)}` });
  assert.equal((await chooseDriver(listener())).driver, 'docker');
});

test("for an existing lab, the Docker driver waits for a starting engine and returns the engine's SystemTime", async (t) => {
  const said = answers({ SystemTime: '2026-03-01T10:00:00.257437376+01:00' });
  onlyPrograms(t, { docker: `${STARTING}\n${dockerScript(said)}` });
  assert.equal(await new DockerDriver().wake(SILENT.info), Date.UTC(2026, 2, 1, 9, 0, 0, 257));
});

test('waiting for a hung engine times out', async (t) => {
  onlyPrograms(t, { docker: `[ "$1" = version ] && exec sleep 30\n${dockerScript(ENGINES.rootful)}` });
  assert.equal((await findEngine(100)).state, 'waking');
});

const skip = (await probeNetns()).isRestricted === true && 'a restricted sandbox gets other advice';

test('allowed hollow nodes come with a warning, but requested ones do not', { skip }, async (t) => {
  onlyPrograms(t, {});
  const fallen = listener();
  assert.equal((await chooseDriver({ ...fallen, allowsHollow: true })).driver, 'hollow');
  assert.match(fallen.said(), /THE NODES ARE HOLLOW.*\n.*For real nodes, .*install Docker/);
  assert.match(
    await hollowNotice({ name: 'lab', isFallback: true } as LabPlan),
    /HOLLOW.*\n.*docker is not installed/,
  );
  const asked = listener();
  await requireDriver('hollow', asked);
  assert.equal(asked.said() + (await hollowNotice({ name: 'lab', driver: 'hollow' } as LabPlan)), '');
});

test('without containers, hollow nodes are used only if the user agrees', async (t) => {
  onlyPrograms(t, {});
  const answering = (answer: string) => ({
    mayInstall: false,
    report: { ...SILENT, out: { ...SILENT.out, isTTY: true }, ask: async () => answer },
  });
  const failure = { message: /cannot run nodes with containers/, hint: /install Docker.*"--driver hollow"/ };

  await assert.rejects(chooseDriver({ ...listener(), mayInstall: true }), failure);
  await assert.rejects(chooseDriver(answering('')), failure);
  assert.equal((await chooseDriver(answering('y'))).driver, 'hollow');
  await assert.rejects(chooseDriver({ ...answering('y'), insteadOfHollow: 'set a variable' }), {
    hint: /, or set a variable$/,
  });
});

test('if hollow nodes are allowed, an unsupported engine does not prevent a lab', async (t) => {
  onlyPrograms(t, { docker: dockerScript(ENGINES.remote) });
  assert.equal((await chooseDriver({ ...listener(), allowsHollow: true })).driver, 'hollow');
});

test('a lab that fell back to hollow nodes reports when real nodes become available', async (t) => {
  onlyPrograms(t, { docker: dockerScript(ENGINES.rootful) });
  const notice = await hollowNotice({ name: 'old', isFallback: true } as LabPlan);
  assert.match(notice, /CAN NOW RUN REAL NODES.*\n.*kubelab down --name old.*kubelab up --name old/);
});
