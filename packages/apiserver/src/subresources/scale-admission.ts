import type { KubeObject, Scale } from '@kubelab/api';
import { Admission, type Attributes } from '../contracts/admission.ts';

/** Converts an object to a Scale, and a changed Scale back to the object. */
export interface ScaleView {
  scaleOf(object: KubeObject): Scale;
  write(object: KubeObject, replicas: number): void;
}

/**
 * Runs admission for a write to the `scale` subresource. The server writes the parent object, but webhooks
 * and policies see the Scale from the original request. As in upstream, admission rules for the parent
 * resource do not match this request.
 */
export class ScaleAdmission extends Admission {
  readonly #inner: Admission;
  readonly #view: ScaleView;

  constructor(inner: Admission, view: ScaleView) {
    super([]);
    this.#inner = inner;
    this.#view = view;
  }

  override async admit(attributes: Attributes): Promise<void> {
    const seen = this.#asScale(attributes);
    const before = replicasOf(seen.object);
    await this.#inner.admit(seen);
    const replicas = replicasOf(seen.object);
    if (attributes.object !== undefined && replicas !== undefined && replicas !== before)
      this.#view.write(attributes.object, replicas);
  }

  override validate(attributes: Attributes): Promise<void> {
    return this.#inner.validate(this.#asScale(attributes));
  }

  #asScale(attributes: Attributes): Attributes {
    const view = (object: KubeObject | undefined) =>
      object === undefined ? undefined : (this.#view.scaleOf(object) as unknown as KubeObject);
    return {
      ...attributes,
      subresource: 'scale',
      object: view(attributes.object),
      old: view(attributes.old),
    };
  }
}

function replicasOf(scale: KubeObject | undefined): number | undefined {
  return (scale as Scale | undefined)?.spec?.replicas;
}
