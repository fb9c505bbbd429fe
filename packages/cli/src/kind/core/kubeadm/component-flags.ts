/** Translates the `extraArgs` of the control plane components. Pure. */
import { FLAGS } from '@kubelab/apiserver/flags';
import { OTHER_FLAGS } from '@kubelab/apiserver/other-flags';
import type { FlagSpecs } from '@kubelab/component-base';
import { splitList } from '@kubelab/component-base/ip';
import { flagSpecs as controllerManagerFlags } from '@kubelab/controller-manager/flags';
import { etcdFlags } from '@kubelab/etcd-lite/flags';
import { isSetByLab, MEMBER_ADDRESS, type Part, PROGRAM_NAMES } from '@kubelab/lab/plan';
import { flags as schedulerFlags } from '@kubelab/scheduler/flags';
import { flagProblem } from '../../../core/kubelet-args.ts';
import { usableGates, usableRuntimeConfig } from '../switches.ts';
import { always, ignored, isLoggingFlag, NO_EFFECT, rejected, type Setting } from './settings.ts';

/** The flags of kubelab's own implementation of each component. */
export const SPECS: Readonly<Record<Part, FlagSpecs>> = {
  etcd: etcdFlags,
  apiserver: FLAGS,
  scheduler: schedulerFlags,
  'controller-manager': controllerManagerFlags,
};

/** Returns the value to pass to the component, if any. */
type FlagRule = (setting: Setting) => string | void;

const IS_MANAGED = 'kubelab manages this flag';
const MANAGED = rejected(IS_MANAGED);
/**
 * kind configurations set `--bind-address` so that Prometheus can scrape the component. A lab does not need
 * the flag, because pods can always reach the component.
 */
const BIND_ADDRESS = always(['0.0.0.0', '::'], MANAGED);
const GATES: FlagRule = (setting) => usableGates(splitList(setting.text), setting.tell, true).join(',');

const SERVING = (port: string, kubeconfig: string): Readonly<Record<string, FlagRule>> => ({
  'feature-gates': GATES,
  'bind-address': BIND_ADDRESS,
  'secure-port': always([port], MANAGED),
  kubeconfig: always([kubeconfig], MANAGED),
  'authentication-kubeconfig': always([kubeconfig], MANAGED),
  'authorization-kubeconfig': always([kubeconfig], MANAGED),
  profiling: always(['false'], ignored('the component has no Go profiler')),
});

const RULES: Readonly<Record<Part, Readonly<Record<string, FlagRule>>>> = {
  etcd: {
    'listen-metrics-urls'(setting) {
      const port = /^http:\/\/(?:0\.0\.0\.0|\[::\]):(\d+)$/.exec(setting.text)?.[1];
      if (port !== undefined) return `http://${MEMBER_ADDRESS}:${port}`;
      const why = 'etcd does not run on a node, so only http://0.0.0.0:PORT works';
      // kubeadm's default only serves the probes of etcd's own pod.
      return setting.text === 'http://127.0.0.1:2381' ? setting.ignore(why) : setting.reject(why);
    },
    'wal-dir': ignored(IS_MANAGED),
  },
  apiserver: {
    'feature-gates': GATES,
    'runtime-config': (setting) => usableRuntimeConfig(splitList(setting.text), setting.tell).join(','),
    'bind-address': BIND_ADDRESS,
    'secure-port': always(['6443'], MANAGED),
    'cert-dir': MANAGED,
    'oidc-issuer-url'({ text, tell }) {
      if (/^https:\/\/(localhost|127\.0\.0\.1)\b/.test(text))
        tell(`the API server does not run on a node, so it may not reach ${text}`);
      return text;
    },
    'allow-privileged': always(['true'], (setting) => setting.refuse('privileged pods cannot be turned off')),
    'audit-log-path': ({ text }) => (/^\/dev\/std(out|err)$/.test(text) ? '-' : text),
  },
  scheduler: SERVING('10259', '/etc/kubernetes/scheduler.conf'),
  'controller-manager': {
    ...SERVING('10257', '/etc/kubernetes/controller-manager.conf'),
    'cluster-name': NO_EFFECT,
    // Accept both an empty value and `external`. Upstream's controller manager runs the same controllers for
    // both values, because it has no built-in cloud controllers.
    'cloud-provider': always(['', 'external'], (setting) => setting.fail('expected "external"')),
  },
};

/** Matches the flags that affect access control. */
const ACCESS_FLAG = /auth|admission|encryption|^oidc-|^service-account-/;

/**
 * Flags that the API server accepts but does not implement. Each function reports whether the given value
 * asks for stricter behaviour than the server has.
 */
const RESTRICTS: Readonly<Record<string, (value: string) => boolean>> = {
  'tls-min-version': (value) => !/^(VersionTLS1[012])?$/.test(value),
  'egress-selector-config-file': (value) => value !== '',
};

/**
 * Returns the flag value to pass to kubelab's component. If the flag is not passed on, returns undefined and
 * reports it where necessary.
 */
export function componentFlag(part: Part, setting: Setting): string | undefined {
  const { key: name, text } = setting;
  if (isLoggingFlag(name)) return undefined;
  if (Object.hasOwn(RULES[part], name)) return RULES[part][name]?.(setting) ?? undefined;
  if (isSetByLab(part, name)) return setting.reject(IS_MANAGED);
  const argv = [`--${name}=${text}`];
  if (Object.hasOwn(SPECS[part], name)) {
    const problem = flagProblem(SPECS[part], argv);
    return problem === undefined ? text : setting.fail(problem.message, problem.hint);
  }
  const other = part === 'apiserver' && Object.hasOwn(OTHER_FLAGS, name) ? OTHER_FLAGS[name] : undefined;
  if (other !== undefined) {
    if (other.check?.([text]) === undefined) return undefined;
    return RESTRICTS[name]?.(text) === true
      ? setting.refuse(other.description)
      : setting.reject(other.description);
  }
  const why = `kubelab's ${PROGRAM_NAMES[part]} does not have this flag`;
  const hint = flagProblem(SPECS[part], argv)?.hint;
  if (part === 'apiserver' && ACCESS_FLAG.test(name)) return setting.refuse(why, hint);
  return setting.reject(hint === undefined ? why : `${why}; ${hint}`);
}
