/** Rules that a custom resource has of its own. For built-in kinds they are in tables. */
import type { FieldError } from './field-errors.ts';
import type { KubeObject } from './meta.ts';
import type { TablePrinter } from './kinds/shared/table.ts';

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
}

export interface KindRules {
  /** Whether `strategic` patches are supported. The schema of a custom resource does not say how to merge lists. */
  readonly hasMergeKeys: boolean;
  /** Whether a PUT may leave out the resourceVersion. */
  readonly allowsUnconditionalUpdate?: boolean;
  applyDefaults?(object: KubeObject): void;
  prepareForCreate?(object: KubeObject): void;
  prepareForUpdate?(object: KubeObject, old: KubeObject, subresource: string | undefined): void;
  /** Changes the object before its first DELETE is processed. */
  prepareForDelete?(object: KubeObject): void;
  /** Validates everything except the common metadata. */
  validate?(
    object: KubeObject,
    old: KubeObject | undefined,
    subresource: string | undefined,
    options: ValidationOptions,
  ): readonly FieldError[];
  /** Problems that are accepted. Default: finalizers without a domain. */
  warnings?(object: KubeObject, old: KubeObject | undefined): Iterable<string>;
  /** Default: name and age. */
  readonly printer?: TablePrinter<KubeObject> | undefined;
  /** The fields that the `scale` subresource reads and writes. */
  readonly scale?: ScaleRules | undefined;
  /** Selectable fields by their names in selectors. */
  readonly fields?: Readonly<Record<string, (object: KubeObject) => string | undefined>>;
}

export interface ScaleRules {
  read(object: KubeObject): { readonly wanted: number; readonly found: number; readonly selector: string };
  write(object: KubeObject, replicas: number): void;
}

/** A resource that may have rules of its own. */
export interface WithRules {
  readonly rules?: KindRules | undefined;
}
