import assert from 'node:assert/strict';
import { copyFile, readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { ClusterRole, CustomResourceDefinition } from '@kubelab/api';
import type { LabStatus } from '@kubelab/cli';
import { eventually } from '@kubelab/component-base/testing';
import type { Scan } from '@kubelab/inspect/why';
import { HollowLab } from '../support/hollow-lab.ts';
import { expectWarnings, repeatedWarnings } from '../support/logged-errors.ts';
import { prerequisite, test } from '../support/story.ts';
import { visitPage } from '../support/control.ts';

const WAIT_MS = 120_000;
const COLLECTOR = { name: 'system:controller:generic-garbage-collector' };

const lab = new HollowLab('watches');
after(() => lab.remove());

const status = async () => JSON.parse(await lab.ok(['status', '--json'])) as LabStatus;
const scan = async () => JSON.parse(await lab.ok(['why', '-A', '--json'])) as Scan;

/** Waits until `status` names exactly these components. */
function named(...components: string[]) {
  const areNamed = async () => {
    const { failingWatches = [] } = await status();
    const found = failingWatches.map(({ component }) => component).toSorted();
    return found.join() === components.join() ? failingWatches : undefined;
  };
  return eventually(`status names [${components.join()}]`, areNamed, WAIT_MS, 2000);
}

function define(plural: string, kind: string) {
  const schema = { openAPIV3Schema: { type: 'object' } };
  const versions = [{ name: 'v1', served: true, storage: true, schema }];
  return lab.client.create(CustomResourceDefinition, {
    metadata: { name: `${plural}.example.com` },
    spec: { group: 'example.com', scope: 'Namespaced', names: { plural, kind }, versions },
  });
}

prerequisite('a healthy lab has no failing watches', async () => {
  await lab.up(1);
  await define('gadgets', 'Gadget');
  assert.deepEqual(Object.keys(await status()), ['name', 'driver', 'members']);
  assert.equal((await scan()).outcome, 'healthy');
});

test('the garbage collector is named while it lacks a permission, but not for a deleted CRD', async () => {
  const { rules = [] } = await lab.client.get(ClusterRole, COLLECTOR);
  const grant = async (given: typeof rules) =>
    lab.client.update(ClusterRole, { ...(await lab.client.get(ClusterRole, COLLECTOR)), rules: given });
  await lab.client.delete(CustomResourceDefinition, { name: 'gadgets.example.com' });
  await grant(rules.map((rule) => ({ ...rule, verbs: rule.verbs.filter((verb) => verb !== 'watch') })));
  await define('widgets', 'Widget');

  const [found] = await named('controller-manager');
  assert.equal(found?.member, 'controller-manager-1');
  assert.ok(
    found.resources.includes('widgets.example.com') && !found.resources.includes('gadgets.example.com'),
  );
  assert.match(found.error, /is forbidden/);
  const text =
    /The watches of controller-manager-1 keep failing.*\n.*resources: .*\n.*since: .*\n.*last error: /;
  assert.match(await lab.ok(['status']), text);
  assert.match(await lab.ok(['why', 'node/node-1']), text);

  const { outcome, explanation } = await scan();
  assert.deepEqual([outcome, explanation?.cause], ['problem', 'watch']);
  const [, command = ''] = /`kubelab (why can-i .*) --name/.exec(explanation?.next ?? '') ?? [];
  assert.match(await lab.ok(command.split(' ')), /generic-garbage-collector.*\bwatch\b/s);

  await grant(rules);
  const grantedMs = performance.now();
  await named();
  assert.ok(performance.now() - grantedMs < 25_000, 'the report is withdrawn before it expires');
  assert.equal((await scan()).outcome, 'healthy');
  expectWarnings(/generic-garbage-collector/);
});

test('components whose credentials are rejected are named, and their warnings would fail a test', async () => {
  const fileOf = (path: string) => join(lab.folder, 'members', path);
  for (const path of ['node-1/kubelet', 'scheduler-1/scheduler', 'controller-manager-1/controller-manager']) {
    const config = JSON.parse(await readFile(fileOf(`${path}.conf`), 'utf8')) as { users: object[] };
    const users = config.users.map((user) => ({ ...user, user: { token: 'expired' } }));
    await writeFile(fileOf(`${path}.conf`), JSON.stringify({ ...config, users }));
  }
  // The API server does not trust the CA of etcd.
  for (const type of ['crt', 'key'])
    await copyFile(join(lab.folder, `pki/etcd/admin.${type}`), fileOf(`dashboard-1/pki/dashboard.${type}`));
  // Crash the process groups, because "kubelab start" would repair the files.
  const broken = ['controller-manager-1', 'dashboard-1', 'node-1', 'scheduler-1'];
  for (const { name, pid } of (await status()).members)
    if (broken.includes(name) && pid !== undefined) process.kill(-pid, 'SIGKILL');

  // The dashboard only watches on behalf of a browser.
  const browser = new AbortController();
  const address = (await lab.ok(['open', '--no-browser'])).trim();
  const { headers } = await eventually('the dashboard is back', () => visitPage(address), WAIT_MS);
  const browsing = (async () => {
    for (; !browser.signal.aborted; await delay(2000))
      await (await fetch(new URL('/k8s/api/v1/pods', address), { headers })).text();
  })();
  const found = await named('controller-manager', 'dashboard', 'kubelet', 'scheduler').finally(() =>
    browser.abort(),
  );
  await browsing;
  assert.deepEqual(new Set(found.map(({ error }) => error)), new Set(['Unauthorized']));
  assert.equal((await scan()).explanation?.cause, 'watch');

  const isRepeating = async () =>
    (await repeatedWarnings(lab.folder)).some((line) => /^repeated .*: node-1 \| .*Unauthorized/.test(line));
  await eventually("the kubelet's warning counts as repeating", isRepeating, WAIT_MS, 2000);
  expectWarnings(/Unauthorized/);
  assert.deepEqual(await repeatedWarnings(lab.folder), []);

  await lab.ok(['kill', ...broken]);
  await lab.ok(['start', ...broken]);
  const startedMs = performance.now();
  await named();
  assert.ok(performance.now() - startedMs < 25_000, 'the reports of the killed processes are void');
});

test('a component whose log cannot be read is not reported as healthy', async () => {
  const log = join(lab.folder, 'logs/scheduler-1.log');
  await rename(log, `${log}.moved`);
  const unchecked = /cannot check the watches of scheduler-1: /;
  assert.match((await status()).uncheckedWatches?.join() ?? '', unchecked);
  assert.match(await lab.ok(['status']), unchecked);
  const { stdout } = await lab.kubelab(['why', '-A', '--json']);
  const { outcome, unread } = JSON.parse(stdout) as Scan;
  assert.notEqual(outcome, 'healthy');
  assert.match(unread.join(), unchecked);
});
