/**
 * Publishes kubeadm's `cluster-info` ConfigMap. It uses the JSON client, because loading the typed one would
 * slow down every new lab.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { errorMessage } from '@kubelab/component-base';
import type { DriverLab } from '@kubelab/lab';
import { createObject, patchObject, readApiText } from '@kubelab/lab/api';
import { apiAddress } from '@kubelab/lab/plan';

const RBAC = 'rbac.authorization.k8s.io';
const NAME = 'cluster-info';
const ROLE = 'kubelab:cluster-info';
const CONFIG_MAPS = '/api/v1/namespaces/kube-public/configmaps';
const IN_RBAC = `/apis/${RBAC}/v1/namespaces/kube-public`;
/** The label that API servers put on the default objects of every cluster. Exports skip these objects. */
export const LABELS = { 'kubernetes.io/bootstrapping': 'true' };

/** Creates `cluster-info` unless it exists. */
export async function ensureClusterInfo(lab: DriverLab): Promise<void> {
  const listed = await readApiText(lab, `${CONFIG_MAPS}?fieldSelector=metadata.name=${NAME}`);
  const { items } = JSON.parse(listed) as { readonly items: readonly unknown[] };
  if (items.length === 0) await writeClusterInfo(lab, apiAddress(lab.plan));
}

/**
 * Publishes the cluster's CA certificate and the API server's `host:port`. The bootstrap signer's signatures
 * are preserved.
 */
export async function writeClusterInfo(lab: DriverLab, server: string): Promise<void> {
  const data = { kubeconfig: clusterKubeconfig(server, await readFile(join(lab.folder.path, 'pki/ca.crt'))) };
  const create = (collection: string, name: string, fields: object, ifExists?: () => Promise<void>) =>
    createObject(lab, collection, { metadata: { name, labels: LABELS }, ...fields }).catch(
      (error: unknown) => {
        if (!errorMessage(error).includes('"AlreadyExists"')) throw error;
        return ifExists?.();
      },
    );
  await Promise.all([
    create(CONFIG_MAPS, NAME, { data }, () => patchObject(lab, `${CONFIG_MAPS}/${NAME}`, { data })),
    // A new node has no certificate yet, so allow anonymous users to read `cluster-info`, which is signed
    // with the bootstrap token.
    create(`${IN_RBAC}/roles`, ROLE, {
      rules: [{ apiGroups: [''], resources: ['configmaps'], resourceNames: [NAME], verbs: ['get'] }],
    }),
    create(`${IN_RBAC}/rolebindings`, ROLE, {
      roleRef: { apiGroup: RBAC, kind: 'Role', name: ROLE },
      subjects: [{ apiGroup: RBAC, kind: 'User', name: 'system:anonymous' }],
    }),
  ]);
}

function clusterKubeconfig(server: string, ca: Buffer): string {
  const cluster = { server: `https://${server}`, 'certificate-authority-data': ca.toString('base64') };
  const config = {
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name: '', cluster }],
    contexts: [],
    users: [],
  };
  return `${JSON.stringify(config, undefined, 2)}\n`;
}
