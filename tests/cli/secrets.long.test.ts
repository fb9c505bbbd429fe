/**
 * Plants fake secrets in a lab, in kubeconfigs and in the home folder, and runs every command that writes a
 * file or opens a port. After each, another local user looks for them in files, in the process list and on
 * the lab's ports.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { tryNode } from '@kubelab/lab/netns';
import { findProgram } from '@kubelab/lab/processes';
import { COMMANDS } from '../../packages/cli/src/commands/index.ts';
import { awaitOutput, create, withoutKubectl } from '../crashtest/support.ts';
import { visitPage } from '../support/control.ts';
import { execute, must, type Outcome, ownName, ROOT, type RunOptions, TestLab } from '../support/lab.ts';
import { readRecording } from '../support/recording.ts';
import { findBusybox, pushTestImage, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';

const PLANTED = {
  secret: 'planted-in-a-secret',
  deletedSecret: 'planted-in-a-deleted-secret',
  password: 'planted-in-a-pod-spec',
  otherCluster: 'planted-in-a-kubeconfig',
  home: 'planted-in-the-home-folder',
  image: 'planted-in-the-registry',
};
/** Matches a planted value, also in base64, a private key, and the key in the dashboard's URL. */
const ANY_SECRET = new RegExp(`planted-in-|${btoa('planted-i')}|PRIVATE KEY|\\?key=\\w`);
const NOT_THE_LABS = new RegExp(`${PLANTED.otherCluster}|${PLANTED.home}`);
const OTHER_USER = ['--reuid=65534', '--regid=65534', '--clear-groups'];
/** The files that other users may read. They are searched too. */
const PUBLIC = /\/(envtest\/\w+\/[\w-]+|kind-version\.txt|inputs\/[^/]+)$|\/node-compile-cache\//;
const PATHS = ['/', '/metrics', '/pods', '/v2/_catalog', '/api/v1/secrets', '/k8s/api/v1/secrets', '/v1/lab'];
const SLOW = { timeoutMs: 600_000 };

const busybox = findBusybox();
const missing = await Promise.all(['curl', 'setpriv', 'ss'].map(findProgram));
const skip =
  (process.getuid?.() !== 0 && 'needs root to act as another user') ||
  (!(await tryNode()).ok && 'this machine cannot run netns nodes') ||
  (busybox === undefined && 'no static busybox is installed') ||
  (missing.includes(undefined) && 'needs curl, setpriv and ss') ||
  withoutKubectl;

let lab: TestLab;
let registryPort = 0;
/**
 * The user's home folder, in which every command runs. Like the folders around it, it is open to other users.
 */
const home = () => join(lab.home, 'user');
const at = (path: string) => join(home(), path);
const env = () => ({
  HOME: home(),
  KUBECONFIG: at('.kube/config'),
  KUBELAB_HOME: lab.home,
  XDG_CACHE_HOME: at('.cache'),
  TMPDIR: at('tmp'),
});

function shell(script: string, options: RunOptions = {}): Promise<Outcome> {
  const functions = `kubelab() { "$0" "$@"; }; lab() { verb=$1; shift; "$0" "$verb" --name ${lab.name} "$@"; }`;
  const words = ['-ec', `${functions}; umask 022; cd; ${script}`, join(ROOT, 'kubelab')];
  return execute('sh', words, { ...SLOW, ...options, env: env() });
}
const sh = async (script: string, options?: RunOptions) => must(script, await shell(script, options));
const asOtherUser = (...words: string[]) => execute('setpriv', [...OTHER_USER, ...words]);

/** Asserts that even the owner finds no secret in something that is meant to be shared. */
async function assertShareable(path: string, expected: RegExp): Promise<void> {
  const text = await sh(`find ${path} -type f ! -name '*.html' -exec cat {} +`);
  assert.match(text, expected);
  assert.equal(ANY_SECRET.exec(text)?.[0], undefined, path);
}

