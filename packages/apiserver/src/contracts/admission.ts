import {
  type FieldError,
  type ApiError,
  errors,
  type KubeObject,
  type Pod,
  type ResourceType,
  type StatusCause,
} from '@kubelab/api';
import type { ServedResource } from '@kubelab/api/server';
import type { User } from '../core/user.ts';
import type { Amendment } from '../objects/objects.ts';
import { throwIfNotAllowedToWait } from '../request/outside-waits.ts';
import type { TimeLimit } from '../request/time-limit.ts';
import type { RequestTracer } from '../trace/request-tracer.ts';
import { Round } from './round.ts';

type ManagedFields = KubeObject['metadata']['managedFields'];

/** The request attributes that are passed to admission plugins. */
export interface Attributes {
  readonly operation: 'CREATE' | 'UPDATE' | 'DELETE' | 'CONNECT';
  readonly resource: ServedResource;
  readonly subresource: string;
  readonly namespace: string;
  /** Empty for a create request whose name has not been generated yet. */
  readonly name: string;
  /** The request verb, as passed to authorizers. */
  readonly verb: string;
  /**
   * The object to be stored (or the body of the subresource, or the options of a connection). Plugins may
   * change it. Absent for DELETE.
   */
  readonly object: KubeObject | undefined;
  /** The query of the request. */
  readonly query: URLSearchParams;
  /** The stored object; absent for CREATE. */
  readonly old: KubeObject | undefined;
  /** `CreateOptions`, `UpdateOptions` or `DeleteOptions` of the request; undefined for a connection. */
  readonly options: () => Readonly<Record<string, unknown>> | undefined;
  /** Nothing is stored in a dry run, so plugins must not have lasting effects either. */
  readonly isDryRun: boolean;
  readonly user: User;
  readonly timeLimit: TimeLimit;
  readonly warn: (text: string) => void;
  /** Adds an annotation to the request's audit event. */
  readonly annotate: (key: string, value: string) => void;
  /** The original request, if these attributes were converted to another version of the resource. */
  readonly requested?: Attributes;
  readonly tracer?: RequestTracer | undefined;
  /** Access to the managed fields that the write will store, which are not part of `object`. */
  owners?: { entries(): ManagedFields; replace(entries: ManagedFields): void };
}

/**
 * Changes to other objects that must accompany a write. They are stored in the same transaction as the write,
 * so that they happen exactly once.
 */
export interface Charge {
  readonly amend: readonly Amendment[];
  /**
   * Called when the write has completed or failed, so that other writes that are waiting for it can continue.
   */
  settle(): void;
}

/**
 * An admission plugin. `admit` may mutate the object, and `validate` receives the final object. Either can
 * reject the write by throwing an ApiError.
 */
export interface AdmissionPlugin {
  /** Upstream's name, which `--enable-admission-plugins` uses. */
  readonly name: string;
  admit?(attributes: Attributes, round: Round): Promise<void> | void;
  validate?(attributes: Attributes): Promise<void> | void;
  /**
   * Only for guards: returns the fields that the user may not update. They are reported together with the
   * validation errors.
   */
  forbiddenFields?(attributes: Attributes): Promise<readonly FieldError[]>;
  /**
   * Returns extra changes, such as quota usage, to store in the write's transaction. Called after all
   * validation, and again if one of those keys was modified concurrently.
   */
  charge?(attributes: Attributes): Promise<Charge | undefined>;
}

/** Ends the name of every webhook configuration, policy and binding that comes from a file. */
export const STATIC_SUFFIX = '.static.k8s.io';

/** The `staticManifestsDir` of a plugin. */
export interface ManifestFolder {
  readonly plugin: string;
  readonly path: string;
  readonly types: readonly ResourceType[];
  /** Validates what the kind's rules do not, such as CEL expressions. */
  readonly problemsOf: (resource: string, object: object) => FieldError[];
  /** Replaces the objects that the plugin has from this folder. */
  readonly use: (objects: readonly KubeObject[]) => void;
}

export class Admission {
  readonly #mutating: readonly AdmissionPlugin[];
  readonly #validating: readonly AdmissionPlugin[];
  readonly #charging: readonly AdmissionPlugin[];

  constructor(plugins: readonly AdmissionPlugin[]) {
    this.#mutating = plugins.filter((plugin) => plugin.admit !== undefined);
    this.#validating = plugins.filter((plugin) => plugin.validate !== undefined);
    this.#charging = plugins.filter((plugin) => plugin.charge !== undefined);
  }

  async admit(attributes: Attributes): Promise<void> {
    const round = new Round();
    do {
      for (const plugin of this.#mutating) {
        // Most plugins return synchronously for most writes, so only await an actual promise.
        const pending = plugin.admit?.(attributes, round);
        if (pending instanceof Promise) await pending;
      }
    } while (round.beginSecond());
  }

  async validate(attributes: Attributes): Promise<void> {
    for (const plugin of this.#validating) {
      const pending = plugin.validate?.(attributes);
      if (pending instanceof Promise) await pending;
    }
    throwIfNotAllowedToWait();
    // Validation is the last step before a write, and webhooks can make it long.
    attributes.timeLimit.check();
  }

  /**
   * Returns the extra changes to store in the write's transaction. Only the ResourceQuota plugin produces
   * any.
   */
  async charge(attributes: Attributes): Promise<Charge | undefined> {
    for (const plugin of this.#charging) {
      const charge = await plugin.charge?.(attributes);
      if (charge !== undefined) return charge;
    }
    return undefined;
  }
}

/** Whether the request is for this resource of the core group, for example `isCore(attributes, 'pods')`. */
export function isCore({ resource }: Pick<Attributes, 'resource'>, plural: string): boolean {
  return resource.group === '' && resource.resource === plural;
}

/** Whether the request is for this core resource itself, and not for a subresource. */
export function isCoreObject(attributes: Attributes, plural: string): boolean {
  return isCore(attributes, plural) && attributes.subresource === '';
}

/**
 * Returns the pod that the request creates or updates. Returns undefined for other resources and for
 * subresources.
 */
export function writtenPod(attributes: Attributes): Pod | undefined {
  return isCoreObject(attributes, 'pods') ? (attributes.object as Pod | undefined) : undefined;
}

/** Builds the error for a request that a plugin rejects, in upstream's format. */
export function refused(attributes: Attributes, why: string, causes?: StatusCause[]): ApiError {
  return errors.forbidden(attributes.resource, shownName(attributes), why, causes);
}

/**
 * Returns the object name to use in messages, falling back to `generateName` if the name has not been
 * generated yet.
 */
export function shownName({ name, object }: Attributes): string {
  return name || object?.metadata?.name || object?.metadata?.generateName || 'Unknown';
}
