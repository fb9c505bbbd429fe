import assert from 'node:assert/strict';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { configOfText } from './config-file.ts';

const read = (text: string) => configOfText(text, '/labs/lab.yaml');
const kind = (text: string) => read(`kind: Cluster\n${text}`);

test('~ is the home directory in every path, and other shell syntax is rejected', async () => {
  const mounted = async (path: string) =>
    (await read(`nodes: [{mounts: [{hostPath: '${path}', containerPath: /d}]}]`)).nodes?.[0]?.mounts?.[0]
      ?.hostPath;
  assert.equal(await mounted('~/data'), join(homedir(), 'data'));
  assert.equal(await mounted('./~/data'), '/labs/~/data');
  assert.equal((await read('upstreamDir: ~/bin')).upstreamDir, join(homedir(), 'bin'));
  for (const path of ['~jane/data', '$HOME/data', '%USERPROFILE%/data', 'C:\\data'])
    await assert.rejects(mounted(path), /cannot expand the path/);
  await assert.rejects(mounted(''), /the path on the host is required/);
});

test('LF, CRLF and CR all end a line', async () => {
  for (const end of ['\n', '\r\n', '\r'])
    assert.equal((await read(['# A lab', 'name: a', 'nodes: 2', ''].join(end))).nodes?.length, 2);
});

test("kind's spellings of booleans and of default values are accepted", async () => {
  const config = await kind(`
networking: {apiServerPort: -1, apiServerAddress: "", ipFamily: "", podSubnet: "", disableDefaultCNI: y}
featureGates: {EnvFiles: yes}
runtimeConfig: {api/beta: Off}`);
  assert.deepEqual(
    [config.apiPort, config.apiAddress, config.ipFamily, config.network?.podSubnet],
    Array(4).fill(undefined),
  );
  assert.equal(config.cni, 'none');
  assert.deepEqual([config.featureGates, config.runtimeConfig], [['EnvFiles=true'], ['api/beta=false']]);
});

test("a node's patch can have several documents", async () => {
  const patch =
    'kind: ClusterConfiguration\nclusterName: a\n---\nkind: InitConfiguration\nnodeRegistration: {kubeletExtraArgs: {node-labels: a=b}}';
  const { nodes, notices } = await kind(`nodes: [{kubeadmConfigPatches: [${JSON.stringify(patch)}]}]`);
  assert.equal(nodes?.[0]?.labels?.['a'], 'b');
  assert.match(notices.join(), /clusterName of ClusterConfiguration is ignored/);
});
