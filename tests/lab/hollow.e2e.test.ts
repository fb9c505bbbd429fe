import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { after, suite } from 'node:test';
import { eventually, freePort, isThorough } from '@kubelab/component-base/testing';
import { CoreV1Api, KubeConfig } from '@kubernetes/client-node';
import { findProgram } from '../../packages/lab/src/tools.ts';
import { Operator, testClientLibraries } from '../support/clients.ts';
import { checkFetchedKubectl, checkInstalledKubectl } from '../support/kubectl-command.ts';
import { installedKubectls, ownName, TestLab } from '../support/lab.ts';
import type { Pod } from '../support/objects.ts';
import { longTest, prerequisite, test } from '../support/story.ts';
import { labTraces } from '../support/traces.ts';
import { repeatSession, sessionsOf } from '../support/transcript.ts';
import { assertWhyIsSilent } from '../support/why.ts';
import { checkWhy } from '../why/command.ts';

/** Tests the command line, and especially its errors, in a lab that needs nothing but Node. */
const kubectls = installedKubectls(['1.33', '1.32', '1.31', '1.30', '1.29', '1.28', '1.27']);
const kubectl = [...kubectls.values()][0];

/** `npm run test:long` uses a light lab, which runs the same members in one process. */
const LIGHT = ['--light', '--nodes=3', '--etcd=3', '--apiservers=2', '--timings=lab'];
const shape = isThorough ? LIGHT : [];
/**
 * Declares a test whose result may depend on whether the components share a process. Such a test runs against
 * both the hollow lab and the light lab.
 */
const labTest = isThorough ? longTest : test;

const isOnPath = (await findProgram('kubectl')) !== undefined;
const port = await freePort();

