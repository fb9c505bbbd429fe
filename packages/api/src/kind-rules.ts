/**
 * The behaviour that is specific to one kind. The rules of built-in kinds are in `kinds/<group>/<kind>`, and
 * the API server builds those of a custom resource from its CRD. `steps/` has the logic that all kinds share,
 * and calls these rules for the rest.
 */
import type { Feature } from '@kubelab/component-base/known-features';
import type { FieldError } from './field-errors.ts';
import type {
  DeviceClass,
  Pod,
  ResourceClaim,
  ScopedResourceSelectorRequirement,
} from './generated/types.ts';
import type { DeepReadonly } from './helpers/deep-readonly.ts';
import type { TablePrinter } from './kinds/shared/table.ts';
import type { KubeObject } from './meta.ts';

/**
 * The hooks and settings of one kind. Hooks that return nothing modify the object in place. `old` is the
 * stored object that is being replaced, and is never modified.
 */
export interface KindRules<T extends KubeObject = KubeObject> {
  /** Whether the kind comes from a CustomResourceDefinition. */
  readonly isCustom?: boolean;
  /**
   * Whether strategic merge patches are supported. Default: true. Custom resources do not support them,
   * because their schemas do not say how to merge lists.
   */
  readonly hasMergeKeys?: boolean;
  /** Whether a PUT creates a missing object. */
  readonly allowsCreateOnUpdate?: boolean;
  /** Whether a PUT may leave out the resourceVersion. Default: true. */
  readonly allowsUnconditionalUpdate?: boolean;
  /**
   * Conversions for the versions whose fields differ from those of the storage version, keyed by apiVersion.
   */
  readonly conversions?: Readonly<Record<string, Conversion>>;
  /** The path of the pod spec within the object. */
  readonly podSpecPath?: string;

  applyDefaults?(object: T): void;
  /**
   * Returns the part of the object whose changes increment `metadata.generation`. Without this rule, the kind
   * has no generation.
   */
  desiredState?(object: T): unknown;
  /**
   * Returns the initial status of a new object, which replaces any status that the client sent. Default:
   * `{}`.
   */
  firstStatus?(object: T): unknown;
  /**
   * Sets timestamps that the client left out, such as a taint's `timeAdded`. Runs on every write, including
   * those to subresources.
   */
  stampTimes?(object: T, now: string, old: T | undefined): void;
  /** Whether those timestamps are defaults, which the client owns and admission sees. */
  readonly timesAreDefaults?: boolean;
  /** Whether a field that is dropped, because its feature gate is off, still increments the generation. */
  readonly countsDroppedFields?: boolean;
  prepareForCreate?(object: T): void;
  /** Prepares the object for an update of the main resource, as opposed to a subresource. */
  prepareForUpdate?(object: T, old: T): void;
  /** Metadata fields that a write to `status` cannot change or take ownership of. */
  readonly statusIgnores?: readonly ClientMetadata[];
  /**
   * The paths of the fields that nobody can own through a subresource, because the server resets them. The
   * key for the main resource is an empty string. Default: `spec` and `statusIgnores` for `status`, and
   * `status` for the main resource.
   */
  readonly resetFields?: Readonly<Record<string, readonly string[]>>;
  /**
   * For each subresource, a function that undoes the changes it does not allow, by copying those fields from
   * `old`. For `status`, the function runs in addition to the logic that all kinds share.
   */
  readonly subresources?: Readonly<Record<string, Method<[object: T, old: T], void>>>;

  /** Validates the object's name. By default, it must be a DNS subdomain. */
  nameErrors?(name: string): readonly string[];
  /** Whether a finalizer may have a name without a domain. */
  readonly acceptsAnyFinalizer?: boolean;
  /**
   * If true, an object without `spec` gets a single error for the missing spec, instead of errors for
   * individual fields.
   */
  readonly needsSpec?: boolean;
  /** Validates everything except the common metadata. */
  validate?(
    object: T,
    old: T | undefined,
    subresource: string | undefined,
    options: ValidationOptions,
  ): Iterable<FieldError>;
  /** Replaces `validate` for writes to the `status` and `approval` subresources. */
  validateStatus?(object: T, old: T, subresource: string, options: ValidationOptions): Iterable<FieldError>;
  /** Returns warnings about problems that do not make the object invalid. */
  warnings?(object: T, old: T | undefined): Iterable<string>;

  readonly deletion?: DeletionRules<T>;
  readonly scale?: ScaleRules<T> | undefined;
  readonly fields?: FieldRules<T>;
  readonly quota?: QuotaRules<T>;
  /** The columns of `kubectl get`. Default: name and time of creation. */
  readonly printer?: TablePrinter<T> | undefined;
}

export const CLIENT_METADATA = ['labels', 'annotations', 'finalizers', 'ownerReferences'] as const;
type ClientMetadata = (typeof CLIENT_METADATA)[number];

/**
 * A function type that is bivariant like a method, so that the rules of a specific kind are assignable to
 * `KindRules`.
 */
type Method<Arguments extends unknown[], Result> = { call(...args: Arguments): Result }['call'];

/**
 * Options for validation, such as what feature gates allow or forbid. If none are set, Kubernetes' defaults
 * apply.
 */
