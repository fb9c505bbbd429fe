/**
 * Lists how each shell command in the manual is tested: a long test in this folder runs it verbatim, or
 * another test covers it.
 */
import { definitionOf } from '../support/saved-lab.ts';

/** A "play" is a sequence of commands from one page of the manual that is run as one script. */
export interface Play {
  readonly page: string;
  /**
   * `usual`: the shared lab with containers, which has a Deployment `web`. `own`: the commands create their
   * own lab with that driver.
   * `engine`: a small lab next to a Docker engine that has the image `web:1`. `none`: the commands need no
   * lab, and run in a separate network namespace. `edited`: `edit-steps.ts` runs the commands in a copy of
   * the checkout, with the page's code.
   */
  readonly lab: 'usual' | 'engine' | 'edited' | { readonly own: 'netns' | 'hollow' } | 'none';
  /**
   * Whether `up` defaults to one node, one etcd member and one API server, for doc pages that do not depend
   * on the lab's size.
   */
  readonly isSmall?: true;
  /**
   * The script starts at the command that matches `from`, and stops before the command that matches `until`.
   */
  readonly from?: RegExp;
  readonly until?: RegExp;
  /** A script that sets up the prerequisites of the documentation page. */
  readonly before?: string;
  /** A script that checks the result and cleans up. */
  readonly after?: string;
}

/**
 * Matches commands that run until they are interrupted, such as servers. Each runs in the background, and is
 * stopped when the next one starts or the script ends.
 */
export const SERVERS = /^(prometheus |node packages|etcd --|\.\/kubelab etcd-lite --)/;

/**
 * Commands that need more setup than the documentation tests provide. Each is listed with the test that
 * covers it instead.
 */
