/** Finds the operator in its install files, and works out its command line. Pure. */
import { basename } from 'node:path';
import type { ClusterRoleBinding, Container, Deployment, KubeObject, Service } from '@kubelab/api';
import { UsageError } from '@kubelab/component-base';

export interface OperatorSpec {
  readonly workload: Deployment;
  readonly container: string;
  /** The operator's namespace, which is also the default for objects that do not specify one. */
  readonly namespace: string;
}

/** How the API server calls a webhook, a conversion webhook or an aggregated API. */
export interface Callback {
  readonly service?: { readonly namespace?: string; readonly name: string; readonly port?: number };
  caBundle?: string;
}

export const isWorkload = (object: KubeObject): object is Deployment =>
  object.apiVersion === 'apps/v1' && object.kind === 'Deployment';

/**
 * Finds the operator's container in the manifests. `wanted` is the value of `--deployment`. If that is not
 * set and there are several candidates, the name of the local program is used to choose one.
 */
export function findOperator(
  objects: readonly KubeObject[],
  wanted: string | undefined,
  program: string,
): OperatorSpec {
  const all = objects.filter(isWorkload).flatMap((workload) =>
    (workload.spec?.template?.spec?.containers ?? []).map((container) => ({
      workload,
      container,
      id: `${workload.metadata.name}/${container.name}`,
    })),
  );
  if (all.length === 0)
    throw new UsageError('the manifests have no Deployment', 'to install only CRDs, use --setup');
  const named = all.filter(({ workload, id }) => [undefined, id, workload.metadata.name].includes(wanted));
  const tests: ((one: (typeof all)[number]) => boolean)[] = [
    ({ container: { name, command = [], image = '' } }) =>
      [name, basename(command[0] ?? ''), basename(image).replace(/[:@].*/, '')].includes(basename(program)),
    ({ container }) => container.name !== 'kube-rbac-proxy',
  ];
  const left = tests.reduce((some, test) => (some.some(test) ? some.filter(test) : some), named);
  // If an object is defined twice, the later definition wins.
  const chosen = left.at(-1);
  if (chosen === undefined || left.some(({ id }) => id !== chosen.id))
    throw new UsageError(
      chosen === undefined
        ? `the manifests have no Deployment "${wanted}"`
        : 'cannot tell which container is the operator',
      `use --deployment with one of: ${[...new Set(all.map(({ id }) => id))].join(', ')}`,
    );
  const { workload, container } = chosen;
  // Look for the operator's namespace in the role bindings for its service account. In manifests that are
  // meant for `kubectl apply -n`, the bindings are the only place that names it.
  const bound = objects
    .flatMap((object) => (object as ClusterRoleBinding).subjects ?? [])
    .find(
      ({ kind, name }) =>
        kind === 'ServiceAccount' && name === workload.spec.template.spec?.serviceAccountName,
    );
  return {
    workload,
    container: container.name,
    namespace: workload.metadata.namespace ?? bound?.namespace ?? 'default',
  };
}

/**
 * Builds the operator's command line by replacing the container's program with the local command. The local
 * command's trailing flags come last, so that they override the flags in the manifests.
 */
export function commandLine(
  local: readonly string[],
  { command = [], args = [] }: Pick<Container, 'command' | 'args'>,
): string[] {
  if (isShellScript([...command, ...args])) return [...local];
  const end = Math.max(1, local.findLastIndex((word) => !word.startsWith('-')) + 1);
  // If the local command includes arguments, as in "python main.py", it replaces the container's command up
  // to the first flag. Otherwise it replaces only the container's program.
  const firstFlag = command.findIndex((word) => word.startsWith('--'));
  const kept = end === 1 ? command.slice(1) : firstFlag === -1 ? [] : command.slice(firstFlag);
  // If the local command already ends with the subcommand that the container's arguments start with, do not
  // repeat that subcommand.
  const added = [...kept, ...args].filter((word, index) => index > 0 || end === 1 || word !== local[end - 1]);
  return [...local.slice(0, end), ...added, ...local.slice(end)];
}

export function isShellScript([program = '', flag = '']: readonly string[]): boolean {
  return /(^|\/)(ba|da|a)?sh$/.test(program) && flag.startsWith('-');
}

export function callbacksOf(object: KubeObject): Callback[] {
  const { webhooks, spec } = object as {
    webhooks?: { clientConfig?: Callback }[];
    spec?: Callback & { versions?: unknown[]; conversion?: { webhook?: { clientConfig?: Callback } } };
  };
  if (object.kind?.endsWith('WebhookConfiguration'))
    return (webhooks ?? []).flatMap((one) => one.clientConfig ?? []);
  // Skip the conversion webhook of a CRD with a single version. It is never called, so operators often do not
  // set it up.
  if (object.kind === 'CustomResourceDefinition')
    return spec?.versions?.length === 1 ? [] : [spec?.conversion?.webhook?.clientConfig ?? []].flat();
  return object.kind === 'APIService' && spec?.service !== undefined ? [spec] : [];
}

export function selects({ spec }: Service, labels: Readonly<Record<string, string>> = {}): boolean {
  const selector = Object.entries(spec?.selector ?? {});
  return selector.length > 0 && selector.every(([key, value]) => labels[key] === value);
}

/** Reports whether a container in the manifests appears to listen on this port. */
export function servesPort(objects: readonly KubeObject[], wanted: number): boolean {
  const containers = objects.filter(isWorkload).flatMap(({ spec }) => spec.template.spec?.containers ?? []);
  const ports = objects.flatMap((one) =>
    one.kind === 'Service' ? ((one as Service).spec?.ports ?? []) : [],
  );
  return (
    ports.some(({ port, targetPort = port }) => targetPort === wanted) ||
    containers.some((one) => one.ports?.some(({ containerPort }) => containerPort === wanted))
  );
}

/**
 * Reports whether `caBundle` is set. A whitespace-only value is treated as unset, because old kubebuilder
 * projects use a line break as a placeholder.
 */
export function hasBundle({ caBundle = '' }: Callback): boolean {
  return (
    Buffer.from(caBundle ?? '', 'base64')
      .toString()
      .trim() !== ''
  );
}