const plantInLab = `kubectl create secret generic db --from-literal=value=${PLANTED.secret}
  kubectl run db --image=${TEST_IMAGE} --env=MYSQL_ROOT_PASSWORD=${PLANTED.password}`;

/** One step for each command that writes a file or opens a port, in the order in which they run. */
const STEPS: Readonly<Record<string, () => Promise<unknown>>> = {
  async up() {
    const printed = await sh(
      'lab up --driver netns --nodes 1 --etcd 1 --apiservers 1 --timings kubernetes --yes',
    );
    registryPort = Number(/docker push localhost:(\d+)/.exec(printed)?.[1]);
    await pushTestImage(registryPort, PLANTED.image, busybox ?? '', 0);

    const upload = `http://127.0.0.1:${registryPort}/v2/web/blobs/uploads/`;
    assert.match(
      (await asOtherUser('curl', '-s', '--noproxy', '*', '-d', '', upload)).stdout,
      /UNAUTHORIZED/,
    );
  },
  load: () => sh('lab load inputs/web.tar'),
  async kubectl() {
    await sh(
      `lab kubectl config set-credentials work --token=${PLANTED.otherCluster}
      lab kubectl create secret generic old --from-literal=value=${PLANTED.deletedSecret}
      lab kubectl create secret generic db --from-literal=value=${PLANTED.secret}
      lab kubectl apply -f -
      lab kubectl wait --for=condition=Ready pod/db --timeout=300s
      lab kubectl delete secret old`,
      { input: JSON.stringify(POD) },
    );

    // The pod has the node's root folder, and the node can pull from the registry but not push to it.
    assert.match(
      (await shell(`lab kubectl exec db -- cat /node${at('.ssh/id_planted')}`)).stderr,
      /No such file/,
    );
    const registry = `curl -s --noproxy '*' localhost:${registryPort}/v2`;
    assert.match(await sh(`lab shell node-1 -- ${registry}/_catalog`), new RegExp(PLANTED.image));
    assert.match(await sh(`lab shell node-1 -- ${registry}/web/blobs/uploads/ -d ''`), /UNAUTHORIZED/);
  },
  // Both replace a damaged kubeconfig, and keep a copy of it.
  env: () => sh(`echo 'users: [${PLANTED.otherCluster}' >${lab.kubeconfig}; lab env`),
  kubeconfig: () =>
    sh(`lab kubeconfig; lab kubectl config set-credentials work --token=${PLANTED.otherCluster}`),
  shell: () => sh('lab shell node-1 -- kubectl get secret db'),
  cp: () => sh('lab cp node-1:/etc/hostname inputs/hostname'),
  async open() {
    const url = (await sh('lab open')).trim();
    await visitPage(url);
    assert.match((await asOtherUser('curl', '-si', '--noproxy', '*', url)).stdout, /^HTTP\/1.1 403/);

    await sh('lab kubectl expose pod db --port 8080');
    const forward = spawn(join(ROOT, 'kubelab'), ['open', 'svc/db', '--forward', `--name=${lab.name}`], {
      env: { ...process.env, ...env() },
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    using _stop = { [Symbol.dispose]: () => forward.kill() };
    await once(forward.stdout, 'data');
    await searchAsOtherUser();
  },
  token: () => sh('lab token create'),
  prometheus: async () => assert.doesNotMatch(await sh('lab prometheus'), ANY_SECRET),
  async record() {
    await sh('lab record run.html');
    assert.doesNotMatch(JSON.stringify(await readRecording(at('run.html'))), /planted-in-a/);
  },
  async 'export-logs'() {
    await sh('lab export-logs logs');
    await assertShareable('logs/pods logs/*.json', /MYSQL_ROOT_PASSWORD/);
    assert.match(
      readFileSync(at('logs/pods/default/db/db.log'), 'utf8'),
      /using \(left out\) and \(left out\)/,
    );
    assert.doesNotMatch(await sh('cat logs/members/*'), /planted-in-a|\?key=\w/);
  },
  export: () => sh('lab export manifests --secrets'),
  save: () => sh('lab save planted'),
  reset: () => sh('lab reset planted'),
  stop: () => sh('lab stop'),
  start: () => sh('lab start'),
  async backup() {
    await sh('lab backup lab.backup');
    const found = await sh(`tar -xOf lab.backup | grep -a -o 'planted-in-[a-z-]*' | sort -u`);
    assert.match(found, new RegExp(PLANTED.password));
    assert.doesNotMatch(found, NOT_THE_LABS);
  },
  down: () => sh('lab down'),
  async restore() {
    await sh('lab restore lab.backup');
    await searchAsOtherUser();
    await sh('lab down');
  },
  async kind() {
    const name = ownName('secrets');
    try {
      await sh(`KUBELAB_KIND_DRIVER=hollow kubelab kind create cluster --name ${name}; ${plantInLab}
        kubelab kind export logs --name ${name} kind-logs`);
      await assertShareable('kind-logs', /MYSQL_ROOT_PASSWORD/);
      await searchAsOtherUser();
    } finally {
      await sh(`kubelab kind delete cluster --name ${name}`);
    }
  },
  async minikube() {
    const minikube = `kubelab minikube --profile ${ownName('secrets')}`;
    try {
      await sh(`${minikube} start --driver hollow; ${plantInLab}; ${minikube} logs --file minikube.log`);
      await assertShareable('minikube.log', /"component"/);
      await searchAsOtherUser();
    } finally {
      await sh(`${minikube} delete`);
    }
  },
  envtest: () => sh('kubelab envtest'),
  async crashtest() {
    const operator = join(ROOT, 'tests/crashtest/operator.ts');
    writeFileSync(at('inputs/workload'), `${create()} && ${awaitOutput('get secret db-tls')}`);
    writeFileSync(
      at('inputs/operator'),
      `echo "using $VALUE"; exec '${process.execPath}' '${operator}' crash`,
    );
    const { code, stdout, stderr } = await shell(
      `kubelab crashtest --manifests - --settle 2s --report report --junit junit.xml \
        --workload 'sh inputs/workload' -- sh inputs/operator`,
      { input: JSON.stringify(OPERATOR_MANIFESTS) },
    );

    assert.equal(code, 1, stdout + stderr);
    assert.doesNotMatch(stdout + stderr, ANY_SECRET);
    await assertShareable('report junit.xml', /using \(left out\)/);

    const replay = 'kubelab crashtest --replay report/finding-1/replay.json --attempts 1';
    assert.match((await shell(replay)).stderr, /pipe the same manifests/);
    assert.equal((await shell(replay, { input: JSON.stringify(OPERATOR_MANIFESTS) })).code, 1);
  },
};

/** The commands that only print, or only change a lab's own folder in ways that the steps above cover. */
const OTHERS =
  `cache completion crictl cut debug demo docker doctor evict helm join kill labs learn logs pause reconnect remove
  restart resume saves ssh status trace version why`.split(/\s+/);

const fromSecret = (name: string, secret: string) => ({
  name,
  valueFrom: { secretKeyRef: { name: secret, key: 'value' } },
});
const PASSWORD = { name: 'MYSQL_ROOT_PASSWORD', value: PLANTED.password };

const POD = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'db', labels: { app: 'db' } },
  spec: {
    terminationGracePeriodSeconds: 1,
    containers: [
      {
        name: 'db',
        image: TEST_IMAGE,
        command: ['sh', '-c', 'echo "using $VALUE and $OLD"; exec httpd -f -p 8080 -h /www'],
        env: [
          PASSWORD,
          fromSecret('VALUE', 'db'),
          { name: 'OLD', valueFrom: { secretKeyRef: { name: 'old', key: 'value', optional: true } } },
        ],
        volumeMounts: [{ name: 'node', mountPath: '/node', readOnly: true }],
      },
    ],
    volumes: [{ name: 'node', hostPath: { path: '/' } }],
  },
};

