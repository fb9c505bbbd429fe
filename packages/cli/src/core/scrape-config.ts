import { describeLab, inside, type LabPlan, type MemberPlan, membersOf, runsInPods } from '@kubelab/lab/plan';

/** The metrics ports of the node's processes other than the kubelet. */
const NODE_PORTS = { 'kube-proxy': 10_249, dns: 9153, ingress: 10_254 } as const;

interface Job {
  readonly name: string;
  readonly targets: readonly string[];
  readonly path?: string;
}

/**
 * Returns a Prometheus configuration that scrapes every process of the lab. Pure.
 *
 * `tokenFile` holds the token of a service account that may read metrics. `etcdPki` is the folder with the
 * client certificate for scraping etcd, which accepts only certificates from its own CA.
 */
export function scrapeConfig(plan: LabPlan, tokenFile: string, etcdPki: string): object {
  const at = (kind: MemberPlan['kind'], port: string) =>
    membersOf(plan, kind)
      .filter((member) => member.ports[port] !== undefined)
      .map((member) => inside(member, port));
  const kubelets = at('node', 'kubelet');
  // DNS pods have no fixed addresses.
  const ports = Object.entries(NODE_PORTS).filter(([name]) => name !== 'dns' || !runsInPods(plan, 'coredns'));
  const onNodes = describeLab(plan).hasPodNetwork ? ports : [];
  const jobs: Job[] = [
    { name: 'apiserver', targets: at('apiserver', 'rest') },
    { name: 'scheduler', targets: at('scheduler', 'https') },
    { name: 'controller-manager', targets: at('controller-manager', 'https') },
    { name: 'addons', targets: at('addons', 'https') },
    { name: 'kubelet', targets: kubelets },
    { name: 'cadvisor', targets: kubelets, path: '/metrics/cadvisor' },
    ...onNodes.map(([name, port]) => ({
      name,
      targets: membersOf(plan, 'node').map((node) => `${node.address ?? node.name}:${port}`),
    })),
    { name: 'lb', targets: at('lb', 'metrics') },
    { name: 'images', targets: at('images', 'metrics') },
    { name: 'dashboard', targets: at('dashboard', 'metrics') },
  ];
  const etcdClient = { cert_file: `${etcdPki}/admin.crt`, key_file: `${etcdPki}/admin.key` };
  return {
    scrape_configs: [
      ...jobs
        .filter(({ targets }) => targets.length > 0)
        .map(({ name, targets, path = '/metrics' }) => ({
          ...scrape(name, targets, path),
          authorization: { credentials_file: tokenFile },
          tls_config: { insecure_skip_verify: true },
        })),
      {
        ...scrape('etcd', at('etcd', 'client'), '/metrics'),
        tls_config: { insecure_skip_verify: true, ...etcdClient },
      },
    ],
  };
}

function scrape(name: string, targets: readonly string[], path: string) {
  return {
    job_name: name,
    scheme: 'https',
    metrics_path: path,
    static_configs: [{ targets: [...targets] }],
  };
}
