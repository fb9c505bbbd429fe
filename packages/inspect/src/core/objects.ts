/**
 * The fields of Kubernetes objects that the dashboard uses. The types are structural, so they fit both parsed
 * JSON and the client library's objects, and they keep the schema tables out of the browser bundle.
 */
import type * as api from '@kubelab/api';

export interface Meta {
  readonly name: string;
  readonly namespace?: string | undefined;
  readonly uid?: string | undefined;
  readonly resourceVersion?: string | undefined;
  readonly creationTimestamp?: string | null | undefined;
  readonly deletionTimestamp?: string | null | undefined;
  readonly labels?: Readonly<Record<string, string>> | undefined;
  readonly annotations?: Readonly<Record<string, string>> | undefined;
  readonly ownerReferences?: readonly api.OwnerReference[] | undefined;
}

export type Condition = Readonly<api.PodCondition>;
export type ContainerStatusLike = api.DeepReadonly<Pick<api.ContainerStatus, 'name' | 'state'>>;

export interface PodLike {
  readonly metadata: Meta;
  readonly spec?: PodSpecLike | undefined;
  readonly status?: PodStatusLike | undefined;
}

type ContainerLike = Readonly<Pick<api.Container, 'name' | 'image' | 'restartPolicy'>>;

interface PodSpecLike extends Readonly<Pick<api.PodSpec, 'nodeName' | 'schedulerName'>> {
  readonly containers?: readonly ContainerLike[] | undefined;
  readonly initContainers?: readonly ContainerLike[] | undefined;
}

interface PodStatusLike extends api.DeepReadonly<Pick<api.PodStatus, 'phase' | 'reason' | 'conditions'>> {
  readonly containerStatuses?: readonly ContainerStatusLike[] | undefined;
  readonly initContainerStatuses?: readonly ContainerStatusLike[] | undefined;
}

export interface NodeLike {
  readonly metadata: Meta;
  readonly spec?: api.DeepReadonly<api.NodeSpec> | undefined;
  readonly status?: { readonly conditions?: readonly Condition[] | undefined } | undefined;
}

export interface EndpointSliceLike {
  readonly metadata: Meta;
  readonly endpoints?:
    | readonly api.DeepReadonly<Pick<api.Endpoint, 'conditions' | 'targetRef'>>[]
    | null
    | undefined;
}

/**
 * Returns a key that is unique among objects of the same kind: the UID, or `namespace/name` if there is no
 * UID.
 */
export function keyOf({ metadata }: { readonly metadata: Meta }): string {
  return metadata.uid ?? `${metadata.namespace ?? ''}/${metadata.name}`;
}
