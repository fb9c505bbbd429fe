import assert from 'node:assert/strict';
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { execute, must, type TestLab } from './lab.ts';

/**
 * Tests with common client programs: the Python, Ruby and Ansible libraries, kpt, and an operator written
 * with the JavaScript client. kpt is in neither Debian nor npm, so it is only tested where it is already
 * installed.
 */
const SITES = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'sites.example.com' },
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names: { plural: 'sites', kind: 'Site' },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        subresources: { status: {} },
        schema: {
          openAPIV3Schema: {
            type: 'object',
            properties: {
              spec: { type: 'object', properties: { text: { type: 'string' } } },
              status: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
            },
          },
        },
      },
    ],
  },
};

/** Use Debian's Python interpreter, which can import the modules installed from Debian packages. */
const PYTHON_PATH = '/usr/bin/python3';
/** GitHub's runners have another Ansible earlier on the PATH, which lacks the Kubernetes collection. */
const ANSIBLE = '/usr/bin/ansible';
const PYTHON = `
from kubernetes import client, config, watch
config.load_kube_config()
core, apps = client.CoreV1Api(), client.AppsV1Api()
labels = {"app": "py"}
apps.create_namespaced_deployment("default", client.V1Deployment(
    metadata=client.V1ObjectMeta(name="py"),
    spec=client.V1DeploymentSpec(replicas=2, selector=client.V1LabelSelector(match_labels=labels),
        template=client.V1PodTemplateSpec(metadata=client.V1ObjectMeta(labels=labels),
            spec=client.V1PodSpec(containers=[client.V1Container(name="c", image="busybox")])))))
ready = set()
for event in watch.Watch().stream(core.list_namespaced_pod, "default", label_selector="app=py", timeout_seconds=120):
    if any(c.type == "Ready" and c.status == "True" for c in event["object"].status.conditions or []):
        ready.add(event["object"].metadata.name)
    if len(ready) == 2:
        break
apps.patch_namespaced_deployment_scale("py", "default", {"spec": {"replicas": 1}})
assert apps.read_namespaced_deployment("py", "default").spec.replicas == 1
apps.delete_namespaced_deployment("py", "default")
print("ready", len(ready))
`;

const RUBY = `
require 'kubeclient'
config = Kubeclient::Config.read(ENV['KUBECONFIG'])
context = config.context
options = { ssl_options: context.ssl_options, auth_options: context.auth_options }
core = Kubeclient::Client.new(context.api_endpoint, 'v1', **options)
made = core.create_config_map(Kubeclient::Resource.new(metadata: { name: 'rb', namespace: 'default' }, data: { a: '1' }))
seen = nil
stream = core.watch_config_maps(namespace: 'default', resource_version: made.metadata.resourceVersion)
watcher = Thread.new do
  stream.each do |notice|
    seen = notice.object.data.a
    stream.finish
  end
end
core.patch_config_map('rb', { data: { a: '2' } }, 'default')
watcher.join(60)
core.delete_config_map('rb', 'default')
puts "seen #{seen}, #{core.get_nodes.size > 0 ? 'nodes' : 'no node'}"
`;

const PLAYBOOK = JSON.stringify([
  {
    hosts: 'localhost',
    connection: 'local',
    gather_facts: false,
    vars: { ansible_python_interpreter: PYTHON_PATH },
    tasks: [
      {
        'kubernetes.core.k8s': {
          state: 'present',
          wait: true,
          wait_timeout: 120,
          wait_sleep: 1,
          definition: {
            apiVersion: 'apps/v1',
            kind: 'Deployment',
            metadata: { name: 'ansible', namespace: 'default' },
            spec: {
              selector: { matchLabels: { app: 'ansible' } },
              template: {
                metadata: { labels: { app: 'ansible' } },
                spec: { containers: [{ name: 'c', image: 'busybox' }] },
              },
            },
          },
        },
      },
      {
        'kubernetes.core.k8s_info': { kind: 'Pod', namespace: 'default', label_selectors: ['app=ansible'] },
        register: 'pods',
      },
      { 'ansible.builtin.assert': { that: ['pods.resources | length == 1'] } },
      {
        'kubernetes.core.k8s': {
          state: 'absent',
          wait: true,
          wait_sleep: 1,
          api_version: 'apps/v1',
          kind: 'Deployment',
          name: 'ansible',
          namespace: 'default',
        },
      },
    ],
  },
]);

/** Returns a skip reason that mentions `title` if the command fails, and false otherwise. */
function isMissing(title: string, command: string, words: readonly string[]): string | false {
  try {
    execFileSync(command, words, { stdio: 'ignore' });
    return false;
  } catch {
    return `${title} is not installed`;
  }
}

const envOf = (lab: TestLab) => ({ KUBECONFIG: lab.kubeconfig, HOME: lab.home });

/** Declares the tests of the Python and Ruby clients, within a suite whose lab is up. */
export function testClientLibraries(lab: TestLab): void {
  test('python3-kubernetes creates, watches, scales and deletes', {
    skip: isMissing('python3-kubernetes', PYTHON_PATH, ['-c', 'import kubernetes']),
  }, async () => {
    const run = await execute(PYTHON_PATH, ['-c', PYTHON], { env: envOf(lab) });
    assert.equal(must('python3', run), 'ready 2\n');
  });

  test('ruby-kubeclient creates, watches, patches and deletes', {
    skip: isMissing('ruby-kubeclient', 'ruby', ['-e', "require 'kubeclient'"]),
  }, async () => {
    const run = await execute('ruby', ['-e', RUBY], { env: envOf(lab) });
    assert.equal(must('ruby', run), 'seen 2, nodes\n');
  });
}

