/** The parts of minikube's output that scripts read. Pure. */
import { UsageError } from '@kubelab/component-base';

/** The release whose flags, output and exit codes kubelab follows. */
export const MINIKUBE_VERSION = 'v1.38.1';

/** minikube's exit codes. */
export const EXIT = { usage: 14, notRunning: 83, noProfile: 85, noService: 115 } as const;

export class ExitError extends UsageError {
  readonly exitCode: number;

  constructor(exitCode: number, message: string, hint: string) {
    super(message, hint);
    this.exitCode = exitCode;
  }
}

export type NodeStatus = Readonly<
  Record<'Name' | 'Host' | 'Kubelet' | 'APIServer' | 'Kubeconfig', string> & { Worker: boolean }
>;

export function statusText({ Name, Host, Kubelet, APIServer, Kubeconfig, Worker }: NodeStatus): string {
  const common = `${Name}\ntype: ${Worker ? 'Worker' : 'Control Plane'}\nhost: ${Host}\nkubelet: ${Kubelet}\n`;
  return Worker ? `${common}\n` : `${common}apiserver: ${APIServer}\nkubeconfig: ${Kubeconfig}\n\n`;
}

/** The exit code has one bit each for the nodes, Kubernetes and the kubeconfig. */
export function statusCode(nodes: readonly NodeStatus[]): number {
  const fails = (...keys: (keyof NodeStatus)[]) =>
    nodes.some((node) => keys.some((key) => !/^(Running|Configured|Irrelevant)$/.test(String(node[key]))));
  return (fails('Host') ? 1 : 0) + (fails('Kubelet', 'APIServer') ? 2 : 0) + (fails('Kubeconfig') ? 4 : 0);
}

const STATUS_CODES = { Running: 200, Configured: 200, Stopped: 405, Paused: 418 } as const;

/** A state as minikube's JSON describes it, with a code that resembles HTTP's. */
export function codedState(Name: string, state: string) {
  const StatusCode = new Map(Object.entries(STATUS_CODES)).get(state) ?? 500;
  return { Name, StatusCode, StatusName: { 200: 'OK', 500: 'Error' }[StatusCode as number] ?? state };
}

/** The output of `status --layout cluster`. */
export function clusterStatus(profile: string, nodes: readonly NodeStatus[]) {
  return {
    ...codedState(profile, nodes[0]?.APIServer ?? ''),
    BinaryVersion: MINIKUBE_VERSION,
    Components: { kubeconfig: codedState('kubeconfig', nodes[0]?.Kubeconfig ?? '') },
    Nodes: nodes.map(({ Name, Host, Kubelet, APIServer, Worker }) => ({
      ...codedState(Name, Host),
      Components: {
        ...(!Worker && { apiserver: codedState('apiserver', APIServer) }),
        kubelet: codedState('kubelet', Kubelet),
      },
    })),
  };
}

/** Fills in a Go template that only refers to fields. */
export function fillIn(
  template: string,
  fields: Readonly<Record<string, string | number | boolean>>,
): string {
  return template.replaceAll(/\{\{(.*?)\}\}/gs, (action, inside: string) => {
    const found = Object.entries(fields).find(([name]) => `.${name}` === inside.trim());
    if (found !== undefined) return String(found[1]);
    const known = Object.keys(fields).map((name) => `{{.${name}}}`);
    throw new UsageError(`${action} is not supported in --format`, `use ${known.join(', ')}`);
  });
}

/** Formats a table with bars between its columns, because scripts select fields by their position. */
export function barTable(rows: readonly (readonly string[])[]): string {
  const widths = rows[0]?.map((_, at) => Math.max(...rows.map((row) => row[at]?.length ?? 0))) ?? [];
  const [head, ...body] = rows.map(
    (row) => `| ${widths.map((width, at) => (row[at] ?? '').padEnd(width)).join(' | ')} |\n`,
  );
  const rule = `|${widths.map((width) => '-'.repeat(width + 2)).join('|')}|\n`;
  return [rule, head, rule, ...body, rule].join('');
}

/** Returns the format that a flag selects. The first one is the default. */
export function formatOf<const F extends string>(
  given: string | undefined,
  formats: readonly [F, ...F[]],
  flag = 'output',
): F {
  const format = given ? formats.find((each) => each === given.toLowerCase()) : formats[0];
  if (format !== undefined) return format;
  throw new UsageError(`invalid value "${given}" for --${flag}`, `use one of ${formats.join(', ')}`);
}

export function isJson(output: string | undefined): boolean {
  return formatOf(output, ['text', 'list', 'table', 'json']) === 'json';
}

/** The names of `kubelab up` for the settings that minikube's flags set. */
const OWN_NAMES: readonly (readonly [RegExp, string])[] = [
  [/--cni none("?)( \(disableDefaultCNI\))?/g, '--cni=false$1'],
  [/--runtime\b(?!-)/g, '--container-runtime'],
  [/another --name\b/g, 'another --profile'],
  [/--node-cpu\b/g, '--cpus'],
  [/--node-memory\b/g, '--memory'],
  [/--wait\b(?!-)/g, '--wait-timeout'],
  [/--proxy-mode\b/g, '--extra-config kube-proxy.mode'],
  [/--(etcd|apiserver|scheduler|controller-manager|kubelet)-arg\b/g, '--extra-config'],
  [/\b(network\.)?podSubnet\b/g, '--extra-config kubeadm.pod-network-cidr'],
  [/\b(network\.)?serviceSubnet\b/g, '--service-cluster-ip-range'],
  [/\b(network\.)?dnsDomain\b/g, '--dns-domain'],
];

/**
 * Rewrites a message of `up` so that it names the flags that the user typed. Quoted kubelab commands stay.
 */
export function withMinikubeFlags(text: string): string {
  const rewrite = (part: string) => OWN_NAMES.reduce((done, [from, to]) => done.replaceAll(from, to), part);
  return text
    .split(/("kubelab [^"]*")/)
    .map((part, at) => (at % 2 === 0 ? rewrite(part) : part))
    .join('');
}
