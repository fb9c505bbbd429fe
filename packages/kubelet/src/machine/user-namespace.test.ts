import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isInUserNamespace, lowestOomScore, unmappedIdProblem } from './user-namespace.ts';

const HOST = '0          0 4294967295';
const ROOTLESS = '0       1000          1\n         1     100000      65536';

function proc(map: string, capabilities = '000001ffffffffff', score = '200') {
  const files: Record<string, string> = { status: `CapEff:\t${capabilities}`, oom_score_adj: score };
  return (path: string) => Promise.resolve(files[path.replace('/proc/self/', '')] ?? map);
}

test('a user namespace is detected from the ID map, and none is assumed if the map is missing', async () => {
  const found = await Promise.all([HOST, ROOTLESS, ''].map((map) => isInUserNamespace(proc(map))));
  assert.deepEqual(found, [false, true, false]);
});

test("containers can get a lower OOM score than the kubelet only if the kubelet runs as the host's root", async () => {
  assert.equal(await lowestOomScore(proc(HOST)), -1000);
  assert.equal(await lowestOomScore(proc(HOST, '00000000a82435fb', '0')), 0);
  assert.equal(await lowestOomScore(proc(ROOTLESS)), 200);
});

test('a runAsUser or fsGroup that is not mapped in the user namespace is reported', async () => {
  const problem = (map: string, runAsUser: number, fsGroup: number) => {
    const spec = {
      securityContext: { fsGroup },
      containers: [{ name: 'c', securityContext: { runAsUser } }],
    };
    return unmappedIdProblem({ spec }, proc(map));
  };
  assert.equal(await problem(HOST, 1_000_680_000, 70_000), undefined);
  assert.equal(await problem(ROOTLESS, 0, 65_536), undefined);
  assert.match((await problem(ROOTLESS, 65_537, 0)) ?? '', /^runAsUser 65537 .* up to 65536 .*subuid/);
  assert.match((await problem(ROOTLESS, 0, 70_000)) ?? '', /^fsGroup 70000 .*subgid/);
});

test("a volume's user that is not mapped in the user namespace is reported", async () => {
  const items = [{ key: 'a', path: 'a', user: 70_000 }];
  for (const source of [
    { secret: { defaultUser: 70_000 } },
    { projected: { sources: [{ secret: { items } }] } },
  ]) {
    const spec = { containers: [], volumes: [{ name: 'v', ...source }] };
    assert.match((await unmappedIdProblem({ spec }, async () => ROOTLESS)) ?? '', /^a volume's user 70000 /);
  }
});