const OPERATOR_MANIFESTS = {
  apiVersion: 'v1',
  kind: 'List',
  items: [
    {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'operator' },
      stringData: { value: PLANTED.secret },
    },
    {
      apiVersion: 'rbac.authorization.k8s.io/v1',
      kind: 'ClusterRoleBinding',
      metadata: { name: 'operator' },
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'cluster-admin' },
      subjects: [{ kind: 'ServiceAccount', name: 'default', namespace: 'default' }],
    },
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'operator' },
      spec: {
        selector: { matchLabels: { app: 'operator' } },
        template: {
          metadata: { labels: { app: 'operator' } },
          spec: {
            containers: [
              { name: 'operator', image: 'operator', env: [PASSWORD, fromSecret('VALUE', 'operator')] },
            ],
          },
        },
      },
    },
  ],
};

/** Returns the TCP addresses on which these processes listen. */
async function addressesOf(pids: readonly string[]): Promise<string[]> {
  const sockets = must('ss', await execute('ss', ['-Hltnp'])).split('\n');
  const own = sockets.filter((line) => pids.some((pid) => line.includes(`pid=${pid},`)));
  return own.map((line) => (line.split(/\s+/)[3] ?? '').replace(/^(\*|0\.0\.0\.0):/, '127.0.0.1:'));
}

