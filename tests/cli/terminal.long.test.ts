// needs: engine
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, suite } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { DEMO_NAMESPACE } from '@kubelab/ui-common/demo';
import { COMMANDS } from '../../packages/cli/src/commands/index.ts';
import { ensureImage } from '../../packages/lab/src/drivers/docker/image.ts';
import { checkControl } from '../support/control.ts';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { execute, must, ownName } from '../support/lab.ts';
import { prerequisite, test } from '../support/story.ts';
import { findBusybox, writeTestImage } from '../support/test-image.ts';
import { TestUser, userUnavailable } from '../support/user.ts';

/**
 * This suite runs every command in a terminal against a small container lab. It runs as a non-root user and
 * uses folder names that contain spaces.
 */
const LAB = ownName('terminal');
const JOINED = ownName('joined');
const LESSONS = ownName('lessons');
const busybox = findBusybox();
const skip =
  (busybox === undefined && 'no static busybox is installed') ||
  (await userUnavailable()) ||
  (await reserveEngine());

let user: TestUser;
/** Values printed by the commands `up`, `open` and `token`, saved for later test steps. */
const seen = { registry: '', login: '', page: '', join: '' };

/**
 * Types a command line and returns the terminal's output. In the line, `lab` is a shell function that runs
 * `./kubelab` on this test's lab.
 */
async function typed(line: string, expected: RegExp, input?: string): Promise<string> {
  const lab = `lab() { verb=$1; shift; ./kubelab "$verb" --name ${LAB} "$@"; }`;
  const shown = must(
    line,
    await user.type(`${lab}; ${line}`, { timeoutMs: 300_000, ...(input === undefined ? {} : { input }) }),
  );
  assert.match(shown, expected);
  assert.doesNotMatch(shown, /^\s+at .+:\d+:\d+\)?$|not a TTY/m);
  return shown;
}

const labFolder = () => join(user.home, '.kubelab', LAB);
const written = (file: string) => readFileSync(join(user.checkout, file), 'utf8');

