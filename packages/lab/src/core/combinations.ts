/**
 * Which settings of `kubelab up` work together. `kubelab kind`, the lessons and the manual read this table
 * too. Pure.
 */
import type { SettingValues } from './up-settings.ts';

/** A setting that is undefined has not been chosen yet, and conflicts with nothing. */
export interface Choices
  extends Pick<
    SettingValues,
    'driver' | 'runtime' | 'init' | 'controlPlane' | 'light' | 'cni' | 'etcd' | 'apiservers'
  > {
  /** Whether any component runs from an upstream binary. */
  readonly upstream?: boolean | undefined;
  /** Whether the lab uses an external etcd. */
  readonly store?: boolean | undefined;
}
export type Choice = keyof Choices;

export interface Requirement {
  readonly when: Choices;
  /** The setting that `when` restricts, followed by its allowed values. */
  readonly needs: { [C in Choice]-?: readonly [C, ...NonNullable<Choices[C]>[]] }[Choice];
  readonly message: (choices: Choices) => string;
  readonly hint: string;
}

/** The settings that change the defaults of others. A later entry overrides an earlier one. */
export const IMPLIED_DEFAULTS: readonly (readonly [when: Choices, defaults: SettingValues])[] = [
  [{ light: true }, { driver: 'hollow', timings: 'light', nodes: 1, etcd: 1, apiservers: 1 }],
  [{ cni: 'none' }, { runtime: 'containerd' }],
  [{ init: 'systemd' }, { driver: 'docker', runtime: 'containerd', timings: 'repair' }],
];

const oneInLightContainer = (choice: 'etcd' | 'apiservers'): Requirement => ({
  when: { light: true, driver: 'docker' },
  needs: [choice, 1],
  message: () => 'a light lab with the docker driver can have only one etcd member and one API server',
  hint: 'use "--driver netns" or "--driver hollow" for more',
});

const hostProcesses = (when: Choices, what: string): Requirement[] => [
  {
    when,
    needs: ['driver', 'netns', 'hollow'],
    message: () => `the docker driver runs components in containers, so it cannot use ${what}`,
    hint: 'use "--driver netns" or "--driver hollow"',
  },
  {
    when,
    needs: ['controlPlane', 'processes'],
    message: () => `a control plane that runs as pods cannot use ${what}`,
    hint: 'remove "--control-plane pods"',
  },
];

/** If several requirements are not met, the first one is reported. */
export const REQUIREMENTS: readonly Requirement[] = [
  {
    when: { light: true },
    needs: ['controlPlane', 'processes'],
    message: () => 'the control plane of a light lab is one process, so it cannot run as pods',
    hint: 'use either a light lab or "--control-plane pods"',
  },
  oneInLightContainer('etcd'),
  oneInLightContainer('apiservers'),
  {
    when: { init: 'systemd' },
    needs: ['driver', 'docker'],
    message: ({ driver }) =>
      `"--init systemd" is not supported by the ${driver} driver, because each node has to be a container`,
    hint: 'use "--driver docker"',
  },
  {
    when: { init: 'systemd' },
    needs: ['runtime', 'containerd'],
    message: () => '"--init systemd" requires containerd',
    hint: 'use "--runtime containerd"',
  },
  {
    when: { cni: 'none' },
    needs: ['driver', 'docker', 'netns'],
    message: () =>
      '"--cni none" (disableDefaultCNI) requires real nodes, because hollow nodes cannot run a CNI plugin',
    hint: 'use "--driver docker" or "--driver netns"',
  },
  {
    when: { cni: 'none' },
    needs: ['runtime', 'containerd', 'crio'],
    message: () =>
      '"--cni none" (disableDefaultCNI) requires containerd, because the Docker runtime does not use CNI plugins',
    hint: 'use "--runtime containerd"',
  },
  {
    when: { controlPlane: 'pods' },
    needs: ['driver', 'docker', 'netns'],
    message: () => 'hollow nodes run no containers, so they cannot run the control plane',
    hint: 'use "--driver docker" or "--driver netns"; without "--control-plane", components are still shown as pods',
  },
  {
    when: { upstream: true },
    needs: ['light', false],
    message: () => 'a light lab runs in one process, so it cannot use upstream binaries',
    hint: 'remove "--light" or "--upstream"',
  },
  ...hostProcesses({ upstream: true }, "upstream's programs"),
  ...hostProcesses({ store: true }, 'an external etcd'),
  {
    when: { runtime: 'crio' },
    needs: ['driver', 'netns'],
    message: ({ driver }) =>
      `CRI-O runs only on nodes that use this machine's programs; the ${driver} driver's nodes do not`,
    hint: 'use "--driver netns"',
  },
];

/** Returns the requirements that the choices do not meet, in the order of the table. */
export function unmetRequirements(choices: Choices): Requirement[] {
  return REQUIREMENTS.filter(
    ({ when, needs: [choice, ...allowed] }) =>
      hasChoices(choices, when) &&
      choices[choice] !== undefined &&
      !allowed.some((each) => each === choices[choice]),
  );
}

export function workTogether(choices: Choices): boolean {
  return unmetRequirements(choices).length === 0;
}

export function hasChoices(choices: Choices, wanted: Choices): boolean {
  return Object.entries(wanted).every(([choice, value]) => choices[choice as Choice] === value);
}