async function searchAsOtherUser(): Promise<void> {
  const readable = (await asOtherUser('find', lab.home, '-type', 'f', '-readable')).stdout
    .split('\n')
    .filter(Boolean);
  assert.ok(readable.includes(at('inputs/web.tar')), 'the other user can enter the home folder');
  assert.deepEqual(
    readable.filter((file) => !PUBLIC.test(file)),
    [],
    'files that other users can read',
  );
  for (const file of readable)
    assert.equal(ANY_SECRET.exec(readFileSync(file, 'latin1'))?.[0], undefined, file);

  const processes = (await asOtherUser('ps', '-eww', '-o', 'pid=,args=')).stdout.split('\n');
  const own = processes.filter((line) => line.includes(lab.home) || line.includes(lab.name));
  assert.deepEqual(
    own.filter((line) => ANY_SECRET.test(line)),
    [],
    'arguments that other users can see',
  );

  for (const address of await addressesOf(own.map((line) => line.trim().split(' ')[0] ?? ''))) {
    const urls = ['http', 'https'].flatMap((scheme) => PATHS.map((path) => `${scheme}://${address}${path}`));
    const { stdout } = await asOtherUser(
      'curl',
      '-sik',
      '--noproxy',
      '*',
      '--max-time',
      '5',
      '--parallel',
      ...urls,
    );
    assert.equal(ANY_SECRET.exec(stdout)?.[0], undefined, address);
    searchedPorts.add(Number(address.split(':').at(-1)));
  }
}
const searchedPorts = new Set<number>();

test('every command either has a step or is listed as writing nothing', () => {
  assert.deepEqual([...Object.keys(STEPS), ...OTHERS].toSorted(), Object.keys(COMMANDS).toSorted());
});

suite('another user finds no planted secret after', { skip, timeout: 3_600_000 }, () => {
  before(async () => {
    lab = new TestLab('secrets');
    for (const folder of ['.ssh', '.kube', 'inputs', 'tmp']) mkdirSync(at(folder), { recursive: true });
    chmodSync(lab.home, 0o755);

    const users = [{ name: 'work', user: { token: PLANTED.otherCluster } }];
    writeFileSync(at('.kube/config'), JSON.stringify({ apiVersion: 'v1', kind: 'Config', users }), {
      mode: 0o600,
    });
    writeFileSync(at('.ssh/id_planted'), PLANTED.home, { mode: 0o600 });
    await writeTestImage(at('inputs/web.tar'), busybox ?? '');
  });
  after(async () => {
    await shell('lab down');
    rmSync(lab.home, { recursive: true, force: true });
  });

  for (const [command, step] of Object.entries(STEPS))
    test(command, async () => {
      await step();
      await searchAsOtherUser();
    });

  test("the search included the registry's port", () => assert.ok(searchedPorts.has(registryPort)));
});
