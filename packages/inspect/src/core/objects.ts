/**
 * The fields of Kubernetes objects that the dashboard uses. The types are structural, so they fit both parsed JSON and the client library's
 * objects, and they keep the schema tables out of the browser bundle.
 */
export interface Meta {
  readonly name: string;
  readonly namespace?: string | undefined;
  readonly uid?: string | undefined;
  readonly resourceVersion?: string | undefined;
  readonly creationTimestamp?: string | null | undefined;
  readonly deletionTimestamp?: string | null | undefined;
  readonly labels?: Readonly<Record<string, string>> | undefined;
  readonly annotations?: Readonly<Record<string, string>> | undefined;
  readonly ownerReferences?: readonly OwnerReference[] | undefined;
}

export interface OwnerReference {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  readonly uid: string;
  readonly controller?: boolean | undefined;
}

export interface Condition {
  readonly type: string;
  readonly status: string;
  readonly reason?: string | undefined;
  readonly message?: string | undefined;
  readonly lastTransitionTime?: string | null | undefined;
}

export interface PodLike {
  readonly metadata: Meta;
  readonly spec?:
    | { readonly nodeName?: string | undefined; readonly schedulerName?: string | undefined }
    | undefined;
  readonly status?:
    | {
        readonly phase?: string | undefined;
        readonly reason?: string | undefined;
        readonly conditions?: readonly Condition[] | undefined;
        readonly containerStatuses?: readonly ContainerStatusLike[] | undefined;
        readonly initContainerStatuses?: readonly ContainerStatusLike[] | undefined;
      }
    | undefined;
}

export interface ContainerStatusLike {
  readonly name: string;
  readonly state?:
    | {
        readonly waiting?: { readonly reason?: string | undefined } | undefined;
        readonly terminated?:
          | { readonly reason?: string | undefined; readonly exitCode?: number | undefined }
          | undefined;
      }
    | undefined;
}

export interface NodeLike {
  readonly metadata: Meta;
  readonly spec?:
    | {
        readonly unschedulable?: boolean | undefined;
        readonly taints?: readonly { readonly key: string; readonly effect: string }[] | undefined;
      }
    | undefined;
  readonly status?: { readonly conditions?: readonly Condition[] | undefined } | undefined;
}

export interface EndpointSliceLike {
  readonly metadata: Meta;
  readonly endpoints?:
    | readonly {
        readonly conditions?: { readonly ready?: boolean | undefined } | undefined;
        readonly targetRef?: { readonly uid?: string | undefined } | undefined;
      }[]
    | null
    | undefined;
}

/** Identifies an object among those of its kind. */
export function keyOf({ metadata }: { readonly metadata: Meta }): string {
  return metadata.uid ?? `${metadata.namespace ?? ''}/${metadata.name}`;
}
