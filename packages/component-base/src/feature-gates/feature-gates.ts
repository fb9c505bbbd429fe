import type { FlagSpec } from '../flags.ts';
import { parseGoBoolean } from '../flags.ts';
import { gauge, type Metrics } from '../metrics.ts';
import { FEATURE_GAPS } from './feature-gaps.ts';
import { type Feature, type FeatureSpec, KNOWN_FEATURES } from './known-features.ts';

const ENABLED = gauge(
  'kubernetes_feature_enabled',
  '[BETA] This metric records the data about the stage and enablement of a k8s feature.',
  ['name', 'stage'],
);

const SPECS: ReadonlyMap<string, FeatureSpec> = new Map(Object.entries(KNOWN_FEATURES));
const STAGE_SWITCHES = { AllAlpha: 'ALPHA', AllBeta: 'BETA' } as const;
const SWITCH_BY_STAGE = new Map<string, string>(
  Object.entries(STAGE_SWITCHES).map(([name, stage]) => [stage, name]),
);

/** An error for a setting that matches no gate. The message names it. */
export class FeatureGateError extends Error {}

/**
 * The enabled features: the defaults, overridden by settings such as `EnvFiles=false` and `AllAlpha=true`.
 */
export class FeatureGates {
  readonly #wanted: ReadonlyMap<string, boolean>;

  constructor(settings: readonly string[] = []) {
    this.#wanted = new Map(settings.map(readSetting));
  }

  enabled(feature: Feature): boolean {
    return this.#isOn(feature);
  }

  #isOn(name: string): boolean {
    const spec = SPECS.get(name);
    if (spec === undefined) return false;
    const all = SWITCH_BY_STAGE.get(spec.stage);
    const byStage = all === undefined || spec.isLocked ? undefined : this.#wanted.get(all);
    return this.#wanted.get(name) ?? byStage ?? spec.isDefault;
  }

  /** Sets `kubernetes_feature_enabled`. */
  readonly collect = (scrape: Metrics): void => {
    for (const [name, { stage }] of SPECS) scrape.set(ENABLED, { name, stage }, this.#isOn(name) ? 1 : 0);
  };
}

function readSetting(setting: string): readonly [name: string, isOn: boolean] {
  // Accept the prefix `kube:`, because `kube-apiserver --help` lists each feature gate with it.
  const [name = '', text] = setting
    .replace(/^kube:/, '')
    .split(/=(.*)/s, 2)
    .map((part) => part.trim());
  if (text === undefined) throw new FeatureGateError(`missing bool value for ${name}`);
  const isOn = parseGoBoolean(text);
  if (isOn === undefined)
    throw new FeatureGateError(`invalid value of ${name}=${text}, err: must be true or false`);
  if (Object.hasOwn(STAGE_SWITCHES, name)) return [name, isOn];
  const spec = SPECS.get(name);
  if (spec === undefined) throw new FeatureGateError(`unrecognized feature gate: ${name}`);
  if (spec.isLocked && isOn !== spec.isDefault)
    throw new FeatureGateError(
      `cannot set feature gate ${name} to ${isOn}, feature is locked to ${spec.isDefault}`,
    );
  return [name, isOn];
}

/** Returns the gates that the settings change, although kubelab's components do not follow them. */
export function gatesWithoutEffect(settings: readonly string[]): string[] {
  const gates = new FeatureGates(settings);
  return [...SPECS].flatMap(([name, { isDefault, switches }]) =>
    switches === undefined && gates.enabled(name as Feature) !== isDefault ? name : [],
  );
}

/** Returns a warning for each setting that has no effect in kubelab or that enables an incomplete feature. */
function gateWarnings(settings: readonly string[]): string[] {
  const withoutEffect = new Set(gatesWithoutEffect(settings));
  const wanted = new Map(settings.map(readSetting));
  return [...wanted].flatMap(([name, isOn]) => {
    const setting = `feature gate ${name}=${isOn}`;
    const spec = SPECS.get(name);
    if (spec === undefined) {
      const stage = STAGE_SWITCHES[name as keyof typeof STAGE_SWITCHES];
      const ignored = [...SPECS].filter(
        ([each, its]) => its.stage === stage && !wanted.has(each) && withoutEffect.has(each),
      );
      return ignored.length === 0
        ? []
        : `${setting} has no effect on ${ignored.length} gates in kubelab's components`;
    }
    if (withoutEffect.has(name)) return `${setting} has no effect in kubelab's components`;
    const gap = isOn ? FEATURE_GAPS[name] : undefined;
    return gap === undefined ? [] : `${setting} is not fully implemented in kubelab. ${gap}`;
  });
}

/** The `--feature-gates` flag, which all components share. */
export const featureGatesFlag = {
  'feature-gates': {
    type: 'list',
    default: [],
    description: 'features to turn on or off: Name=true,Other=false; AllAlpha and AllBeta set a whole stage',
    warnings: gateWarnings,
    check(settings) {
      try {
        settings.forEach(readSetting);
        return undefined;
      } catch (error) {
        if (error instanceof FeatureGateError) return error.message;
        throw error;
      }
    },
  },
} as const satisfies Record<string, FlagSpec>;
