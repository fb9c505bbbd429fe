import type { FlagSpec } from '../flags.ts';
import { parseGoBoolean } from '../flags.ts';
import type { MetricFamily } from '../metrics-text.ts';
import { FEATURE_GAPS } from './feature-gaps.ts';
import { type Feature, type FeatureSpec, KNOWN_FEATURES } from './known-features.ts';

const SPECS: ReadonlyMap<string, FeatureSpec> = new Map(Object.entries(KNOWN_FEATURES));
const STAGE_SWITCHES = { AllAlpha: 'ALPHA', AllBeta: 'BETA' } as const;

/** An error for a setting that matches no gate. The message names it. */
export class FeatureGateError extends Error {}

/** The enabled features: the defaults, overridden by settings such as `WatchList=false` and `AllAlpha=true`. */
export class FeatureGates {
  readonly #isOn: ReadonlyMap<string, boolean>;

  constructor(settings: readonly string[] = []) {
    const wanted = new Map(settings.map(readSetting));
    this.#isOn = new Map(
      [...SPECS].map(([name, { stage, isDefault, isLocked }]) => {
        const all = Object.entries(STAGE_SWITCHES).find(([, each]) => each === stage)?.[0];
        const byStage = all === undefined || isLocked ? undefined : wanted.get(all);
        return [name, wanted.get(name) ?? byStage ?? isDefault];
      }),
    );
  }

  enabled(feature: Feature): boolean {
    return this.#isOn.get(feature) === true;
  }

  get metrics(): MetricFamily {
    return {
      name: 'kubernetes_feature_enabled',
      help: '[BETA] This metric records the data about the stage and enablement of a k8s feature.',
      type: 'gauge',
      samples: [...this.#isOn].map(([name, isOn]) => ({
        labels: { name, stage: SPECS.get(name)?.stage ?? '' },
        value: isOn ? 1 : 0,
      })),
    };
  }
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

/** Returns a warning for each setting that has no effect in kubelab or that enables an incomplete feature. */
function gateWarnings(settings: readonly string[]): string[] {
  const gates = new FeatureGates(settings);
  const isIgnored = (name: string, { isDefault, switches }: FeatureSpec) =>
    switches === undefined && gates.enabled(name as Feature) !== isDefault;
  const wanted = new Map(settings.map(readSetting));
  return [...wanted].flatMap(([name, isOn]) => {
    const setting = `feature gate ${name}=${isOn}`;
    const spec = SPECS.get(name);
    if (spec === undefined) {
      const stage = STAGE_SWITCHES[name as keyof typeof STAGE_SWITCHES];
      const ignored = [...SPECS].filter(
        ([each, its]) => its.stage === stage && !wanted.has(each) && isIgnored(each, its),
      );
      return ignored.length === 0
        ? []
        : `${setting} has no effect on ${ignored.length} gates in kubelab's components`;
    }
    if (isIgnored(name, spec)) return `${setting} has no effect in kubelab's components`;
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
