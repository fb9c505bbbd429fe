/** What `up`, `start` and `restore` print once the lab is ready. */
import { join } from 'node:path';
import { shellQuote } from '@kubelab/component-base/shell-quote';
import { REGISTRY_PASSWORD_FILE } from '@kubelab/lab/images';
import {
  describeLab,
  hasAddon,
  hasKubeadmObjects,
  type LabPlan,
  listNames,
  membersOf,
} from '@kubelab/lab/plan';
import { KUBELAB, mountedProject } from '@kubelab/lab/self';
import { dashboardUrl } from '../cluster/dashboard-url.ts';
import { commandLines, counted, nameFlag } from '../core/text.ts';
import type { StartedLab } from '../operations/start.ts';
import { asCalled, tell } from '../terminal.ts';
import { hollowNotice } from '../up/hollow-notice.ts';

const LIKE_HINT =
  'Following a course? "up --like minikube", "--like docker-desktop" or "--like kubeadm" creates the lab that it assumes.';

export async function printStarted(started: StartedLab, { isMerged = false } = {}): Promise<void> {
  const { plan } = started.lab;
  const { hasControlPlane, cluster } = describeLab(plan);
  if (!hasControlPlane)
    return tell(`${plan.members.map(({ name }) => name).join(', ')} of lab "${cluster}" started`);
  if (mountedProject() !== undefined)
    return tell(`The lab is ready. Its dashboard is at ${await dashboardUrl(started.lab)}`);
  process.stdout.write(nextSteps(started, await dashboardUrl(started.lab), isMerged));
  process.stdout.write(asCalled(await hollowNotice(plan)));
}

function nextSteps(
  { lab: { plan, folder }, tookMs, withoutPlugin }: StartedLab,
  page: string | undefined,
  isMerged: boolean,
): string {
  const name = nameFlag(plan);
  const nodes = membersOf(plan, 'node');
  const lastNode = nodes.at(-1)?.name;
  // With the other timings, pods stay on a dead node for five minutes.
  const healsQuickly = plan.timings === 'lab' || plan.timings === 'light';
  const invitation = healsQuickly ? ' Open it, kill a node, and watch its pods being recreated.' : '';
  return [
    '',
    `Lab "${plan.name}" is ready (${(tookMs / 1000).toFixed(1)} s): ${plan.driver} driver, ${counted(nodes.length, 'node')}.`,
    ...Object.entries(plan.upstream ?? {}).map(([part, program]) => `It uses ${program} as its ${part}.`),
    '',
    ...(page === undefined ? [] : [`  ${page}`, `  is the dashboard.${invitation}`, '']),
    ...commandLines([
      [`${KUBELAB} demo${name}`, 'deploy a small application to experiment with'],
      [`${KUBELAB} kubectl${name} get pods -A`, 'works even if kubectl is not installed'],
      ...(describeLab(plan).hasSystemd
        ? [[`${KUBELAB} ssh ${lastNode}${name}`, 'log in to a node as root'] as const]
        : []),
      ...(nodes.length > 1 && healsQuickly
        ? [
            [
              `${KUBELAB} kill ${lastNode}${name} --watch`,
              'watch its pods being recreated on other nodes',
            ] as const,
          ]
        : []),
      [`${KUBELAB} status${name}`, 'show the leaders, nodes and pods'],
      ...ownApplicationRows(plan),
    ]),
    '',
    ...registryLogin(plan, folder.images),
    ...(isMerged
      ? []
      : [`  export KUBECONFIG=${shellQuote(folder.kubeconfig)}      # or: eval "$(${KUBELAB} env${name})"`]),
    `  ${KUBELAB} stop${name} | start${name} | down${name}`,
    '',
    ...(plan.context === undefined && describeLab(plan).hasContainers ? [LIKE_HINT, ''] : []),
    ...(withoutPlugin.length === 0
      ? []
      : [...cniNextSteps(plan, withoutPlugin, `${KUBELAB} kubectl${name}`), '']),
  ].join('\n');
}

/** Returns the help rows that explain how users can load their own images and reach their applications. */
function ownApplicationRows(plan: LabPlan): [string, string][] {
  if (!describeLab(plan).hasContainers) return [];
  const registry = membersOf(plan, 'images')[0]?.published.registry;
  const web = membersOf(plan, 'lb')[0]?.published.web;
  const rows: [string, string][] = [
    [`${KUBELAB} load <image>${nameFlag(plan)}`, 'load an image from Docker or an archive'],
  ];
  if (registry !== undefined)
    rows.push([`docker push localhost:${registry}/web:1`, "push to the lab's registry"]);
  if ((plan.publishServices ?? 'none') !== 'none')
    rows.push(['http://localhost:<node port>/', 'reach a NodePort Service']);
  if (plan.publishServices === 'all') rows.push(['http://localhost:<port>/', 'reach a LoadBalancer Service']);
  if (web !== undefined && hasAddon(plan, 'ingress'))
    rows.push([`http://<name>.kubelab.localhost:${web}/`, 'reach an Ingress with that host name']);
  return rows;
}

/**
 * Behind a published port, the registry cannot tell the lab's owner from other users, so it needs a login.
 */
function registryLogin(plan: LabPlan, images: string): string[] {
  const port = membersOf(plan, 'images')[0]?.published.registry;
  if (port === undefined || !describeLab(plan).publishesPorts) return [];

  const password = shellQuote(join(images, REGISTRY_PASSWORD_FILE));
  return [`  docker login localhost:${port} -u kubelab --password-stdin <${password}      # before you push`];
}

/** Returns instructions for installing a CNI plugin. */
export function cniNextSteps(plan: LabPlan, waiting: readonly string[], kubectl: string): string[] {
  // Calico ignores the nodes' pod CIDRs. It reads the pod network from the ConfigMap `kubeadm-config`, if the
  // lab has one.
  const pools = plan.clusterCidr
    .split(',')
    .map((cidr) => `CALICO_IPV${cidr.includes(':') ? 6 : 4}POOL_CIDR=${cidr}`);
  return [
    `No CNI plugin is installed on ${listNames(waiting)}. Until one is, nodes are NotReady and pods stay Pending.`,
    `Install a plugin such as Flannel or Calico for the pod network ${plan.clusterCidr} (docs/networking.md):`,
    '',
    `  ${kubectl} apply -f <the plugin's manifest>`,
    `  ${kubectl} wait --for=condition=Ready nodes --all --timeout=5m`,
    ...(hasKubeadmObjects(plan) ? [] : ['', `For Calico, set ${pools.join(' and ')} in its manifest.`]),
  ];
}
