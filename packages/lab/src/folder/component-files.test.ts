import assert from 'node:assert/strict';
import { appendFile, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { memberCommand } from '../core/member-command.ts';
import { findMember } from '../core/plan.ts';
import type { DriverName } from '../core/settings.ts';
import { testPlan } from '../testing/plans.ts';
import { writeComponentFiles } from './component-files.ts';
import { LabFolder } from './folder.ts';

test('a component can access its mounted files and the files that they reference', async (t) => {
  const home = await mkdtemp(join(tmpdir(), 'component-files-'));
  t.after(() => rm(home, { recursive: true }));
  const [folder, host] = [new LabFolder('lab', home), join(home, 'host')];
  await mkdir(host);
  await writeFile(join(host, 'admission.yaml'), 'plugins: [{path: "/pod/policy.yaml"}, {path: /healthz}]');
  await writeFile(join(host, 'policy.yaml'), 'before');
  const apiserver = {
    'admission-control-config-file': '/pod/admission.yaml',
    'audit-policy-file': '/pod/policy.yaml',
    'audit-log-path': '/pod/logs/audit.log',
    'oidc-ca-file': '/etc/kubernetes/pki/ca.crt',
  };
  const mounts = [{ hostPath: host, containerPath: '/pod', readOnly: false }];
  const parts = { extraArgs: { apiserver }, componentMounts: { apiserver: mounts } };
  const paths = { config: folder.config('apiserver-1'), data: folder.data('apiserver-1') };
  const flag = (name: string, driver: DriverName = 'netns') => {
    const plan = testPlan({ driver, parts });
    const words = memberCommand(plan, findMember(plan, 'apiserver-1') ?? assert.fail(), paths);
    return words.find((word) => word.startsWith(`--${name}=`))?.split('=')[1] ?? assert.fail(name);
  };

  await writeComponentFiles({ folder, plan: testPlan({ parts }) });
  await writeFile(join(host, 'policy.yaml'), 'after');
  await appendFile(flag('audit-log-path'), 'event');

  assert.equal(await readFile(flag('audit-policy-file'), 'utf8'), 'after');
  assert.equal(await readFile(join(host, 'logs/audit.log'), 'utf8'), 'event');
  assert.equal(
    await readFile(flag('admission-control-config-file'), 'utf8'),
    `plugins: [{path: "${host}/policy.yaml"}, {path: /healthz}]`,
  );
  assert.equal(flag('oidc-ca-file'), `${paths.config}/pki/ca.crt`);
  assert.equal(flag('audit-policy-file', 'docker'), '/pod/policy.yaml');
});
