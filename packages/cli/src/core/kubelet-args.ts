import { type FlagSpecs, parseFlags, UsageError } from '@kubelab/component-base';
import { kubeletFlags } from '@kubelab/kubelet/flags';
import type { KubeletArgs, NodeSettings } from '@kubelab/lab/plan';
import type { Tell } from './notices.ts';

/** The kubelet flags that kubelab sets on every node. Overriding them would break the node. */
const OWN: ReadonlySet<string> = new Set(
  [
    ['kubeconfig', 'bootstrap-kubeconfig', 'master', 'hostname-override', 'node-ip', 'address', 'port'],
    ['cert-dir', 'client-ca-file', 'tls-cert-file', 'tls-private-key-file'],
    ['root-dir', 'shared-volumes-dir', 'plugin-dir', 'pod-logs-dir'],
    ['container-runtime-endpoint', 'private-runtime', 'cgroup-root'],
    ['manage-network', 'cluster-cidr', 'pod-cidr', 'pod-cidr-file'],
    ['images-endpoint', 'images-ca-file', 'images-client-cert', 'images-client-key'],
  ].flat(),
);

/**
 * Parses `argv` against a component's flag definitions, and returns the usage error, if any. Only names and
 * types are checked.
 */
export function flagProblem(specs: FlagSpecs, argv: readonly string[]): UsageError | undefined {
  const optional = Object.entries(specs).map(
    ([name, { type, description }]) => [name, { type, description }] as const,
  );
  try {
    parseFlags(Object.fromEntries(optional), { argv });
    return undefined;
  } catch (error) {
    if (error instanceof UsageError) return error;
    throw error;
  }
}

/** Returns the usage error for a kubelet flag, or undefined if the flag is valid. Pure. */
export function kubeletArgProblem(name: string, value: string): UsageError | undefined {
  if (OWN.has(name))
    return new UsageError(`the kubelet flag --${name} is managed by kubelab and cannot be set`);
  return flagProblem(kubeletFlags, [`--${name}=${value}`]);
}

/** Throws a usage error for a taint or a label that the API server would reject once the node has started. */
export function requireValidMarks(nodes: readonly NodeSettings[]): void {
  for (const { taints = [], labels = {} } of nodes) {
    const problem =
      taints.map((taint) => kubeletFlags['register-with-taints'].check([taint])).find(Boolean) ??
      kubeletFlags['node-labels'].check(Object.entries(labels).map((pair) => pair.join('=')));
    if (problem !== undefined) throw new UsageError(problem, "correct the node's configuration");
  }
}

/** Keeps the valid kubelet flags from a k3d file, and rejects the others. */
export function usableKubeletArgs(args: KubeletArgs, tell: Tell): KubeletArgs {
  return Object.fromEntries(
    Object.entries(args).filter(([name, value]) => {
      const problem = kubeletArgProblem(name, value);
      if (problem !== undefined) tell.reject(`--kubelet-arg=${name}`, problem.message);
      return problem === undefined;
    }),
  );
}

export function splitKubeletArg(text: string): [name: string, value: string] {
  const [, name = '', value = 'true'] = /^(?:--)?([^=]+)(?:=(.*))?$/s.exec(text) ?? [];
  return [name, value];
}

/**
 * Combines repeated flags as the kubelet does: a list gets all the values, and any other flag gets the last
 * one.
 */
export function mergeKubeletArgs(pairs: readonly (readonly [name: string, value: string])[]): KubeletArgs {
  const args = new Map<string, string>();
  for (const [name, value] of pairs) {
    const earlier = (kubeletFlags as FlagSpecs)[name]?.type === 'list' ? args.get(name) : undefined;
    args.set(name, earlier ? `${earlier},${value}` : value);
  }
  return Object.fromEntries(args);
}

/** Parses the values of `--kubelet-arg`, such as `max-pods=20` or `--max-pods=20`. */
export function readKubeletArgs(texts: readonly string[]): KubeletArgs {
  return mergeKubeletArgs(
    texts.map((text) => {
      const [name, value] = splitKubeletArg(text);
      const problem = kubeletArgProblem(name, value);
      if (problem !== undefined)
        throw new UsageError(
          `invalid argument "${text}" for "--kubelet-arg" flag: ${problem.message}`,
          problem.hint,
        );
      return [name, value];
    }),
  );
}

/**
 * Reports whether the kubelet registers its Node object (`--register-node`). If not, the node is not part of
 * the cluster until the user creates that object.
 */
export function registersItself(args: KubeletArgs = {}): boolean {
  return args['register-node'] !== 'false';
}
