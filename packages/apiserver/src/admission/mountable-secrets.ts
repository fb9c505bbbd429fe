import type { Container, Pod, ServiceAccount } from '@kubelab/api';

const ENFORCE = 'kubernetes.io/enforce-mountable-secrets';

/** Where a pod names a Secret, in the words of the error message. */
type Use = readonly [place: string, secret: string | undefined];

/**
 * Returns the reason to reject a pod whose ServiceAccount allows only the Secrets that it lists. As in
 * Kubernetes, projected volumes are not checked. With `isDebugged`, only the ephemeral containers are.
 */
export function unlistedSecret(
  { spec }: Pod,
  account: ServiceAccount,
  isDebugged: boolean,
): string | undefined {
  const { name, annotations } = account.metadata;
  if (!/^(1|t|T|true|True|TRUE)$/.test(annotations?.[ENFORCE] ?? '')) return undefined;
  const because = `is not allowed because service account ${name} does not reference that`;

  const uses: Use[] = isDebugged
    ? usesOf('ephemeral container', spec.ephemeralContainers)
    : [
        ...(spec.volumes ?? []).map(({ secret }): Use => ['volume with', secret?.secretName]),
        ...usesOf('init container', spec.initContainers),
        ...usesOf('container', spec.containers),
      ];
  const use = uses.find(([, secret]) => secret !== undefined && !isListed(account.secrets, secret));
  if (use !== undefined) return `${use[0]} secret.secretName="${use[1]}" ${because} secret`;

  const pullSecrets = isDebugged ? [] : (spec.imagePullSecrets ?? []).map((secret) => secret.name ?? '');
  const index = pullSecrets.findIndex((secret) => !isListed(account.imagePullSecrets, secret));
  return index < 0
    ? undefined
    : `imagePullSecrets[${index}].name="${pullSecrets[index]}" ${because} imagePullSecret`;
}

function usesOf(
  kind: string,
  containers: readonly Pick<Container, 'name' | 'env' | 'envFrom'>[] = [],
): Use[] {
  return containers.flatMap(({ name, env = [], envFrom = [] }) => [
    ...env.map(
      (variable): Use => [
        `${kind} ${name} with envVar ${variable.name} referencing`,
        variable.valueFrom?.secretKeyRef?.name,
      ],
    ),
    ...envFrom.map(({ secretRef }): Use => [`${kind} ${name} with envFrom referencing`, secretRef?.name]),
  ]);
}

function isListed(
  list: readonly { readonly name?: string | undefined }[] | undefined,
  secret: string,
): boolean {
  return list?.some(({ name = '' }) => name === secret) === true;
}
