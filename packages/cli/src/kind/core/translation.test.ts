import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { KUBERNETES_MINOR } from '@kubelab/component-base';
import { LabFolder } from '@kubelab/lab';
import { isNodeName } from '@kubelab/lab/plan';
import { parse } from 'yaml';
import { clusterConfig, clusterNameOf, DEFAULT_CONFIG, requireKindFormat } from './cluster-config.ts';
import { helpOf, isQuiet, readCall } from './command-line.ts';
import { readKindConfig } from './config.ts';
import { labNameOf, nodeNamesOf } from './names.ts';

const call = (line: string) => readCall(line.split(' '));

suite("kind's command line", () => {
  test('flags are accepted in every form and position that kind accepts', () => {
    for (const line of [
      'get nodes --name dev -q -A',
      'get nodes -ndev -qA',
      'get nodes -qAn=dev',
      'get nodes -n other -qAn dev',
      '-n dev get -q nodes --all-clusters=1',
      '--quiet --name=dev get nodes -A=True',
    ])
      assert.deepEqual(
        call(line),
        { path: 'get nodes', flags: { quiet: true, name: 'dev', 'all-clusters': true }, words: [] },
        line,
      );
  });

  test('a flag value or argument such as "cluster" or "-q" is not parsed as a command or a flag', () => {
    assert.deepEqual(call('-v 3 --name cluster create cluster --config - --wait 1m30s --image -q').flags, {
      verbosity: 3,
      name: 'cluster',
      config: '-',
      wait: 90_000,
      image: '-q',
    });
    const { flags, words } = call('load docker-image a --nodes x,y b --nodes z -- -c');
    assert.deepEqual(
      [flags.nodes, words],
      [
        ['x', 'y', 'z'],
        ['a', 'b', '-c'],
      ],
    );
    assert.deepEqual(call('delete clusters cluster').words, ['cluster']);
  });

  test("error messages match kind's", () => {
    for (const [line, message] of Object.entries({
      foo: 'unknown command "foo" for "kind"',
      constructor: 'unknown command "constructor" for "kind"',
      'get clusters x': 'unknown command "x" for "kind get clusters"',
      'get clusters --name a': 'unknown flag: --name',
      'get nodes --install a': 'unknown flag: --install',
      'get nodes -qx': "unknown shorthand flag: 'x' in -x",
      'get nodes --name': 'flag needs an argument: --name',
      'get nodes -n': "flag needs an argument: 'n' in -n",
      'create cluster --wait 5': /^invalid argument "5" for "--wait" flag/,
      'completion bash': /^"kind completion" is not supported/,
    }))
      assert.throws(() => call(line), { message }, line);
  });

  test('--quiet applies even to an invalid command line, and help works for commands and groups', () => {
    assert.deepEqual([['foo', '-q'], ['version'], ['-q=false']].map(isQuiet), [true, false, false]);
    assert.deepEqual(call('help get nodes'), call('get nodes -h'));
    assert.match(helpOf('get'), /get clusters.*\n.*get nodes.*\n.*get kubeconfig/);
    assert.match(helpOf('get nodes'), /--all-clusters .*\(-A\)/);
  });
});

suite('cluster and node names for kind', () => {
  test('nodes are numbered by role, in the order of the file', () => {
    assert.deepEqual(nodeNamesOf('v1.31', ['worker', 'control-plane', 'worker', 'control-plane']), [
      'v1.31-worker',
      'v1.31-control-plane',
      'v1.31-worker2',
      'v1.31-control-plane2',
    ]);
    const longest = 'a'.repeat(49);
    assert.deepEqual(nodeNamesOf(longest, ['control-plane']), [`${longest}-control-plane`]);
  });

  test('every name that kind accepts maps to a unique lab name and valid node names', () => {
    const long = [17, 18, 49, 50, 51, 300].map((length) => 'a'.repeat(length));
    const names = [
      'kind',
      '1',
      '-',
      '.',
      '..',
      'a.b',
      'a-b',
      'a..b',
      'a-',
      '-a',
      'a.',
      'etcd',
      'a-a-worker',
      ...long,
    ];
    const labs = names.map((name) => new LabFolder(labNameOf(name)).name);
    const nodes = names.flatMap((name) => nodeNamesOf(name, ['control-plane', 'control-plane', 'worker']));
    assert.equal(new Set(labs).size, labs.length);
    assert.equal(new Set(nodes).size, nodes.length);
    assert.deepEqual(
      nodes.filter((name) => !isNodeName(name)),
      [],
    );
    assert.deepEqual(labs.slice(0, 2), ['kind-kind', 'kind-1']);
  });

  test('the cluster name comes from the flag, or else from KIND_CLUSTER_NAME, or else from the configuration file', () => {
    const env = { KIND_CLUSTER_NAME: 'env' };
    assert.equal(clusterNameOf('flag', env, 'file'), 'flag');
    assert.equal(clusterNameOf(undefined, env, 'file'), 'env');
    assert.equal(clusterNameOf('', env, 'file'), 'file');
    assert.equal(clusterNameOf(undefined, { KIND_CLUSTER_NAME: '' }), 'kind');
  });
});

