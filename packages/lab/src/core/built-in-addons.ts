/** The built-in add-ons that `up --addons` turns on and off. Pure. */
import { hasKindObjects, type KindAddons } from './kind-addons.ts';

export const ADDON_NAMES = ['load-balancer', 'ingress', 'gateway-api', 'metrics', 'storage'] as const;
export type AddonName = (typeof ADDON_NAMES)[number];

/** The add-ons that the user has turned on or off. The others have the lab's default. */
export type AddonSwitches = { readonly [N in AddonName]?: boolean | undefined };

export function hasAddon(
  lab: KindAddons & { readonly addons?: AddonSwitches | undefined },
  name: AddonName,
): boolean {
  const chosen = lab.addons?.[name];
  if (name === 'storage') return chosen ?? true;
  // The ingress controller serves the Gateways.
  if (name === 'gateway-api') return chosen !== false && hasAddon(lab, 'ingress');
  return chosen ?? !hasKindObjects(lab);
}

/**
 * Reports whether the user has turned off the ingress controller or its Gateway API, whose objects then have
 * to be removed.
 */
export function hasIngressOff({ addons }: { readonly addons?: AddonSwitches | undefined }): boolean {
  return addons?.ingress === false || addons?.['gateway-api'] === false;
}