export interface ValidationOptions {
  /** If true, the amounts in a device's request policy are rounded up to integers. */
  readonly wholeCapacities?: boolean;
  /** Decides which of the errors that depend on a feature gate count. */
  readonly features?: { enabled(name: Feature): boolean };
  /** Compiles a CEL device selector. Returns the error, or undefined if the selector is valid. */
  readonly deviceSelectorProblem?: (
    expression: string,
  ) => { readonly invalid: string } | { readonly forbidden: string } | undefined;
  /** The server's current time, used to check that a certificate was issued recently. */
  readonly nowMs?: number;
  /**
   * Receives validation errors that are downgraded to warnings. This happens when an update leaves an already
   * stored invalid value unchanged.
   */
  readonly warn?: (text: string) => void;
}

export interface Conversion {
  /**
   * Neither `fromStored` nor `toStored` modifies its argument. The result may share nested objects with the
   * argument.
   */
  fromStored(object: KubeObject): KubeObject;
  toStored(object: KubeObject): KubeObject;
  /** Extra validation for objects that are created through this API version. */
  validateNew?(object: KubeObject): Iterable<FieldError>;
  /** Extra validation for updates through this API version. */
  validateUpdate?(object: KubeObject, old: KubeObject): Iterable<FieldError>;
}

export interface DeletionOptions {
  readonly gracePeriodSeconds?: number | undefined;
  readonly propagationPolicy?: string | undefined;
  /** The deprecated form of `propagationPolicy`: true means Orphan and false means Background. */
  readonly orphanDependents?: boolean | undefined;
}

export interface DeletionRules<T extends KubeObject = KubeObject> {
  /** Returns the reason why the named object must not be deleted, or undefined if it may be deleted. */
  refusal?(name: string): string | undefined;
  /**
   * `orphaned`: dependents are orphaned by default. `none`: the kind never has dependents, so it gets no
   * garbage collection finalizer.
   */
  readonly dependents?: 'orphaned' | 'none';
  /** The warning for a DELETE that specifies no propagation policy. */
  readonly warningWithoutPolicy?: string;
  /**
   * Returns the object's termination grace period in seconds. Without this rule, there is no grace period.
   */
  gracePeriod?(object: T, askedSeconds: number | undefined): number;
  /**
   * Marks the object as terminating, for kinds whose contents must be deleted first. The first DELETE only
   * stores the marked object. Later DELETE requests are handled as for any other kind.
   */
  mark?(object: T, deletionTimestamp: string, options: DeletionOptions): KubeObject;
  /** Whether something other than `metadata.finalizers` blocks the object's removal. */
  isHeld?(object: T): boolean;
  /** Whether a DELETE that removes the object returns the object instead of a Status. */
  readonly answersWithObject?: boolean;
}

/** The fields that the `scale` subresource reads and writes. */
export interface ScaleRules<T extends KubeObject = KubeObject> {
  read(object: T): { readonly wanted: number; readonly found: number; readonly selector: string };
  write(object: T, replicas: number): void;
  /** Returns the path of the replica count if the object lacks it. Only custom resources can. */
  missingField?(object: T): string | undefined;
  /**
   * If set, a NotFound error reports the resource as `<resource>/scale` in this API group, as upstream does
   * for some kinds.
   */
  readonly missingInGroup?: string | undefined;
}

/** The fields that field selectors can use, in addition to `metadata.name` and `metadata.namespace`. */
export type FieldRules<T extends KubeObject = KubeObject> = Readonly<
  Record<string, Method<[object: T], string | number | boolean | undefined>>
>;

/**
 * Looks up the other objects that are needed to compute a ResourceClaim's quota usage. Pods and claims come
 * from the claim's namespace.
 */
export interface RelatedObjects {
  deviceClasses(): readonly DeepReadonly<DeviceClass>[];
  claims(): readonly DeepReadonly<ResourceClaim>[];
  pod(name: string): DeepReadonly<Pod> | undefined;
}

/** How objects count against a ResourceQuota, in addition to `count/<resource>`. */
export interface QuotaRules<T extends KubeObject = KubeObject> {
  /** Whether objects of this kind count against a ResourceQuota. Default: true. */
  readonly isCounted?: boolean;
  /**
   * Whether a quota can also limit these objects by the plain resource name, such as `services` as well as
   * `count/services`.
   */
  readonly hasPlainName?: boolean;
  /** The subresource whose updates can increase quota usage. An empty string means the main resource. */
  readonly growsThrough?: string;
  usage?(object: DeepReadonly<T>, nowMs: number, related?: RelatedObjects): Record<string, string>;
  /** Whether `usage` can return an amount for this quota resource name. */
  concerns?(name: string): boolean;
  isInScope?(object: DeepReadonly<T>, scope: DeepReadonly<ScopedResourceSelectorRequirement>): boolean;
  /**
   * Checks that the object specifies the amounts that a quota requires. `names` are the quota's resource
   * names. Returns an error message if any amount is missing.
   */
  demand?(object: DeepReadonly<T>, names: readonly string[]): string | undefined;
}

/**
 * A resource that may have its own rules. If it has none, the rules of the built-in kind with the same name
 * apply.
 */
export interface WithRules {
  readonly rules?: KindRules | undefined;
}
