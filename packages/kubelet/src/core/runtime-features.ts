/** Pod settings that only some container runtimes support, and how the node reports that support. */
import type { NodeStatus } from '@kubelab/api';
import type { EngineFeatures, HandlerFeatures, Mount } from './runtime.ts';
import type { ContainerSpec, PodObject } from './types.ts';

const NEWER_RUNTIME = 'on the host, and create the lab with --driver netns --runtime containerd';

/**
 * Returns the features of a runtime handler. An unknown name gets those of the default handler, and is left
 * for the runtime to reject.
 */
export function handlerFeatures(features: EngineFeatures, handler: string | undefined): HandlerFeatures {
  return features.handlers?.get(handler ?? '') ?? features;
}

/**
 * Returns the fields of the Node's status that describe the runtime. The default handler has an empty name.
 */
export function featureStatus(features: EngineFeatures): Pick<NodeStatus, 'features' | 'runtimeHandlers'> {
  const names = ['', ...(features.handlers?.keys() ?? [])].toSorted();
  return {
    features: { supplementalGroupsPolicy: features.strictGroups === true },
    runtimeHandlers: names.map((name) => {
      const { userNamespaces, recursiveReadOnly = false } = handlerFeatures(features, name);
      return { name, features: { recursiveReadOnlyMounts: recursiveReadOnly, userNamespaces } };
    }),
  };
}

/**
 * Rejects `supplementalGroupsPolicy: Strict` if the runtime would still add the user's groups from the image.
 */
export function groupsPolicyRefusal(
  { spec }: PodObject,
  features: EngineFeatures,
): { reason: string; message: string } | undefined {
  if (spec.securityContext?.supplementalGroupsPolicy !== 'Strict' || features.strictGroups === true)
    return undefined;
  return {
    reason: 'SupplementalGroupsPolicyNotSupported',
    message:
      'SupplementalGroupsPolicy=Strict is not supported in this node. ' +
      `Set supplementalGroupsPolicy to Merge, or install containerd 2 ${NEWER_RUNTIME}`,
  };
}

/** Returns the reason why the runtime handler cannot give a pod its own user namespace. */
export function userNamespaceProblem(
  features: EngineFeatures,
  handler: string | undefined,
): string | undefined {
  if (handlerFeatures(features, handler).userNamespaces) return undefined;
  const subject = handler === undefined ? 'runtime' : `RuntimeClass handler "${handler}"`;
  return (
    `can't set \`spec.hostUsers: false\`, ${subject} does not support user namespaces. ` +
    `Remove hostUsers, or install containerd 2 and runc 1.2 or newer ${NEWER_RUNTIME}`
  );
}

/** Returns the reason why the container's mounts cannot be as read-only as it requires. */
export function recursiveReadOnlyProblem(
  container: ContainerSpec,
  features: HandlerFeatures,
): string | undefined {
  const mount = container.volumeMounts?.find(({ recursiveReadOnly }) => recursiveReadOnly === 'Enabled');
  if (mount === undefined || features.recursiveReadOnly === true) return undefined;
  return (
    `failed to resolve recursive read-only mode: volume "${mount.name}" requested recursive read-only mode, but it is not ` +
    `supported by the runtime. Set recursiveReadOnly to IfPossible, or install containerd 2 ${NEWER_RUNTIME}`
  );
}

/**
 * Keeps `recursiveReadOnly` only if the runtime supports it. Such a mount must be private, or it could
 * receive writable submounts later.
 */
export function withRecursion({ recursiveReadOnly, ...mount }: Mount, features: HandlerFeatures): Mount {
  if (recursiveReadOnly === undefined || features.recursiveReadOnly !== true) return mount;
  return { ...mount, recursiveReadOnly, propagation: 'private' };
}
