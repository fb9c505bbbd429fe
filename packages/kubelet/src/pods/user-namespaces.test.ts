import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { UserNamespaces } from './user-namespaces.ts';

function setUp(t: TestContext, files: Readonly<Record<string, string>> = {}) {
  const root = mkdtempSync(join(tmpdir(), 'userns-'));
  t.after(() => rmSync(root, { recursive: true }));
  // Each call uses a new instance, like a restarted kubelet.
  const firstId = async (uid: string) =>
    (await new UserNamespaces(root, async (path) => files[path] ?? '').idsOf(uid)).first;
  return { root, firstId };
}

const subordinate = (line: string) => ({ '/etc/subuid': `ada:100000:65536\n${line}`, '/etc/subgid': line });

test('USERNS-1 each pod keeps its own range of IDs until its folder is removed', async (t) => {
  const { root, firstId } = setUp(t);
  assert.deepEqual(await Promise.all(['a', 'b'].map(firstId)), [65_536, 131_072]);
  assert.equal(await firstId('b'), 131_072);
  rmSync(join(root, 'pods/a'), { recursive: true });
  assert.equal(await firstId('c'), 65_536);
});

test('the subordinate IDs of the user "kubelet" limit the ranges', async (t) => {
  const { firstId } = setUp(t, subordinate('kubelet:655360:65536'));
  assert.equal(await firstId('a'), 655_360);
  await assert.rejects(firstId('b'), /could not find an empty slot/);
  await assert.rejects(setUp(t, subordinate('kubelet:0:65536')).firstId('a'), /positive multiple of 65536/);
  await assert.rejects(setUp(t, { '/etc/subuid': 'kubelet:65536:65536' }).firstId('a'), /mismatched/);
});

test('a rootless node without spare IDs says how to get more', async (t) => {
  const map = '0 1000 1\n1 100000 65536';
  const { firstId } = setUp(t, { '/proc/self/uid_map': map, '/proc/self/gid_map': map });
  await assert.rejects(firstId('a'), /enlarge the range .* in \/etc\/subuid/);
});