/** Declares the tests of Ansible and kpt, within a suite whose lab is up. */
export function testDeploymentTools(lab: TestLab): void {
  test('an Ansible playbook with kubernetes.core creates a Deployment, waits for it, and deletes it', {
    skip: isMissing('ansible (kubernetes.core)', `${ANSIBLE}-doc`, ['kubernetes.core.k8s']),
  }, async () => {
    const playbook = join(lab.home, 'playbook.json');
    await writeFile(playbook, PLAYBOOK);
    const run = await execute(`${ANSIBLE}-playbook`, ['-i', 'localhost,', playbook], { env: envOf(lab) });
    must('ansible-playbook', run);
  });

  test('kpt applies a package, waits for it, and prunes objects that were removed from it', {
    skip: isMissing('kpt, which neither Debian nor npm has,', 'kpt', ['version']),
  }, async () => {
    const folder = join(lab.home, 'package');
    const script = `
set -e
mkdir -p ${folder}; cd ${folder}
printf 'apiVersion: kpt.dev/v1\\nkind: Kptfile\\nmetadata: {name: package}\\n' > Kptfile
for name in one two; do
  printf "apiVersion: v1\\nkind: ConfigMap\\nmetadata: {name: kpt-$name, namespace: default}\\n" > $name.yaml
done
kpt live init --namespace default
kpt live apply --reconcile-timeout=60s
rm two.yaml
kpt live apply --reconcile-timeout=60s
kubectl get configmap -n default -o name | grep kpt-
kpt live destroy`;
    const said = must('kpt', await execute('sh', ['-c', `${script} 2>&1`], { env: envOf(lab) }));
    assert.match(said, /^configmap\/kpt-one$/m);
    assert.doesNotMatch(said, /^configmap\/kpt-two$/m);
  });
}

/** An operator with two instances, and a custom resource that it reconciles. */
export class Operator {
  readonly #lab: TestLab;
  readonly #instances = new Map<string, ChildProcess>();

  constructor(lab: TestLab) {
    this.#lab = lab;
  }

  async start(): Promise<void> {
    const lab = this.#lab;
    await lab.kubectlOk(['apply', '-f', '-'], { input: JSON.stringify(SITES) });
    await lab.kubectlOk(['wait', '--for=condition=Established', 'crd/sites.example.com', '--timeout=60s']);
    for (const identity of ['operator-a', 'operator-b']) {
      const main = join(import.meta.dirname, 'operator.ts');
      const env = { ...process.env, KUBECONFIG: lab.kubeconfig, HOME: lab.home };
      this.#instances.set(identity, spawn(process.execPath, [main, identity], { env, stdio: 'ignore' }));
    }
  }

  /** Changes the custom resource, and waits until the operator has reconciled it. */
  async reconciles(text: string): Promise<void> {
    const site = { apiVersion: 'example.com/v1', kind: 'Site', metadata: { name: 'one' }, spec: { text } };
    // Retry, because an API server that has just started may not respond yet.
    await eventually(
      `the site is ${text}`,
      async () => (await this.#lab.kubectl(['apply', '-f', '-'], { input: JSON.stringify(site) })).code === 0,
      90_000,
    );
    await eventually(
      `the page says ${text}`,
      async () => {
        const page = await this.#lab.kubectl(['get', 'configmap', 'site-one', '-o', 'jsonpath={.data.text}']);
        return page.stdout === text;
      },
      90_000,
    );
  }

  /** Kills each API server in turn, and changes the custom resource while that server is down. */
  async survivesEachApiServer(): Promise<void> {
    for (const server of ['apiserver-1', 'apiserver-2']) {
      await this.#lab.ok(['kill', server]);
      await this.reconciles(`without ${server}`);
      await this.#lab.ok(['start', server]);
      await eventually(
        `${server} is back`,
        async () =>
          (await this.#lab.status()).members.find(({ name }) => name === server)?.state === 'running',
        90_000,
      );
    }
  }

  async killLeader(): Promise<void> {
    const lease = ['get', 'lease', 'site-operator', '-o', 'jsonpath={.spec.holderIdentity}'];
    const leader = this.#instances.get(await this.#lab.kubectlOk(lease));
    assert.ok(leader !== undefined);
    const ended = once(leader, 'exit');
    leader.kill('SIGKILL');
    await ended;
  }

  /**
   * Deletes the custom resource, and checks that the operator's finalizer has removed the ConfigMap that
   * belongs to it.
   */
  async cleansUp(): Promise<void> {
    await this.#lab.kubectlOk(['delete', 'site', 'one', '--timeout=90s']);
    const page = await this.#lab.kubectl(['get', 'configmap', 'site-one']);
    assert.match(page.stderr, /NotFound/);
  }

  stop(): void {
    for (const instance of this.#instances.values()) instance.kill('SIGKILL');
  }
}
