import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { eventually } from '@kubelab/component-base/testing';
import type { KindCaller } from '../support/kind.ts';
import { type AnyObject, KUBECONFIGS, kubeconfigFacts, listFiles, objectFacts } from './facts.ts';

type Shell = Pick<KindCaller, 'home' | 'output'>;

const KINDS =
  'nodes,namespaces,pods,deployments,daemonsets,statefulsets,services,configmaps,secrets,serviceaccounts,' +
  'roles,rolebindings,clusterroles,clusterrolebindings,storageclasses,ingressclasses,customresourcedefinitions';

/**
 * Returns the facts about a lab that is the current context of the user's kubeconfig. `node` is its
 * control-plane node.
 */
export async function labFacts(user: Shell, lab: string, node: string): Promise<string[]> {
  const { items } = JSON.parse(await user.output(`kubectl get ${KINDS} -A -o json`)) as {
    items: AnyObject[];
  };
  const onNode = (script: string) =>
    user.output(`kubelab shell ${node} --name ${lab} -- sh`, { input: script });
  const files = await onNode(listFiles(node));
  const facts = [
    ...objectFacts(items),
    ...files.split('\n').filter(Boolean),
    ...kubeconfigFacts('of the user', await readFile(join(user.home, 'config'), 'utf8')),
  ];

  for (const file of KUBECONFIGS.filter((each) => files.includes(each)))
    facts.push(...kubeconfigFacts(file, await onNode(`cat ${file}`)));
  if (await onNode(`[ ! -e '${user.home}/config' ] || echo shared`))
    facts.push(`folder ${node}: has the user's home folder`);
  return facts;
}

/** Asserts that neither `why -A` nor `status` reports anything, once the lab's pods have started. */
export async function assertSilent(user: Shell, lab: string): Promise<void> {
  const scan = await eventually(
    'no change is in progress',
    async () => {
      const text = await user.output(`kubelab why -A --name ${lab} || true`);
      return text.includes('In progress:') ? undefined : text;
    },
    120_000,
    2000,
  );
  assert.match(
    scan,
    /^Kubernetes reports no problem in the cluster\.\n {2}examined: .*\n {2}not checked: .*\n$/,
  );

  const status = await user.output(`kubelab status --name ${lab} 2>&1`);
  const usual = /^(Lab .*|| {2}\S+ +running\b.*| {2}\S+ +Ready +\d+ pods| {4}● \S+ +Running)$/;
  // Heartbeats can be late on a slow machine, whatever the preset.
  const slow = /becomes NotReady after .* without a heartbeat|have a longer grace period/;
  assert.deepEqual(
    status.split('\n').filter((line) => !usual.test(line) && !slow.test(line)),
    [],
    status,
  );
}

export const TOOLBOX = { name: 'main', image: 'localhost/kubelab-toolbox:1', command: ['sleep', '3600'] };

/** Creates pods that request this much CPU, and returns how many of them the scheduler cannot place. */
export async function pendingOf(user: Shell, count: number, cpu: string): Promise<number> {
  const items = Array.from({ length: count }, (_, index) => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: `busy-${index}`, labels: { app: 'busy' } },
    spec: {
      terminationGracePeriodSeconds: 0,
      containers: [{ ...TOOLBOX, resources: { requests: { cpu } } }],
    },
  }));
  await user.output('kubectl create -f -', {
    input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
  });

  const path = '{.items[*].status.conditions[?(@.type=="PodScheduled")].status}';
  const decisions = await eventually(
    'the scheduler has tried each pod',
    async () => {
      const found = (await user.output(`kubectl get pods -l app=busy -o jsonpath='${path}'`)).match(/\w+/g);
      return found?.length === count ? found : undefined;
    },
    120_000,
    1000,
  );
  return decisions.filter((status) => status === 'False').length;
}
