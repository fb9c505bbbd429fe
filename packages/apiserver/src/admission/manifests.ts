/** Holds the webhook configurations and policies that come from files instead of the API. */
import {
  type KubeObject,
  MutatingAdmissionPolicy,
  MutatingAdmissionPolicyBinding,
  MutatingWebhookConfiguration,
  type ResourceType,
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
  ValidatingWebhookConfiguration,
} from '@kubelab/api';
import { errorMessage } from '@kubelab/component-base';
import type { Context } from '../context.ts';
import { PARTS } from '../optional/parts.ts';
import { problemsOf } from './policies/configuration.ts';

/** The kinds that the folder of each plugin may contain. */
const TYPES: Readonly<Record<string, readonly ResourceType[]>> = {
  MutatingAdmissionPolicy: [MutatingAdmissionPolicy, MutatingAdmissionPolicyBinding],
  MutatingAdmissionWebhook: [MutatingWebhookConfiguration],
  ValidatingAdmissionPolicy: [ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding],
  ValidatingAdmissionWebhook: [ValidatingWebhookConfiguration],
};

export class Manifests {
  readonly #byKind = new Map<string, readonly KubeObject[]>();

  list<T extends KubeObject>({ kind }: ResourceType<T>): readonly T[] {
    return (this.#byKind.get(kind) ?? []) as readonly T[];
  }

  /** Loads each plugin's folder and follows its changes. Rejects if a folder is invalid. */
  async follow(folders: Readonly<Record<string, string>>, context: Context<object>): Promise<void> {
    for (const [plugin, types] of Object.entries(TYPES)) {
      const path = folders[plugin];
      if (path === undefined) continue;
      const use = (objects: readonly KubeObject[]) => {
        for (const { kind } of types)
          this.#byKind.set(
            kind,
            objects.filter((object) => object.kind === kind),
          );
      };

      try {
        if (!context.features.enabled('ManifestBasedAdmissionControlConfig'))
          throw new Error('staticManifestsDir requires the ManifestBasedAdmissionControlConfig feature gate');
        for (const part of PARTS)
          await part.followManifests?.({ plugin, path, types, problemsOf, use }, context);
      } catch (cause) {
        throw new Error(`--admission-control-config-file: ${plugin}: ${errorMessage(cause)}`, { cause });
      }
    }
  }
}
