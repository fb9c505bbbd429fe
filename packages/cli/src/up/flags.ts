import type { Flags } from '@kubelab/component-base';
import { featureGatesFlag, KNOWN_FEATURES } from '@kubelab/component-base/feature-gates';
import { ADDON_NAMES, PARTS, SETTING_LIST, type SETTINGS, type SettingName } from '@kubelab/lab/plan';
import { toggle } from '../command.ts';
import { LIKE_NAMES } from './core/like-names.ts';

type SettingFlags = {
  readonly [S in (typeof SETTINGS)[SettingName] as S extends { flag: infer Flag extends string }
    ? Flag
    : never]: {
    readonly type: S extends { type: infer Type } ? Type : 'string';
    readonly description: string;
  };
};

/**
 * These flags have no defaults, so that the configuration file and an existing lab can supply the values that
 * the user does not give.
 */
const settingFlags = Object.fromEntries<object>(
  SETTING_LIST.flatMap(({ flag, type = 'string', values, description }) =>
    flag === undefined
      ? []
      : [[flag, { type, description, suggest: values, keepsCommas: flag.endsWith('-arg') }]],
  ),
) as SettingFlags;

/** The flags of `up`: those of the lab's settings, and those that only affect this command. */
export const UP_FLAGS = {
  config: {
    type: 'string',
    description:
      "a YAML file that describes the lab, in kubelab's, kind's or k3d's format (docs/configuration.md)",
  },
  like: {
    type: 'string',
    description:
      'create the cluster that a course assumes: minikube, docker-desktop or kubeadm; other settings override it',
    suggest: LIKE_NAMES,
  },
  ...settingFlags,
  upstream: { ...settingFlags.upstream, default: [], suggest: [...PARTS, 'all', 'none'] },
  addons: {
    ...settingFlags.addons,
    suggest: ADDON_NAMES.flatMap((name) => [`${name}=true`, `${name}=false`]),
  },
  'feature-gates': {
    ...featureGatesFlag['feature-gates'],
    suggest: Object.entries(KNOWN_FEATURES).flatMap(([name, { isDefault, isLocked }]) =>
      isLocked ? [] : `${name}=${!isDefault}`,
    ),
  },
  'allow-hollow': toggle('use hollow nodes without asking if this machine cannot run containers'),
  'merge-kubeconfig': toggle('add the lab to ~/.kube/config as its current context; "down" removes it again'),
  wait: {
    type: 'duration',
    description:
      'how long to wait for each of etcd, the nodes and DNS to be ready (default 3m per 1,000 nodes)',
  },
  yes: toggle('install missing programs without asking (-y)'),
} as const;

/** The parsed flags of `up`. Callers other than the `up` command set only the flags that they need. */
export type UpFlags = Partial<Flags<typeof UP_FLAGS>>;
