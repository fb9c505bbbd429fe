import assert from 'node:assert/strict';
import { mkdirSync, mkdtempDisposableSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { silentLogger } from '@kubelab/component-base';
import type { LabIpFamily } from '../core/settings.ts';
import { valueOf } from '../saves/core/objects.ts';
import { FIRST_READY, SaveFolder } from '../saves/save-folder.ts';
import { readEnvFile } from './env-file.ts';
import { keepNetwork } from './keep-network.ts';

const DUAL = 'COMPOSE_FILE=docker-compose.yml:docker-compose.dual.yml';

function clone(files: Readonly<Record<string, string>> = {}, hostPath = '/home/ada/kubelab') {
  const temporary = mkdtempDisposableSync(join(tmpdir(), 'kubelab-test-'));
  const project = temporary.path;
  const folder = join(project, 'lab');
  mkdirSync(folder);
  for (const [name, text] of Object.entries(files)) writeFileSync(join(project, name), text);
  return {
    ...temporary,
    folder,
    env: () => readEnvFile(project),
    up(family: LabIpFamily, mtu?: string, { actualMtu = Number(mtu ?? 1500), former = '' } = {}) {
      const network = { family, mtu, actualMtu, formerMtu: () => Promise.resolve(former || undefined) };
      return keepNetwork({ project, folder, name: 'p', hostPath }, network, silentLogger);
    },
  };
}

test('a new lab selects its files in .env, and an IPv4 lab selects none', async () => {
  using lab = clone({ '.env': 'A=1\n' });
  assert.equal(await lab.up('dual', '1380'), undefined);
  assert.equal(await lab.env(), `A=1\n${DUAL}:docker-compose.mtu.yml\nKUBELAB_MTU=1380\n`);
  assert.equal(await lab.up('dual', '1300'), undefined);
  assert.match(await lab.env(), /KUBELAB_MTU=1300\n$/);

  rmSync(join(lab.folder, 'ip-family'));
  assert.equal(await lab.up('ipv4'), undefined);
  assert.doesNotMatch(await lab.env(), /COMPOSE_FILE/);
});

test('another family is rejected, and the given MTU is kept for the next start', async () => {
  using lab = clone();
  await lab.up('dual');
  assert.match((await lab.up('ipv6')) ?? '', /family is dual, not ipv6/);
  assert.match(
    (await lab.up('ipv4', '1380')) ?? '',
    /-p p down\n.*-p p -f docker-compose.yml -f docker-compose.dual.yml -f docker-compose.mtu.yml up -d\n/,
  );
  assert.equal(await lab.env(), `${DUAL}:docker-compose.mtu.yml\nKUBELAB_MTU=1380\n`);
});

test('a lab does not start without its MTU, until the user removes the file from .env', async () => {
  using lab = clone();
  await lab.up('dual', '1380');
  assert.match((await lab.up('dual')) ?? '', /lacks docker-compose.mtu.yml/);
  writeFileSync(join(lab.path, '.env'), DUAL);
  assert.equal(await lab.up('dual'), undefined);
});

const WITH_MTU = 'COMPOSE_FILE=docker-compose.yml:docker-compose.mtu.yml\nKUBELAB_MTU=1380\n';

test('a lab from an earlier version does not start if Compose has replaced its network', async () => {
  using lab = clone();
  assert.match(
    (await lab.up('ipv4', undefined, { former: '1380' })) ?? '',
    /-f docker-compose.mtu.yml up -d/,
  );
  assert.equal(await lab.env(), WITH_MTU);
  assert.equal(await lab.up('ipv4', '1380'), undefined);
});

test('it starts if Compose has kept its network, also when the same init container runs again', async () => {
  using lab = clone();
  for (let run = 0; run < 2; run++) {
    assert.equal(await lab.up('ipv4', undefined, { former: '1380', actualMtu: 1380 }), undefined);
    assert.equal(await lab.env(), WITH_MTU);
  }
});

test("the user's own files and separator stay in use, and Windows has its own separator", async () => {
  const own = 'COMPOSE_PATH_SEPARATOR=,\nCOMPOSE_FILE=./docker-compose.yml';
  for (const [files, hostPath, wanted] of [
    [{ 'docker-compose.override.yml': '' }, '/a', `${DUAL}:docker-compose.override.yml\n`],
    [{ '.env': `${own},mine.yml\n` }, '/a', `${own},docker-compose.dual.yml,mine.yml\n`],
    [{ '.env': `${own},./docker-compose.dual.yml` }, '/a', `${own},./docker-compose.dual.yml`],
    [{}, 'C:\\kubelab', `${DUAL.replace(':', ';')}\n`],
  ] as const) {
    using lab = clone(files, hostPath);
    await lab.up('dual');
    assert.equal(await lab.env(), wanted);
  }
});

test('a lab starts and keeps its family if .env cannot be written', async () => {
  using lab = clone();
  mkdirSync(join(lab.path, '.env'));
  assert.equal(await lab.up('ipv6'), undefined);
  assert.match((await lab.up('ipv4')) ?? '', /-f docker-compose.ipv6.yml up -d/);
});

test('the first save tells the family of a lab from an earlier version', async () => {
  using lab = clone();
  const range = { metadata: { name: 'kubernetes' }, spec: { cidrs: ['10.96.0.0/16', 'fd00:10:96::/112'] } };
  const objects = new Map([['/registry/servicecidrs/kubernetes', { value: valueOf(range) }]]);
  const saves = new SaveFolder(join(lab.folder, 'images'));
  await saves.setFirstDue(true);
  await saves.write({ name: FIRST_READY, revision: 1, nodes: { 'node-1': {} }, objects }, () =>
    Promise.resolve({ volumes: {} }),
  );

  assert.match((await lab.up('ipv4')) ?? '', /family is dual, not ipv4/);
  assert.equal(await lab.env(), `${DUAL}\n`);
  assert.equal(await lab.up('dual'), undefined);
});
