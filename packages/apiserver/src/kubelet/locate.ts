import { errors, Node, Pod } from '@kubelab/api';
import type { Lookup } from '../objects/lookup.ts';

/** The address of a node's kubelet. The kubelet's certificate must contain `nodeName`. */
export interface KubeletAddress {
  readonly host: string;
  readonly port: number;
  readonly nodeName: string;
  /** Whether the client has asked not to verify the kubelet's certificate. */
  readonly isUnverified?: boolean;
}

const PORT_DEFAULT = 10250;
const ADDRESS_TYPES = ['InternalIP', 'ExternalIP', 'Hostname'];

export function kubeletOf(nodeName: string, lookup: Lookup): KubeletAddress {
  const node = lookup.get(Node, nodeName);
  if (node === undefined) throw errors.notFound(Node, nodeName);
  const addresses = node.status?.addresses ?? [];
  const host = ADDRESS_TYPES.map((type) => addresses.find((one) => one.type === type)?.address).find(
    (address) => address,
  );
  if (host === undefined) throw errors.internalError(`no preferred addresses found; known addresses: []`);
  return { host, port: node.status?.daemonEndpoints?.kubeletEndpoint?.Port || PORT_DEFAULT, nodeName };
}

/** Returns the requested pod. Throws 404 if it does not exist. */
export async function podOf(
  lookup: Lookup,
  key: { readonly namespace: string; readonly name: string },
): Promise<Pod> {
  const pod = await lookup.fresh(Pod, `${key.namespace}/${key.name}`);
  if (pod === undefined) throw errors.notFound(Pod, key.name);
  return pod;
}

/**
 * Returns the name of the requested container. Throws 400 if the container does not exist, or if none is
 * specified and the pod has several.
 */
export function containerOf({ metadata, spec }: Pod, asked: string | null): string {
  const all = [...spec.containers, ...(spec.initContainers ?? []), ...(spec.ephemeralContainers ?? [])].map(
    ({ name }) => name,
  );
  if (asked) {
    if (!all.includes(asked))
      throw errors.badRequest(`container ${asked} is not valid for pod ${metadata.name}`);
    return asked;
  }
  const names = spec.containers.map(({ name }) => name);
  const [only, ...others] = names;
  if (only !== undefined && others.length === 0) return only;
  const init = (spec.initContainers ?? []).map(({ name }) => name);
  const orInit = init.length === 0 ? '' : ` or one of the init containers: [${init.join(' ')}]`;
  const list = `choose one of: [${names.join(' ')}]${orInit}`;
  throw errors.badRequest(`a container name must be specified for pod ${metadata.name}, ${list}`);
}
