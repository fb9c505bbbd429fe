/** Reads and checks the setting that turns built-in add-ons on and off. Pure. */
import { UsageError } from '@kubelab/component-base';
import {
  ADDON_NAMES,
  type AddonSwitches,
  describeDriver,
  hasAddon,
  type LabConfig,
  type LabPlan,
  type LabRequest,
} from '@kubelab/lab/plan';
import { booleanOf } from '../../core/fields.ts';
import type { Tell } from '../../core/notices.ts';

/** Reads words such as `ingress=false`. A name without a value turns the add-on on. */
export function readAddons(words: readonly string[]): AddonSwitches {
  const entries = words.map((word) => {
    const [, name, value = 'true'] = /^([^=]*)(?:=(.*))?$/s.exec(word) ?? [];
    const isOn = booleanOf(value);
    if (isOn === undefined || !ADDON_NAMES.some((each) => each === name))
      throw new UsageError(
        `invalid add-on setting "${word}"`,
        `use NAME=true or NAME=false with any of ${ADDON_NAMES.join(', ')}`,
      );
    return [name, isOn];
  });
  return Object.fromEntries(entries) as AddonSwitches;
}

/** Returns the add-ons that the flag and the file name. */
const givenAddons = (words: readonly string[] | undefined, config: LabConfig): AddonSwitches => ({
  ...config.addons,
  ...readAddons(words ?? []),
});

/** Returns the lab's setting. An add-on that is not named keeps its state. */
export function chooseAddons(
  words: readonly string[] | undefined,
  config: LabConfig,
  current: LabPlan | undefined,
): AddonSwitches | undefined {
  const given = givenAddons(words, config);
  const addons = { ...current?.addons, ...given };
  if (given['gateway-api'] === true && !hasAddon({ ...(current ?? config), addons }, 'ingress'))
    throw new UsageError('the add-on gateway-api needs the add-on ingress', 'add "--addons ingress=true"');

  return Object.keys(addons).length === 0 ? undefined : addons;
}

/** Reports the add-ons that the user has turned on, but that the lab cannot run. */
export function checkAddons(
  words: readonly string[] | undefined,
  config: LabConfig,
  { driver, parts }: Pick<LabRequest, 'driver' | 'parts'>,
  tell: Tell,
): void {
  const given = givenAddons(words, config);
  // Their objects are still created, and hollow pods have nothing to serve.
  if ((given.ingress === true || given['gateway-api'] === true) && !describeDriver(driver).hasPodNetwork)
    tell('the nodes of this lab cannot serve Ingresses or Gateways');
  if (given.metrics === true && parts?.upstream?.apiserver !== undefined)
    tell.reject('the add-on metrics', "upstream's API server does not have it, so install metrics-server");
}