/** One step for each command, in the order in which they run. */
const STEPS: Readonly<Record<string, () => Promise<unknown>>> = {
  version: () => typed('./kubelab version; ./kubelab help 2>&1 | head -n 1', /^kubelab/),
  completion: () => typed('./kubelab completion bash | tail -n 1', /^complete /),
  async up() {
    const shown = await typed(
      'lab up --driver docker --nodes 1 --etcd 1 --apiservers 1 --timings kubernetes',
      /is ready/,
    );
    seen.registry = /docker push localhost:(\d+)/.exec(shown)?.[1] ?? '';
    seen.login = /docker login .*?(?= +#)/.exec(shown)?.[0] ?? '';
  },
  // Accept either result, because the problems that `doctor` finds depend on the machine.
  doctor: () => typed('lab doctor --offline; test $? -le 1', /This machine can run a lab|Problems to fix/),
  labs: () => typed('./kubelab labs', new RegExp(`${LAB} +docker +running`)),
  async status() {
    await typed('lab status', /node-1.*Ready/);
    await typed('lab status --watch | head -n 1', new RegExp(`Lab ${LAB}`));
  },
  kubeconfig: () => typed('test -r "$(lab kubeconfig)" && lab kubeconfig', /kubeconfig\n$/),
  env: () => typed('eval "$(lab env)" && test -r "$KUBECONFIG" && lab env', /ETCDCTL_KEY/),
  envtest: () => typed('"$(./kubelab envtest)/etcd" --version', /^etcd Version/),
  kind: () =>
    typed(
      './kubelab kind --install "my bin" && "my bin/kind" get clusters',
      /my bin\/kind\nNo kind clusters found/,
    ),
  minikube: () =>
    typed(
      './kubelab minikube --install "my bin" && "my bin/minikube" delete',
      /my bin\/minikube\nThere is no cluster "minikube" to delete/,
    ),
  crashtest: () =>
    typed(
      './kubelab crashtest --workload true -- ./missing; echo "code $?"',
      /not an executable file[^]*code 2/,
    ),
  prometheus: () => typed('lab prometheus', /scrape_configs/),
  async load() {
    await writeTestImage(join(user.checkout, 'web image.tar'), busybox ?? '');
    await typed('lab load "web image.tar"', /kubelab-test\/web:1 loaded/);
  },
  async docker() {
    await typed('lab docker node-1 -- images', /kubelab-test\/web/);
    // If the command allocated a terminal in the node, each line would end with a carriage return.
    await typed('lab docker node-1 -- images --format {{.Tag}} kubelab-test/web > tags; cat tags', /^1\n$/);
    assert.equal(written('tags'), '1\n');
    await typed('cat "web image.tar" | lab docker node-1 -- load', /Loaded image/);
  },
  async shell() {
    await typed('lab shell node-1', /\/dev\/pts\/\d+/, 'tty; exit\n');
    await typed('echo piped | lab shell node-1 -- cat', /^piped\n$/);
    await typed(`lab shell node-1 -- sh -c 'echo out; echo err >&2' 2> errors`, /^out\n$/);
    assert.equal(written('errors'), 'err\n');
    await typed('lab shell node-1 -- sh -c "exit 7"; echo "code $?"', /code 7/);
  },
  ssh: () => typed('lab ssh node-1; echo "code $?"', /have no SSH server[^]*kubelab shell node-1[^]*code 2/),
  crictl: () => typed('lab crictl node-1; echo "code $?"', /runs Docker[^]*--runtime containerd[^]*code 2/),
  // If the machine has no Helm, the offer to download it is declined.
  helm: () => typed('lab helm list; true', /^NAME\s+NAMESPACE|Download https:[^]*helm --yes/m, 'n\n'),
  cp: () =>
    typed(
      'lab cp "web image.tar" node-1:/tmp/a && lab cp node-1:/tmp/a back && cmp "web image.tar" back',
      /^$/,
    ),
  async logs() {
    await typed('lab logs etcd-1', /"component":"etcd/);
    await typed('lab logs apiserver-1 | head -n 1', /^\{.*\}\n$/);
  },
  async open() {
    seen.page = (await typed('lab open', /^http:.*key=/)).trim();
  },
  demo: () => typed('lab demo', /The demo is running/),
  async kubectl() {
    await typed('lab kubectl get nodes', /node-1 +Ready/);
    await typed(
      `lab kubectl exec -it -n ${DEMO_NAMESPACE} deployment/front -- sh`,
      /\/dev\/pts\/\d+/,
      'tty; exit\n',
    );
  },
  why: () =>
    typed(
      `lab why -n ${DEMO_NAMESPACE} $(lab kubectl get pods -n ${DEMO_NAMESPACE} -o name | head -n 1)`,
      /node-1/,
    ),
  trace: () => typed(`lab trace namespace/${DEMO_NAMESPACE}`, /creates namespace/),
  evict: () =>
    typed(
      `lab evict -n ${DEMO_NAMESPACE} $(lab kubectl get pods -n ${DEMO_NAMESPACE} -o jsonpath={.items[0].metadata.name})`,
      /^pod .* evicted/m,
    ),
  pause: () => typed('lab pause scheduler-1', /paused/),
  resume: () => typed('lab resume scheduler-1', /resumed/),
  kill: () => typed('lab kill scheduler-1', /killed/),
  stop: () => typed('lab stop scheduler-1', /stopped/),
  start: () => typed('lab start scheduler-1', /started/),
  restart: () => typed('lab restart scheduler', /scheduler-1 restarted/),
  debug: () => typed('lab debug scheduler-9; test $? = 2', /did you mean scheduler-1/),
  async cut() {
    // Cut off a member using the dashboard first, and then using the CLI. Both are tested because both write
    // marker files for a member that is cut off.
    await checkControl(seen.page, 'scheduler-1');
    await typed('lab cut node-1 && lab status', /node-1.*cut off/);
  },
  reconnect: () => typed('lab reconnect node-1', /reconnected/),
  async token() {
    seen.join = (await typed('lab token create', / join 127\.0\.0\.1:/)).trim();
  },
  join: () => typed(`${seen.join} --driver hollow --name ${JOINED}`, /joined-1 has joined/),
  remove: () => typed(`lab remove joined-1 && ./kubelab down --name ${JOINED}`, /joined-1 removed/),
  export: () => typed('lab export "my manifests"', /my manifests/),
  'export-logs': () =>
    typed('lab export-logs "my logs" && test -s "my logs/members/node-1.log"', /^logs of lab/m),
  save: () => typed('lab save demo', /^saved \d+ objects/),
  saves: () => typed('lab saves', /^first-ready .*\ndemo /m),
  reset: () => typed('lab kubectl create configmap later && lab reset demo', /is as it was at "demo"/),
  record: () => typed('lab record "my run.html" && test -s "my run.html"', /is recorded in my run\.html/),
  async backup() {
    const image = `localhost:${seen.registry}/pushed:1`;
    await typed(
      `docker import "web image.tar" ${image} && ! docker push ${image}`,
      /no basic auth credentials/,
    );
    await typed(`${seen.login} && docker push ${image} && docker rmi ${image}`, /digest: sha256:/);
    await typed('lab backup "my lab.tar.gz"', /backed up to my lab\.tar\.gz/);
  },
  async down() {
    const act = await checkControl((await typed('lab open', /^http:.*key=/)).trim(), 'scheduler-1');
    await act('cut');
    await eventually("the pushed image and the dashboard's marker file belong to the user", async () => {
      const foreign = await execute('find', [labFolder(), '!', '-uid', String(user.uid)]);
      return must('find', foreign) === '';
    });
    // Simulate the folder that is left behind when a process is killed in the middle of a push.
    await typed('lab shell images-1 -- mkdir -p /var/lib/kubelab/left/over', /^$/);
    await typed('! lab down', /the save demo\.[^]*Delete the lab\? \[y\/N\][^]*canceled/, 'n\n');
    await typed('lab down', /removed/, 'y\n');
    assert.ok(!existsSync(labFolder()));
  },
  async cache() {
    await typed('lab cache --clear', /uses 0 MB of 10Gi/);
  },
  async learn() {
    const learn = `./kubelab learn --name ${LESSONS}`;
    await typed(`${learn} labels --driver docker`, /in the dashboard/);
    const tools =
      'k get nodes -o json | jq -r ".items[].metadata.name"; kubelab status | grep -c etcd-; ssh node01 hostname';
    await typed(`${learn} shell`, /controlplane\nnode01\n3\nnode01\n/, `{ ${tools}; } </dev/null; exit\n`);
    await typed(`./kubelab down --name ${LESSONS}`, /removed/);
  },
  async restore() {
    await typed('lab restore "my lab.tar.gz"', /is ready/);
    assert.ok(existsSync(join(labFolder(), 'images/registry/repositories/pushed/1')));
    await typed('lab down --yes', /removed/);
    assert.ok(!existsSync(join(user.home, '.kubelab')));
  },
};

/** Later steps depend on the state that these steps leave behind. */
const PREREQUISITES = new Set([
  'up',
  'load',
  'demo',
  'open',
  'token',
  'join',
  'remove',
  'save',
  'backup',
  'down',
]);

test('this test file covers every kubelab command', () => {
  assert.deepEqual(Object.keys(STEPS).toSorted(), Object.keys(COMMANDS).toSorted());
});

suite('commands run in a terminal by a non-root user', { skip, timeout: 900_000 }, () => {
  let stopEngine = () => Promise.resolve();

  before(async () => {
    stopEngine = await startEngine();
    // Build the image first, because creating a base image without a registry needs root.
    await ensureImage(() => undefined);
    user = new TestUser();
    await user.create();
  });
  after(async () => {
    await user.type(
      `./kubelab down --name ${JOINED}; ./kubelab down --name ${LESSONS}; ./kubelab down --name ${LAB}`,
    );
    await user.remove();
    await stopEngine();
  });

  for (const [command, step] of Object.entries(STEPS)) {
    if (PREREQUISITES.has(command)) prerequisite(command, step);
    else test(command, step);
  }
});