export const ELSEWHERE: readonly (readonly [command: RegExp, test: string])[] = [
  [/^npm test\b/, 'scripts/test.sh'],
  [/npm run test:long -- --(resume|failed|shard)/, 'scripts/run-tests.long.test.ts'],
  [/npm run test:long (tests\/)?sequences/, 'tests/sequences/generated.long.test.ts'],
  [/npm run test:long writes/, 'tests/writes/writes.long.test.ts'],
  [/\/tmp\/(kind\.conf|pods\.tar)/, 'tests/pods/pods.long.test.ts'],
  [/^\.\/kubelab debug /, 'tests/support/edit-steps.ts'],
  [/^npm run mutate/, 'scripts/mutation/main.long.test.ts'],
  [/^npm run test:guest/, 'tests/guest/machine.guest.test.ts'],
  [/^npm install --save-dev/, 'tests/support/package.ts'],
  [/^npm (pack|install)/, 'tests/installation/package.e2e.test.ts'],
  [/docker-compose\.(dual|mtu)\.yml/, 'tests/installation/compose-ipv6.long.test.ts'],
  [/^KUBELAB_CAP_/, 'packages/lab/src/compose/require-engine.test.ts'],
  [/^(\w+=\S+ )?docker compose /, 'tests/installation/compose.e2e.test.ts'],
  [/^(curl .*loadBalancer|\.\/kubelab open svc)/, 'tests/network/incoming-traffic.long.test.ts'],
  [/kubelab envtest|TEST_ASSET_/, 'tests/clients/envtest.long.test.ts'],
  [/^kubelab crashtest --manifests /, 'tests/crashtest/manifests.long.test.ts'],
  [/^kubelab crashtest /, 'tests/crashtest/crashtest.long.test.ts'],
  [/^\.\/kubelab (learn|down --name learn)\b/, 'tests/learn/learn-checks.long.test.ts'],
  [/^KUBELAB_KIND_EXTRAS=\S+ kind/, 'tests/kind/kind-hollow.long.test.ts'],
  [/^(\.\/kubelab kind|kind|export PATH="\$PWD\/bin:)/, 'tests/kind/kind.long.test.ts'],
  [/^(\.\/kubelab )?minikube |\$\(minikube /, 'tests/kind/minikube.long.test.ts'],
  [/--cni none|kube-flannel\.yml|=Ready nodes --all$/, 'tests/network/cni.long.test.ts'],
  [/^\.\/kubelab why( -n shop| -A)? +#/, 'tests/why/why-scan.long.test.ts'],
  [/npm run test:long tests\/disk/, 'tests/disk/saves.long.test.ts'],
  [/^helm /, 'tests/applications/helm-charts.long.test.ts'],
  [/^\.\/kubelab (up --init systemd|ssh|why node\/node-2$)/, 'tests/lab/systemd.long.test.ts'],
  [
    /\/etc\/kubernetes\/(pki\/etcd|manifests\/etcd\.yaml)$| \/opt\/etcd\.db/,
    'tests/lab/systemd.long.test.ts',
  ],
  [/^\.\/kubelab up --listen/, 'tests/lab/other-machine.long.test.ts'],
  [/^\.\/kubelab up .*--store /, 'tests/lab/upstream.long.test.ts'],
  [/^\.\/kubelab etcd-lite replace-member/, 'packages/etcd-lite/src/e2e/replaced-members.long.test.ts'],
];

const CRD_TYPE = { apiVersion: 'apiextensions.k8s.io/v1', kind: 'CustomResourceDefinition' };
const READY = 'kubectl wait --for=condition=Ready --timeout=2m';
const AVAILABLE = 'kubectl wait --for=condition=Available --timeout=2m';

/** The command sequences to test. Those that use the shared lab run in this order. */
export const PLAYS: readonly Play[] = [
  {
    page: 'docs/how-kubernetes-works.md',
    lab: 'usual',
    until: /restart scheduler/,
    after: './kubelab start node-2',
  },
  { page: 'docs/how-kubernetes-works.md', lab: 'edited', from: /restart scheduler/ },
  { page: 'docs/troubleshooting.md', lab: 'usual' },
  { page: 'docs/demo.md', lab: 'usual', after: './kubelab demo --remove' },
  { page: 'docs/dashboard.md', lab: 'usual' },
  { page: 'docs/recording.md', lab: 'usual', after: 'test -s run.html && test -s small.html' },
  { page: 'docs/trace.md', lab: 'usual', after: 'kubectl delete deployment,service shop' },
  {
    page: 'docs/kubectl.md',
    lab: 'usual',
    before: 'kubectl create configmap web --dry-run=client -o yaml >web.yaml',
    after: 'kubectl get configmap web',
  },
  { page: 'docs/networking.md', lab: 'usual', until: /--ip-family/ },
  { page: 'docs/networking.md', lab: 'usual', from: /^kubectl edit/ },
  { page: 'docs/storage.md', lab: 'usual', after: 'kubectl get pvc data' },
  {
    page: 'docs/custom-resources.md',
    lab: 'usual',
    before: `mkdir -p config/default
      echo 'configMapGenerator: [{name: settings, literals: [a=b]}]' >config/default/kustomization.yaml`,
  },
  { page: 'docs/metrics.md', lab: 'usual' },
  {
    page: 'docs/addons.md',
    lab: { own: 'hollow' },
    isSmall: true,
    after: 'kubectl get apiservice v1beta1.metrics.k8s.io',
  },
  { page: 'docs/second-scheduler.md', lab: 'usual', after: `${READY} pod/one` },
  { page: 'docs/nodes.md', lab: 'usual', from: /logs --all/, until: /--node-cpu/ },
  { page: 'docs/saves.md', lab: 'usual', after: `${AVAILABLE} deployment/web` },
  // The README comes last, because it deletes the lab.
  { page: 'README.md', lab: 'usual' },
  {
    page: 'docs/configuration.md',
    lab: 'engine',
    before: "echo 'FROM web:1' >Dockerfile",
    after: `${AVAILABLE} deployment/loaded deployment/pushed`,
  },
  {
    page: 'docs/joining.md',
    lab: { own: 'hollow' },
    before: './kubelab up --nodes 3 --etcd 1 --apiservers 1',
    after: `${READY} node/node-4`,
  },
  {
    page: 'docs/backup.md',
    lab: { own: 'netns' },
    before: `./kubelab up --light
      kubectl create deployment web --image=localhost/kubelab-toolbox:1 -- sleep 3600
      echo '${JSON.stringify({ ...CRD_TYPE, ...definitionOf('Shop') })}' | kubectl create -f -`,
    after: `${AVAILABLE} deployment/web; ./kubelab down --name copy`,
  },
  {
    page: 'docs/automation.md',
    lab: { own: 'netns' },
    before: `node -e "import('${import.meta.dirname}/../support/test-image.ts').then((it) => it.writeTestImage('web.tar', it.findBusybox()))"
      kubectl create deployment web --image=web:1 --dry-run=client -o yaml >web.yaml`,
  },
  { page: 'docs/internals/developing.md', lab: { own: 'hollow' } },
  {
    page: 'docs/courses.md',
    lab: { own: 'hollow' },
    after: 'KUBECONFIG=$HOME/.kube/config kubectl get node docker-desktop',
  },
  {
    page: 'docs/access.md',
    lab: { own: 'hollow' },
    isSmall: true,
    before: `echo '{"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": [{"level": "Metadata"}]}' >policy.yaml`,
    after: 'grep -q ResponseComplete audit.log',
  },
  {
    page: 'docs/networking.md',
    lab: { own: 'netns' },
    isSmall: true,
    from: /--ip-family/,
    until: /^kubectl edit/,
    after: `kubectl get service web -o jsonpath='{.spec.clusterIPs[1]}' | grep ^fd00`,
  },
  { page: 'docs/nodes.md', lab: { own: 'netns' }, until: /logs --all/ },
  { page: 'docs/nodes.md', lab: { own: 'netns' }, isSmall: true, from: /--node-cpu/ },
  { page: 'docs/upstream.md', lab: { own: 'netns' }, isSmall: true, until: /--upstream apiserver/ },
  {
    page: 'docs/upstream.md',
    lab: { own: 'hollow' },
    from: /--upstream apiserver/,
    before: 'PATH=$PWD/.cache/upstream/bin:$PATH; ./kubelab up --nodes 1 --etcd 1 --apiservers 1',
  },
  { page: 'docs/operating-the-store.md', lab: 'none', until: /^export ETCDCTL_API/ },
  {
    page: 'docs/operating-the-store.md',
    lab: 'none',
    from: /^export ETCDCTL_API/,
    before: 'serve etcd --data-dir old; etcdctl put hello world',
    after: 'etcdctl get hello | grep world',
  },
];

/** Returns the page's commands between `from` and `until`, except those that another test covers. */
export function commandsIn({ from, until }: Play, ofPage: readonly string[]): string[] {
  const first = from === undefined ? 0 : ofPage.findIndex((command) => from.test(command));
  const end = until === undefined ? ofPage.length : ofPage.findIndex((command) => until.test(command));
  return first < 0 || end < 0 ? [] : ofPage.slice(first, end).filter((command) => !testOf(command));
}

export function testOf(command: string): string | undefined {
  return ELSEWHERE.find(([pattern]) => pattern.test(command))?.[1];
}
