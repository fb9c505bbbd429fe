import assert from 'node:assert/strict';
import { test } from 'node:test';
import { session } from '../../api/session.ts';
import { type Answer, type Ask, readFrom } from '../../api/source.ts';
import { apply, dryRun } from './apply-manifest.ts';

const CONFIG_MAPS = { name: 'configmaps', kind: 'ConfigMap', namespaced: true, verbs: ['create', 'list'] };
const DISCOVERY: Readonly<Record<string, object>> = {
  '/k8s/api': { versions: ['v1'] },
  '/k8s/apis': { groups: [] },
  '/k8s/api/v1': { groupVersion: 'v1', resources: [CONFIG_MAPS] },
};
const VERBS: Readonly<Record<string, string>> = { GET: 'get', POST: 'create', PATCH: 'patch' };

/**
 * Creates a ConfigMap as a user who has these permissions. Returns the verbs of the writes, or the errors.
 */
async function createAs(allowed: readonly string[]): Promise<string[]> {
  const writes: string[] = [];
  const json = (code: number, value: object) => ({ code, text: JSON.stringify(value) });
  const answer = (path: string, { method = 'GET', body }: Ask): Answer => {
    const verb = VERBS[method] ?? '';
    if (path.endsWith('/selfsubjectaccessreviews')) {
      const { spec } = body as { spec: { resourceAttributes: { verb: string } } };
      return json(201, { status: { allowed: allowed.includes(spec.resourceAttributes.verb) } });
    }
    if (!path.includes('/configmaps')) return json(200, DISCOVERY[path] ?? {});
    if (!allowed.includes(verb)) return json(403, { message: `cannot ${verb}` });
    if (verb === 'get') return json(404, { message: 'not found' });

    if (!path.includes('dryRun')) writes.push(verb);
    return { code: 201, text: String(body) };
  };
  readFrom({ isReadOnly: false, ask: async (path, ask) => answer(path, ask), open: () => assert.fail() });
  session.set({ ...session.value, hasToken: true });

  // The answers to access reviews are cached, so each user gets another name.
  const text = `apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: ${allowed.join('-')}\n`;
  const planned = await dryRun(text, 'default');
  const { problems } = await apply(text, 'default', planned.steps);
  return [...writes, ...[...planned.problems, ...problems].map((problem) => problem.text)];
}

test('a user who may create an object needs no permission to get or patch it', async () => {
  assert.deepEqual(await createAs(['create', 'get', 'patch']), ['patch']);
  assert.deepEqual(await createAs(['create', 'get']), ['create']);
  // A patch could change an existing object without showing the changes first.
  assert.deepEqual(await createAs(['create', 'patch']), ['create']);
});
