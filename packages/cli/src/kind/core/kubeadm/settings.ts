/**
 * Finds the settings that patches have changed in a generated kubeadm document, and defines the rules that
 * translate them. Pure.
 */
import { isDeepStrictEqual } from 'node:util';
import { UsageError } from '@kubelab/component-base';
import { flagValue } from '../../../core/fields.ts';
import type { Tell } from '../../../core/notices.ts';
import { argsMap, type DocumentKind, type Documents, isArgsKey, isTree } from './documents.ts';

/**
 * Matches the flags and fields that only tune performance, the startup of kubeadm, or where its images come
 * from.
 */
const TUNING = new RegExp(
  [
    '^(kube-?api-?(qps|burst)|concurrent-.*-syncs|delete-collection-workers|http2-max-streams.*|.*watch-cache.*)$',
    '^(audit-(log|webhook)-(batch-.*|compress|mode)|etcd-.*-(timeout|interval|period)|lease-reuse-.*|.*profiling)$',
    '^(kubelet-preferred-address-types|enable-aggregator-routing|permit-.*-sharing|oom-?score-?adj|maxPerCore)$',
    '^(timeoutForControlPlane|imageRepository|clusterName)$',
  ].join('|'),
  'i',
);

export class Setting {
  readonly kind: DocumentKind;
  readonly keys: readonly string[];
  readonly value: unknown;
  readonly tell: Tell;

  constructor(kind: DocumentKind, keys: readonly string[], value: unknown, tell: Tell) {
    [this.kind, this.keys, this.value, this.tell] = [kind, keys, value, tell];
  }

  get name(): string {
    return `kubeadmConfigPatches: ${this.keys.join('.')} of ${this.kind}`;
  }

  /** The last element of `keys`. For a flag, this is the flag's name. */
  get key(): string {
    return this.keys.at(-1) ?? '';
  }

  get text(): string {
    return typeof this.value === 'string' ? flagValue(this.value) : this.fail('expected a string');
  }

  get list(): readonly unknown[] {
    return Array.isArray(this.value) ? this.value : this.fail('expected a list');
  }

  /** For a flag, one setting for each time that it is given. */
  get occurrences(): Setting[] {
    return [this.value].flat().map((value) => new Setting(this.kind, this.keys, value, this.tell));
  }

  /** For a setting that cannot matter in a lab. */
  ignore(why: string): undefined {
    this.tell(`${this.name} is ignored: ${why}`);
  }

  /** For a setting that kubelab cannot apply. */
  reject(why: string): undefined {
    return TUNING.test(this.key) ? this.ignore(why) : this.tell.reject(this.name, why);
  }

  fail(why: string, hint?: string): never {
    throw new UsageError(`${this.name}: ${why}`, hint);
  }

  /** Rejects a security restriction that kubelab cannot enforce. */
  refuse(why: string, hint = 'remove the setting to create the cluster without it'): never {
    return this.fail(`${why}, so the cluster would be less restricted than the file describes`, hint);
  }
}

export type Rule = (setting: Setting) => void;
/**
 * Maps the path of a setting to its rule. The rule is called with the whole value at that path. A path such
 * as `a.b.*` matches each key below `a.b` that has no more specific rule.
 */
export type Rules = Readonly<Record<string, Rule>>;

/** A no-op rule for settings that only tune logging, or that only affect kubeadm itself. */
export const NO_EFFECT: Rule = () => undefined;

export const ignored =
  (why: string): Rule =>
  (setting) =>
    setting.ignore(why);

export const rejected =
  (why: string): Rule =>
  (setting) =>
    setting.reject(why);

/**
 * Returns a rule for a setting that cannot be changed in kubelab. The rule accepts `values`, which describe
 * what kubelab does anyway. Any other value is passed to `otherwise`.
 */
export const always =
  (values: readonly string[], otherwise: Rule): Rule =>
  (setting) => {
    if (!values.includes(setting.text)) otherwise(setting);
  };

export const NO_EQUIVALENT = rejected('kubelab has no equivalent');

/**
 * Calls a rule for each setting that patches have added or changed. `otherwise` is called for settings
 * without a rule, and `removed` for settings that patches have removed.
 */
export function translate(
  kind: DocumentKind,
  { generated, patched, tell }: Comparison,
  rules: Rules,
  otherwise: Rule = NO_EQUIVALENT,
  removed: Rule = rejected("removing it does not change kubelab's default"),
): void {
  const ruleAt = (keys: readonly string[]) => {
    const path = [keys, [...keys.slice(0, -1), '*']].map((each) => each.join('.'));
    return rules[path.find((each) => Object.hasOwn(rules, each)) ?? ''];
  };
  const visit = (keys: readonly string[], before: unknown, after: unknown): void => {
    if (isDeepStrictEqual(before, after)) return;
    if (after === undefined || after === null)
      return (before ?? '') === '' ? undefined : removed(new Setting(kind, keys, after, tell));
    const rule = ruleAt(keys);
    const isArgs = isArgsKey(keys.at(-1) ?? '');
    if (rule !== undefined || !(isArgs || isTree(after)))
      return (rule ?? otherwise)(new Setting(kind, keys, after, tell));
    const [old, current] = [argsMap(before), argsMap(after)];
    for (const key of Object.keys({ ...current, ...old })) visit([...keys, key], old[key], current[key]);
  };
  visit([], generated[kind], patched[kind]);
}

export interface Comparison {
  readonly generated: Documents;
  readonly patched: Documents;
  readonly tell: Tell;
}

export function valueAt(tree: unknown, keys: readonly string[]): unknown {
  return keys.reduce((value, key) => argsMap(value)[key], tree);
}

/** Reports whether a flag of a Kubernetes component or etcd only tunes logging. */
export function isLoggingFlag(name: string): boolean {
  return /^(v|vmodule|logger|logging-format|(also)?logtostderr|stderrthreshold|log[-_].*)$/.test(name);
}
