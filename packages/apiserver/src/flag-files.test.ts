import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { eventually, FakeClock } from '@kubelab/component-base/testing';
import { Harness } from './testing/harness.ts';

const config = (kind: string, more: object) =>
  JSON.stringify({ apiVersion: 'apiserver.config.k8s.io/v1', kind, ...more });

test('the --authentication-config and --authorization-config files are reloaded after a valid change', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-security-'));
  t.after(() => rm(folder, { recursive: true }));
  const [authentication, authorization] = [join(folder, 'authn.yaml'), join(folder, 'authz.yaml')];
  const modes = (...types: string[]) =>
    config('AuthorizationConfiguration', {
      authorizers: types.map((type) => ({ type, name: type.toLowerCase() })),
    });
  const anonymous = (rule: object) => config('AuthenticationConfiguration', { anonymous: rule });
  await writeFile(authentication, anonymous({ enabled: true, conditions: [{ path: '/livez' }] }));
  await writeFile(authorization, modes('RBAC'));
  const flags = { 'authentication-config': authentication, 'authorization-config': authorization };
  const clock = new FakeClock();
  const api = await Harness.start({ flags, clock });
  t.after(() => api.stop());

  const codes = async () => {
    const asked = [
      ['GET /livez', null],
      ['GET /version', null],
      ['GET /api/v1/nodes', 'ann'],
    ] as const;
    return Promise.all(asked.map(async ([line, as]) => (await api.ask(line, { as })).code));
  };
  /** Waits for a reload, which reads the files in the background. */
  const becomes = (want: readonly number[]) =>
    eventually(`answers ${want.join(', ')}`, async () => {
      await clock.advance(10_000);
      return String(await codes()) === String(want);
    });
  assert.deepEqual(await codes(), [200, 401, 403]);

  await writeFile(authorization, modes('RBAC', 'AlwaysAllow'));
  await becomes([200, 401, 200]);
  await writeFile(authentication, anonymous({ enabled: true }));
  await becomes([200, 200, 200]);
  await writeFile(authorization, modes('Nonsense'));
  await writeFile(authentication, anonymous({ enabled: false }));
  await becomes([401, 401, 200]);
});