suite('translating a kind cluster configuration into a lab', () => {
  const labOf = (text: string, flags = {}, env = {}) =>
    clusterConfig(
      readKindConfig(parse(text), 'kind.yaml', (patch) => [parse(patch)]),
      flags,
      env,
    ).config;

  test('by default the lab has one schedulable node and uses the standard Kubernetes timings', () => {
    for (const text of [DEFAULT_CONFIG, 'nodes: []']) {
      const { name, nodes, driver, timings, notices } = labOf(text);
      assert.deepEqual([name, driver, timings, notices], ['kind-kind', undefined, 'kubernetes', []]);
      assert.deepEqual(
        nodes?.map((node) => [node.name, node.taints]),
        [['kind-control-plane', undefined]],
      );
    }
  });

  test('a node whose reservations exceed its capacity gets room for pods', () => {
    const capacity = (fields: string) => {
      const [node] = labOf(`kubeadmConfigPatches: ['{kind: KubeletConfiguration, ${fields}}']`).nodes ?? [];
      return [node?.cpu, node?.memory];
    };
    assert.deepEqual(capacity('systemReserved: {cpu: 1, memory: 6Gi}'), [undefined, `${10 * 2 ** 30}`]);
    assert.deepEqual(capacity('systemReserved: {cpu: 3}, kubeReserved: {cpu: 1500m}'), ['9', undefined]);
  });

  test('each image and each ignored setting is reported once', () => {
    const { notices, otherVersions } = labOf(
      'nodes: [{image: a}, {role: worker, image: a}]',
      { name: 'a'.repeat(50), image: 'kindest/node:v1.29.0' },
      { KIND_EXPERIMENTAL_PROVIDER: 'nerdctl' },
    );
    assert.deepEqual(otherVersions, ['the image a', 'the image kindest/node:v1.29.0']);
    assert.match(notices.join('\n'), /^.*too long.*\nKIND_EXPERIMENTAL_PROVIDER=nerdctl is ignored.*$/);
    assert.deepEqual(
      labOf('{}', { image: `docker.io/kindest/node:v1.${KUBERNETES_MINOR}.0@sha256:00` }).otherVersions,
      [],
    );
  });

  test('environment variables select the driver', () => {
    const provider = { KIND_EXPERIMENTAL_PROVIDER: 'docker' };
    assert.equal(labOf('{}', {}, provider).driver, 'docker');
    assert.equal(labOf('{}', {}, { ...provider, KUBELAB_KIND_DRIVER: 'hollow' }).driver, 'hollow');
    assert.throws(() => labOf('{}', {}, { KUBELAB_KIND_DRIVER: 'holow' }), /invalid KUBELAB_KIND_DRIVER/);
  });

  test('KUBELAB_KIND_INIT selects nodes with systemd, which need the docker driver', () => {
    const systemd = { KUBELAB_KIND_INIT: 'systemd' };
    assert.deepEqual([labOf('{}').init, labOf('{}', {}, systemd).init], [undefined, 'systemd']);
    assert.throws(
      () => labOf('{}', {}, { ...systemd, KUBELAB_KIND_DRIVER: 'netns' }),
      /needs the docker driver/,
    );
    assert.throws(() => labOf('{}', {}, { KUBELAB_KIND_INIT: 'yes' }), /invalid KUBELAB_KIND_INIT/);
  });

  test('KUBELAB_KIND_CONTROL_PLANE runs the control plane on the control-plane nodes', () => {
    const pods = { KUBELAB_KIND_CONTROL_PLANE: 'pods' };
    const lab = labOf('nodes: [{role: worker}, {role: control-plane}, {role: control-plane}]', {}, pods);
    assert.deepEqual([lab.controlPlane, lab.etcd, lab.apiservers], ['pods', 2, 2]);
    assert.deepEqual(
      lab.nodes?.map(({ role }) => role),
      [undefined, 'control-plane', 'control-plane'],
    );
    assert.throws(() => labOf('{}', {}, { ...pods, KUBELAB_KIND_DRIVER: 'hollow' }), /run containers/);
    assert.throws(
      () => labOf('{}', {}, { KUBELAB_KIND_CONTROL_PLANE: 'yes' }),
      /invalid KUBELAB_KIND_CONTROL/,
    );
  });

  test('configurations that are invalid in kind are rejected', () => {
    assert.throws(() => labOf('name: A_b'), /'A_b' is not a valid cluster name/);
    assert.throws(() => labOf('nodes: [{role: worker}]'), /at least one control-plane node/);
    assert.throws(() => requireKindFormat({ kind: 'Cluster' }, 'file'), /unknown apiVersion/);
    assert.throws(
      () => requireKindFormat({ ...parse(DEFAULT_CONFIG), kind: 'Lab' }, 'file'),
      /unknown kind Lab/,
    );
  });
});
