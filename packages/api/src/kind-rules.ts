/**
 * Everything that is particular to one kind. The built-in kinds have their rules in `kinds/<group>/<kind>`, and the API server makes those
 * of a custom resource from its definition. `steps/` does what is the same for all kinds, and asks these rules for the rest.
 */
import type { Feature } from '@kubelab/component-base/feature-gates';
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

/** Functions that return nothing change the object in place. `old` is the stored object that it replaces, and is never changed. */
export interface KindRules<T extends KubeObject = KubeObject> {
  /** Whether the kind comes from a CustomResourceDefinition. */
  readonly isCustom?: boolean;
  /** Whether `strategic` patches are supported. Default: true. The schema of a custom resource does not say how to merge lists. */
  readonly hasMergeKeys?: boolean;
  /** Whether a PUT creates a missing object. */
  readonly allowsCreateOnUpdate?: boolean;
  /** Whether a PUT may leave out the resourceVersion. Default: true. */
  readonly allowsUnconditionalUpdate?: boolean;
  /** The versions whose fields differ from those of the stored one, by apiVersion. */
  readonly conversions?: Readonly<Record<string, Conversion>>;
  /** Where the object has the spec of a pod. */
  readonly podSpecPath?: string;
  /** The fields that are dropped while their gate is off. `[]` stands for each element of a list, `{}` for each value of a map. */
  readonly gatedFields?: Readonly<Partial<Record<Feature, readonly string[]>>>;

  applyDefaults?(object: T): void;
  /** The part whose changes `metadata.generation` counts. Without this rule, the kind has no generation. */
  desiredState?(object: T): unknown;
  /** The status of a new object, whatever its creator has written. Default: `{}`. */
  firstStatus?(object: T): unknown;
  /** Sets the time of taints that have none. */
  stampTaints?(object: T, now: string, old: T | undefined): void;
  prepareForCreate?(object: T): void;
  /** Prepares an update of the object itself. */
  prepareForUpdate?(object: T, old: T): void;
  /** The metadata that a write to `status` can neither change nor own. */
  readonly statusIgnores?: readonly ClientMetadata[];
  /** For each subresource, takes from `old` what it may not change. `status` only has to add to the common rule. */
  readonly subresources?: Readonly<Record<string, Method<[object: T, old: T], void>>>;

  /** Default: names are DNS subdomains. */
  nameErrors?(name: string, options: ValidationOptions): readonly string[];
  /** Whether a finalizer may have a name without a domain. */
  readonly acceptsAnyFinalizer?: boolean;
  /** If true, an object without `spec` gets that one error, and its fields are not checked. */
  readonly needsSpec?: boolean;
  /** Validates everything except the common metadata. */
  validate?(
    object: T,
    old: T | undefined,
    subresource: string | undefined,
    options: ValidationOptions,
  ): Iterable<FieldError>;
  /** Takes the place of `validate` for what is written through `status` or `approval`. */
  validateStatus?(object: T, old: T, subresource: string, options: ValidationOptions): Iterable<FieldError>;
  /** Problems that are accepted. */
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

/** A function with the type of a method. Only so can the rules of one kind stand where those of any kind are expected. */
type Method<Arguments extends unknown[], Result> = { call(...args: Arguments): Result }['call'];

/** Fields that a feature gate allows or forbids. Without any, Kubernetes' defaults apply. */
export interface ValidationOptions {
  /** Autoscalers may have `minReplicas: 0`. */
  readonly allowsScaleToZero?: boolean;
  /** Names of Services begin with a letter. */
  readonly strictServiceNames?: boolean;
  /** Compiles an expression that selects devices, and returns what is wrong with it. */
  readonly deviceSelectorProblem?: (
    expression: string,
  ) => { readonly invalid: string } | { readonly forbidden: string } | undefined;
  /** The server's time, for certificates that must be new. */
  readonly nowMs?: number;
  /** Receives the errors that are tolerated because the update does not change the invalid value. */
  readonly warn?: (text: string) => void;
}

export interface Conversion {
  /** Neither function changes its argument. The result may share parts with it. */
  fromStored(object: KubeObject): KubeObject;
  toStored(object: KubeObject): KubeObject;
  /** Additional rules of this version for new objects. */
  validateNew?(object: KubeObject): Iterable<FieldError>;
}

export interface DeletionOptions {
  readonly gracePeriodSeconds?: number | undefined;
  readonly propagationPolicy?: string | undefined;
  /** The deprecated form of Orphan (true) and Background (false). */
  readonly orphanDependents?: boolean | undefined;
}

export interface DeletionRules<T extends KubeObject = KubeObject> {
  /** Returns the reason if the cluster cannot do without the object of this name. */
  refusal?(name: string): string | undefined;
  /** `orphaned`: by default, as before garbage collection existed. `none`: there are never any, so no finalizer is added for them. */
  readonly dependents?: 'orphaned' | 'none';
  /** For a client that names no propagation policy. */
  readonly warningWithoutPolicy?: string;
  /** The seconds that the object gets to end. Without this rule it gets none. */
  gracePeriod?(object: T, askedSeconds: number | undefined): number;
  /** For kinds whose content is deleted first. Their first DELETE only stores the result, and later ones follow the common rules. */
  mark?(object: T, deletionTimestamp: string, options: DeletionOptions): KubeObject;
  /** Whether something other than `metadata.finalizers` keeps the object. */
  isHeld?(object: T): boolean;
  /** Whether a DELETE that removes the object answers with it, and not with a Status. */
  readonly answersWithObject?: boolean;
}

/** The fields that the `scale` subresource reads and writes. */
export interface ScaleRules<T extends KubeObject = KubeObject> {
  read(object: T): { readonly wanted: number; readonly found: number; readonly selector: string };
  write(object: T, replicas: number): void;
  /** If set, a read of a missing object reports `<resource>/scale` of this group as missing. Upstream's kinds differ in this. */
  readonly missingInGroup?: string | undefined;
}

/** Selectable fields by their names in selectors, besides `metadata.name` and `metadata.namespace`. */
export type FieldRules<T extends KubeObject = KubeObject> = Readonly<
  Record<string, Method<[object: T], string | number | boolean | undefined>>
>;

/** The other objects that the usage of a ResourceClaim depends on. Pods and claims are those of its namespace. */
export interface RelatedObjects {
  deviceClasses(): readonly DeepReadonly<DeviceClass>[];
  claims(): readonly DeepReadonly<ResourceClaim>[];
  pod(name: string): DeepReadonly<Pod> | undefined;
}

/** How objects count for a ResourceQuota, besides as `count/<resource>`. */
export interface QuotaRules<T extends KubeObject = KubeObject> {
  /** Default: true. */
  readonly isCounted?: boolean;
  /** Whether objects are also counted by the plain name of their resource. */
  readonly hasPlainName?: boolean;
  /** The subresource whose updates can increase the usage; empty for the object itself. */
  readonly growsThrough?: string;
  usage?(object: DeepReadonly<T>, nowMs: number, related?: RelatedObjects): Record<string, string>;
  /** Whether `usage` may have this name. */
  concerns?(name: string): boolean;
  isInScope?(object: DeepReadonly<T>, scope: DeepReadonly<ScopedResourceSelectorRequirement>): boolean;
  /** Says what the object lacks to be counted by these names. */
  demand?(object: DeepReadonly<T>, names: readonly string[]): string | undefined;
}

/** A resource that may bring its rules with it. If it does not, they are those of the built-in kind of its name. */
export interface WithRules {
  readonly rules?: KindRules | undefined;
}