suite(isThorough ? 'a light lab with several nodes' : 'a hollow lab', { timeout: 540_000 }, () => {
  const lab = new TestLab('hollow');
  lab.kubectlPath = kubectl ?? 'kubectl';
  after(() => lab.remove());
  const state = async (member: string) =>
    (await lab.status()).members.find(({ name }) => name === member)?.state;

  test('invalid arguments exit with code 2 and a hint', async () => {
    const cases: readonly (readonly [readonly string[], RegExp])[] = [
      [['upp'], /did you mean "up"\?/],
      [['up', '--nods', '3'], /unknown flag: --nods[\s\S]*did you mean --nodes\?/],
      [['up', '--nodes', '0'], /integer from 1 to/],
      [['up', '--driver', 'vm'], /docker, netns or hollow/],
      [['kill'], /an argument is missing/],
      [['status'], new RegExp(`no lab "${lab.name}"`)],
      [['etcd-lite', '--data-dri', 'x'], /not defined: -data-dri \(did you mean --data-dir\?\)/],
    ];
    for (const [words, message] of cases) {
      const outcome =
        words[0] === 'etcd-lite' || words[0] === 'upp' ? await lab.bare(words) : await lab.kubelab(words);
      assert.equal(outcome.code, 2, `${words.join(' ')}: ${outcome.stderr}`);
      assert.match(outcome.stderr, message);
    }
  });

  test('every component prints help for its flags', async () => {
    for (const component of [
      'etcd-lite',
      'apiserver',
      'scheduler',
      'controller-manager',
      'kubelet',
      'kube-proxy',
      'dns',
      'lb',
    ]) {
      const { code, stdout } = await lab.bare([component, '--help']);
      assert.equal(code, 0);
      assert.match(stdout, new RegExp(`^Usage: kubelab ${component} \\[flags\\]`));
    }
  });

  prerequisite('up starts the lab, and also serves the API on an insecure port', async (t) => {
    const startMs = performance.now();
    await lab.ok(['up', '--driver', 'hollow', '--insecure-port', String(port), ...shape]);
    t.diagnostic(`lab ready: ${((performance.now() - startMs) / 1000).toFixed(1)} s`);
    const answer = (await (await fetch(`http://127.0.0.1:${port}/api/v1/nodes`)).json()) as {
      items: unknown[];
    };
    assert.equal(answer.items.length, 3);
    const page = await fetch(`http://127.0.0.1:${port}/api/v1/nodes`, {
      headers: { origin: 'http://evil.example' },
    });
    assert.equal(page.status, 403);
  });

  labTest("export-logs overwrites an earlier export, but never the user's own files", async () => {
    const folder = join(lab.home, 'logs');
    const own = join(folder, 'pods.json');
    await mkdir(folder);
    await writeFile(own, 'mine');
    const { code, stderr } = await lab.kubelab(['export-logs', folder]);
    assert.match(stderr, /already contains pods\.json/);
    assert.deepEqual([code, await readFile(own, 'utf8')], [2, 'mine']);
    await rm(own);
    for (let i = 0; i < 2; i++) await lab.ok(['export-logs', folder]);
  });

  test('anonymous users can read cluster-info', {
    skip: kubectl === undefined && 'no kubectl is installed',
  }, async () => {
    const words = [
      '--as=system:anonymous',
      'get',
      '--raw',
      '/api/v1/namespaces/kube-public/configmaps/cluster-info',
    ];
    assert.match(await lab.kubectlOk(words), /certificate-authority-data/);
  });

  test('the JavaScript client writes and reads', async () => {
    const config = new KubeConfig();
    config.loadFromFile(lab.kubeconfig);
    const core = config.makeApiClient(CoreV1Api);
    const place = { namespace: 'default', name: 'by-javascript' };
    const body = { metadata: { name: place.name }, data: { a: 'b' } };
    await core.createNamespacedConfigMap({ namespace: place.namespace, body });
    assert.deepEqual((await core.readNamespacedConfigMap(place)).data, { a: 'b' });
    await core.deleteNamespacedConfigMap(place);
  });

  test(
    "kubelab kubectl runs the machine's kubectl",
    { skip: isOnPath ? false : 'no kubectl is on PATH' },
    () => checkInstalledKubectl(lab),
  );

  test('kubelab kubectl downloads kubectl if none is installed', () => checkFetchedKubectl(lab));

  labTest(
    'kubelab demo warns that hollow nodes run no containers, reverts edits to its objects, and supports --remove',
    {
      skip: kubectl === undefined ? 'no kubectl is installed' : false,
    },
    async () => {
      // A learner may apply the output of `demo --print` and then modify the objects.
      await lab.kubectlOk(['apply', '-f', '-'], { input: await lab.ok(['demo', '--print']) });
      await lab.kubectlOk(['scale', '-n', 'kubelab-demo', 'deployment/front', '--replicas=0']);
      const said = await lab.ok(['demo']);
      assert.match(said, /the frontend on node-1, node-2, node-3,[^]*Hollow nodes run no containers/);
      assert.doesNotMatch(said, /http:/);
      assert.match(await lab.ok(['demo', '--remove']), /were deleted/);

      await lab.ok(['demo']);
      await assertWhyIsSilent(lab, 'kubelab-demo');
      await lab.ok(['demo', '--remove']);
      assert.doesNotMatch(await lab.kubectlOk(['get', 'namespaces']), /demo/);
      assert.match(await lab.ok(['demo', '--remove']), /has no demo/);
    },
  );

  prerequisite(
    'pods run on hollow nodes',
    { skip: kubectl === undefined ? 'no kubectl is installed' : false },
    async () => {
      await lab.kubectlOk(['create', 'deployment', 'web', '--image=nothing:1', '--replicas=6']);
      await lab.kubectlOk(['rollout', 'status', 'deployment/web', '--timeout=30s']);
      const { items } = await lab.json<{ items: Pod[] }>(['get', 'pods']);
      assert.equal(new Set(items.map(({ spec }) => spec.nodeName)).size, 3);
    },
  );

  labTest(
    'kubelab why suggests a kubectl command for a suspended Job, and running it lets the Job complete',
    { skip: kubectl === undefined ? 'no kubectl is installed' : false },
    () => checkWhy(lab),
  );

  labTest(
    "kubelab cp copies hidden and oddly named files to a node, and kubelab shell runs in the node's folder",
    {},
    async () => {
      const names = ['.env', '-n', 'a b'];
      for (const name of names) {
        await writeFile(join(lab.home, name), name);
        await lab.ok(['cp', join(lab.home, name), 'node-1:/copies/']);
      }
      const files = names.map((name) => `copies/${name}`);
      assert.equal(await lab.ok(['shell', 'node-1', '--', 'cat', ...files]), names.join(''));
    },
  );

  async function runEverydayCommands(versions: readonly (readonly [string, string])[]): Promise<void> {
    const [session] = sessionsOf('every-day.txt');
    assert.ok(session !== undefined);
    await Promise.all(
      versions.map(([version, path]) =>
        repeatSession(lab, session, { kubectl: path, namespace: `with-${version.replace('.', '-')}` }),
      ),
    );
  }

  test(
    'the two newest versions of kubectl run the everyday commands',
    {
      skip: kubectl === undefined ? 'no kubectl is installed' : false,
    },
    () => runEverydayCommands([...kubectls].slice(0, 2)),
  );

  if (kubectls.size > 2)
    longTest('older versions of kubectl run the everyday commands', () =>
      runEverydayCommands([...kubectls].slice(2)),
    );

  if (!isThorough) testClientLibraries(lab);

  longTest(
    'a JavaScript operator keeps working when each API server is killed in turn',
    {
      skip: kubectl === undefined ? 'no kubectl is installed' : false,
    },
    async (t) => {
      const operator = new Operator(lab);
      t.after(() => operator.stop());
      await operator.start();
      await operator.survivesEachApiServer();
      // Retry until the operator's write appears in the trace. While its watch is still disconnected, the
      // operator may learn of the change from a list request, and traces do not cover list requests.
      let count = 0;
      const isTraced = async () => {
        await operator.reconciles(`traced ${++count}`);
        const tree = await lab.ok(['trace', 'site/one']);
        return /updates configmap\/site-one .*attached by its writer's last watch event/.test(tree);
      };
      await eventually("the operator's write is in the trace", isTraced, 90_000, 500);
      await operator.cleansUp();
      assert.match(
        await lab.ok(['trace', 'site/one']),
        /kubectl.* starts deleting site\/one[\s\S]* deletes site\/one/,
      );
    },
  );

  labTest(
    "the components of a joined node have every permission that they have on the lab's own nodes",
    { skip: kubectl === undefined ? 'no kubectl is installed' : false },
    async () => {
      await lab.ok(['token', 'create']);
      const rulesOf = async (user: string) => {
        const table = await lab.kubectlOk(['auth', 'can-i', '--list', '-n', 'kube-system', `--as=${user}`]);
        return new Set(table.split('\n').map((row) => row.replaceAll(/ +/g, ' ')));
      };
      for (const [user, account] of [
        ['system:kube-dns', 'kube-dns'],
        ['system:kube-proxy', 'kube-proxy'],
        ['kubelab:ingress', 'kubelab-ingress'],
      ] as const) {
        const joined = await rulesOf(`system:serviceaccount:kube-system:${account}`);
        assert.deepEqual([...(await rulesOf(user)).difference(joined)], []);
      }
    },
  );

  labTest(
    'a node outside the lab joins with the command from "kubelab token create", and "kubelab remove" removes it',
    async () => {
      const command = (await lab.ok(['token', 'create'])).trim().split(' ').slice(1);
      const guest = ownName('guest');
      const { stdout, stderr } = await lab.bare([...command, '--node-name', guest]);
      // The message appears once the node is Ready.
      assert.match(stdout, new RegExp(`${guest} has joined lab "${lab.name}"`), stderr);
      const forged = command.map((word) => word.replace(/^sha256:../, 'sha256:00'));
      assert.match((await lab.bare(forged)).stderr, /the CA of the cluster .* does not match/);
      assert.match(await lab.ok(['remove', guest]), new RegExp(`${guest} removed`));
      assert.equal((await lab.bare(['down', '--name', guest])).code, 0);
      const [id = ''] = /\b[a-z0-9]{6}(?=\.[a-z0-9]{16}\b)/.exec(command.join(' ')) ?? [];
      await lab.ok(['token', 'delete', id]);
      assert.doesNotMatch(await lab.ok(['token', 'list']), new RegExp(id));
    },
  );

  labTest('a component can be paused and resumed', async () => {
    await lab.ok(['pause', 'etcd-1']);
    assert.equal(await state('etcd-1'), 'paused');
    await lab.ok(['resume', 'etcd-1']);
    await eventually(
      'it has a role again',
      async () => (await lab.status()).members.find(({ name }) => name === 'etcd-1')?.role !== undefined,
    );
  });

  labTest('a killed component stays down until it is started', async () => {
    await lab.ok(['kill', 'scheduler-1']);
    await lab.ok(['kill', 'scheduler-1']);
    assert.equal(await state('scheduler-1'), 'down');
    await lab.ok(['start', 'scheduler-1']);
    assert.equal(await state('scheduler-1'), 'running');
    const unknown = await lab.kubelab(['kill', 'scheduler-9']);
    assert.equal(unknown.code, 2);
    assert.match(unknown.stderr, /no member "scheduler-9"[\s\S]*did you mean scheduler-/);
  });

  labTest(
    'components appear as pods in kube-system, whose status shows a kill and a restart',
    {
      skip: kubectl === undefined ? 'no kubectl is installed' : false,
    },
    async () => {
      const read = async () => (await lab.json<{ items: Pod[] }>(['get', 'pods', '-n', 'kube-system'])).items;
      const scheduler = async () => {
        const pod = (await read()).find(({ metadata }) => metadata.name === 'kube-scheduler-2');
        const [container] = pod?.status.containerStatuses ?? [];
        return { isReady: container?.ready, restarts: container?.restartCount ?? 0 };
      };
      await eventually('all of them are there', async () => (await read()).length === 9, 20_000);
      assert.ok((await read()).every(({ spec }) => spec.nodeName === 'control-plane'));
      const log = await lab.kubectlOk(['logs', '-n', 'kube-system', 'kube-scheduler-1', '--tail=2']);
      assert.match(log, /^(\{.*"component":"scheduler".*\}\n){2}$/);
      const { restarts } = await scheduler();
      await lab.ok(['kill', 'scheduler-2']);
      await eventually('the pod is not ready', async () => (await scheduler()).isReady === false, 20_000);
      await lab.ok(['start', 'scheduler-2']);
      const isBack = async () => {
        const now = await scheduler();
        return now.isReady === true && now.restarts === restarts + 1;
      };
      await eventually('it is back, with a restart', isBack, 20_000);
      await lab.kubectlOk(['delete', 'pod', '-n', 'kube-system', 'kube-scheduler-2']);
      await eventually('a deleted pod is recreated with its restart count', isBack, 20_000);
    },
  );

  longTest(
    'a mirror pod and a Node are recreated unchanged after kubectl deletes them',
    {
      skip: kubectl === undefined ? 'no kubectl is installed' : false,
    },
    async () => {
      const folder = join(lab.folder, 'data/node-1/etc/kubernetes/manifests');
      const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'own', namespace: 'kube-public' } };
      await mkdir(folder, { recursive: true });
      await writeFile(
        join(folder, 'own.json'),
        JSON.stringify({ ...pod, spec: { containers: [{ name: 'c', image: 'web' }] } }),
      );
      const mirror = ['pod', '-n', 'kube-public', 'own-node-1'];
      for (let round = 0; round < 3; round++) {
        await eventually(
          'the mirror is there',
          async () => (await lab.kubectl(['get', ...mirror])).code === 0,
          30_000,
        );
        await lab.kubectlOk(['delete', ...mirror, '--timeout=20s']);
      }
      await rm(join(folder, 'own.json'));
      await lab.kubectlOk(['delete', 'node', 'node-3']);
      // Restart the node, because a kubelet only registers when it starts.
      await lab.ok(['kill', 'node-3']);
      await lab.ok(['start', 'node-3']);
      const isWorker = async () => /worker/.test((await lab.kubectl(['get', 'node', 'node-3'])).stdout);
      await eventually('the node has its role again', isWorker, 60_000);
    },
  );

  labTest(
    'killing a node stops its kubelet, and its pods move to the other nodes',
    {
      skip: kubectl === undefined ? 'no kubectl is installed' : false,
    },
    async () => {
      await lab.ok(['kill', 'node-2']);
      await eventually(
        'six pods are Ready elsewhere',
        async () => {
          const { items } = await lab.json<{ items: Pod[] }>(['get', 'pods']);
          const ready = items.filter(
            ({ spec, status }) =>
              spec.nodeName !== 'node-2' &&
              status.conditions?.some(({ type, status: value }) => type === 'Ready' && value === 'True'),
          );
          return ready.length === 6;
        },
        // The timeout is long because earlier tests killed components, which makes the controller manager
        // extend the nodes' grace period.
        90_000,
      );
      assert.deepEqual(
        (await labTraces(lab.name)).filter((trace) => trace.includes('/members/node-2/')),
        [],
      );
      await lab.ok(['start', 'node-2']);
      await lab.kubectlOk(['wait', '--for=condition=Ready', 'node/node-2', '--timeout=20s']);
    },
  );

  labTest(
    'an etcd member that has lost its data rejoins as a learner, and is promoted to a voter',
    async () => {
      const member = async (name: string) => (await lab.status()).members.find((each) => each.name === name);
      const write = async (name: string): Promise<void> => {
        const answer = await fetch(`http://127.0.0.1:${port}/api/v1/namespaces/default/configmaps`, {
          method: 'POST',
          headers: { 'content-type': 'application/json' },
          body: JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } }),
        });
        assert.equal(answer.status, 201, await answer.text());
      };
      await lab.ok(['kill', 'etcd-2']);
      await write('without-etcd-2');
      await rm(join(lab.folder, 'data', 'etcd-2'), { recursive: true });
      await lab.ok(['start', 'etcd-2']);
      const logs = ['etcd-1', 'etcd-3'].map((name) => join(lab.folder, 'logs', `${name}.log`));
      const said = async (text: string): Promise<boolean> =>
        (await Promise.all(logs.map((log) => readFile(log, 'utf8')))).some((log) => log.includes(text));
      await eventually(
        'its old id is gone',
        () => said('assigning a new ID to a member that has lost its data'),
        20_000,
      );
      await eventually('it is promoted', () => said('promoting a learner that has caught up'), 20_000);
      await eventually('it has a role', async () => {
        const { role } = (await member('etcd-2')) ?? {};
        return role === 'follower' || role === 'leader';
      });
      // With etcd-1 down, writes only succeed if etcd-2 is a voting member again.
      await lab.ok(['kill', 'etcd-1']);
      await eventually(
        'one of the two is the leader',
        async () => [(await member('etcd-2'))?.role, (await member('etcd-3'))?.role].includes('leader'),
        20_000,
      );
      await write('with-etcd-2');
      await lab.ok(['start', 'etcd-1']);
      await eventually('etcd-1 is back', async () => (await member('etcd-1'))?.role !== undefined, 20_000);
    },
  );

  labTest('status shows components, nodes and pods, also with --watch', async () => {
    const text = await lab.ok(['status']);
    assert.match(text, /etcd-\d +running +leader +term \d+ +index \d+/);
    assert.match(text, /node-1 +Ready/);
    const live = await lab.kubelab(['status', '--watch'], { timeoutMs: 8000 });
    assert.ok(live.stdout.split('\x1b[H').length > 2);
  });

  labTest(
    'after the supervisor process is killed, commands report that it is not running, and kubelab start recovers',
    async () => {
      const supervisor = (await labTraces(lab.name)).find((trace) =>
        /supervisor(\/src\/main\.ts|\.js)/.test(trace),
      );
      process.kill(Number(/process (\d+)/.exec(supervisor ?? '')?.[1]), 'SIGKILL');
      const refused = await lab.kubelab(['kill', 'etcd-1']);
      assert.equal(refused.code, 1);
      assert.match(
        refused.stderr,
        new RegExp(
          `the supervisor of lab "${lab.name}" is not running: run "\\./kubelab start --name ${lab.name}"`,
        ),
      );
      await lab.ok(['start'], { timeoutMs: 120_000 });
      assert.ok((await lab.status()).members.every(({ state: each }) => each === 'running'));
    },
  );

  labTest('start reports a port that another program is using', async () => {
    await lab.ok(['stop'], { timeoutMs: 60_000 });
    const config = JSON.parse(await readFile(lab.kubeconfig, 'utf8')) as {
      clusters: { cluster: { server: string } }[];
    };
    const taken = Number(new URL(config.clusters[0]?.cluster.server ?? '').port);
    const squatter = createServer();
    await new Promise<void>((resolve) => squatter.listen(taken, '127.0.0.1', resolve));
    const refused = await lab.kubelab(['start']);
    await new Promise((resolve) => squatter.close(resolve));
    assert.equal(refused.code, 1);
    assert.match(
      refused.stderr,
      new RegExp(`port ${taken} on 127.0.0.1, which lb-1 of this lab needs, is in use`),
    );
  });

  labTest('a damaged lab.json is reported, and down removes the lab', async () => {
    await writeFile(join(lab.folder, 'lab.json'), '{"version":1');
    const refused = await lab.kubelab(['up']);
    assert.equal(refused.code, 1);
    assert.match(
      refused.stderr,
      new RegExp(`lab\\.json is damaged.* "\\./kubelab down --name ${lab.name}" deletes them`),
    );
    await lab.ok(['down']);
    assert.ok(!existsSync(lab.folder));
    assert.deepEqual(await labTraces(lab.name), []);
  });
});
