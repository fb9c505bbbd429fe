/** `kubelab minikube`: minikube's command line, translated to the operations on a lab. */
import { errorMessage, KUBERNETES_VERSION, UsageError } from '@kubelab/component-base';
import { type OpenLab, openLab } from '@kubelab/lab';
import { describeLab } from '@kubelab/lab/plan';
import type { Command } from '../command.ts';
import { nameFlag } from '../core/text.ts';
import { isInKubeconfig, labSelection } from '../kubeconfig/current-context.ts';
import { mergeIntoKubeconfig } from '../kubeconfig/merge-kubeconfig.ts';
import { KUBELAB_VERSION } from '../kubelab-version.ts';
import { BUILT_IN, missingAddon, SWITCHES } from '../minikube/core/addons.ts';
import { isCommand, readCall } from '../minikube/core/command-line.ts';
import { type CommandName, MINIKUBE } from '../minikube/core/commands.ts';
import type { Handlers } from '../minikube/core/handlers.ts';
import {
  barTable,
  EXIT,
  ExitError,
  fillIn,
  isJson,
  statusCode,
  statusText,
} from '../minikube/core/output.ts';
import { readDefaults, removeDefaults, setDefault } from '../minikube/defaults.ts';
import {
  deleteLab,
  isAddonOn,
  nodeStatuses,
  pause,
  startProfile,
  switchAddon,
  unpause,
} from '../minikube/lifecycle.ts';
import {
  DEFAULT_PROFILE,
  findProfile,
  isOwn,
  openProfile,
  profileFlag,
  profileLabs,
  profileOf,
} from '../minikube/profiles.ts';
import { stopLab } from '../operations/stop.ts';
import { toolHelp } from '../stand-in/core/command-line.ts';
import { install } from '../stand-in/install.ts';
import { syntaxOf } from '../stand-in/syntax.ts';
import { tell, terminalReporter, warn } from '../terminal.ts';
import { runClient, runWithLabKubeconfig } from './kubectl.ts';
import { NETWORK_HANDLERS } from './minikube-network.ts';
import { NODE_HANDLERS } from './minikube-nodes.ts';
import { cniNextSteps } from './next-steps.ts';

/** The release whose flags, output and exit codes this command follows. */
const MINIKUBE_VERSION = 'v1.38.1';

const HANDLERS: Handlers<CommandName> = {
  ...NETWORK_HANDLERS,
  ...NODE_HANDLERS,

  async start({ profile, flags }) {
    const { lab, withoutPlugin } = await startProfile(profile, flags, terminalReporter());
    if (withoutPlugin.length > 0) tell(cniNextSteps(lab.plan, withoutPlugin, 'kubectl').join('\n'));
    tell(
      `The cluster is a kubelab lab. To find what is broken in it, run "kubelab why${nameFlag(lab.plan)}".`,
    );
    if (flags['keep-context'] !== true) await useContext(lab);
  },

  async status({ profile, flags }) {
    const nodes = await nodeStatuses(await openProfile(profile));
    const { format } = flags;
    if (isJson(flags.output)) tell(JSON.stringify(nodes.length === 1 ? nodes[0] : nodes));
    else if (format === undefined) process.stdout.write(nodes.map(statusText).join(''));
    else if (nodes[0] !== undefined) process.stdout.write(fillIn(format, nodes[0]));
    if (nodes[0]?.Kubeconfig === 'Misconfigured') warn(lacksCluster(profile));
    return statusCode(format === undefined ? nodes : nodes.slice(0, 1));
  },

  async stop({ profile, flags }) {
    const labs = flags.all === true ? (await profileLabs()).filter(isOwn) : [await openProfile(profile)];
    for (const { folder } of labs) {
      const lab = await openLab(folder.name);
      await unpause(lab);
      await stopLab(lab);
      tell(`The cluster "${profileOf(lab.plan)}" is stopped`);
    }
  },

  async delete({ profile, flags }) {
    const labs =
      flags.all === true ? (await profileLabs()).filter(isOwn) : [(await findProfile(profile)) ?? []].flat();
    if (labs.length === 0) tell(`There is no cluster ${flags.all === true ? '' : `"${profile}" `}to delete`);
    for (const lab of labs) await deleteLab(lab, terminalReporter());

    const selected = (await readDefaults())['profile'];
    if (flags.purge === true) await removeDefaults();
    else if (labs.some(({ plan }) => profileOf(plan) === selected)) await setDefault('profile', undefined);
  },

  async pause({ profile }) {
    await pause(await openProfile(profile));
    tell(`The cluster "${profile}" is paused`);
  },

  async unpause({ profile }) {
    await unpause(await openProfile(profile));
    tell(`The cluster "${profile}" is no longer paused`);
  },

  async 'addons list'({ profile, flags }) {
    const lab = await findProfile(profile);
    const names = [...BUILT_IN.keys()];
    const statusOf = (name: string) => (isAddonOn(lab, name) ? 'enabled' : 'disabled');
    const entries = names.map((name) => [name, { Profile: profile, Status: statusOf(name) }]);
    const rows = names.map((name) => [name, profile, statusOf(name), 'kubelab']);
    if (isJson(flags.output)) tell(JSON.stringify(Object.fromEntries(entries)));
    else process.stdout.write(barTable([['ADDON NAME', 'PROFILE', 'STATUS', 'MAINTAINER'], ...rows]));
  },

  async 'addons enable'({ profile, words: [name = ''] }) {
    if (!BUILT_IN.has(name)) throw missingAddon(name);
    await switchAddon(profile, name, true, terminalReporter());
    tell(`The '${name}' addon is enabled. It is built in: ${BUILT_IN.get(name)}.`);
  },

  async 'addons disable'({ profile, words: [name = ''] }) {
    if (!BUILT_IN.has(name)) return tell(`The '${name}' addon is not installed`);
    if (!SWITCHES.has(name))
      throw new UsageError(
        `the add-on "${name}" is built in, and cannot be disabled`,
        name === 'dashboard'
          ? 'skip this step'
          : 'run "kubectl annotate storageclass standard storageclass.kubernetes.io/is-default-class-"',
      );

    await switchAddon(profile, name, false, terminalReporter());
    tell(`The '${name}' addon is disabled`);
  },

  async kubectl({ profile, words }) {
    const lab = await openProfile(profile);
    if (words[0] === 'config') return runClient('kubectl', lab, words);
    const flags = await labSelection(lab);
    if (flags === undefined) {
      warn(`${lacksCluster(profile)} Using the lab's own kubeconfig instead.`);
      return runWithLabKubeconfig('kubectl', lab, words);
    }

    // kubectl rejects flags before the name of a plugin, and completes the last argument.
    const at = words[0]?.startsWith('__complete')
      ? 1
      : [...words, '-'].findIndex((word) => word.startsWith('-'));
    return runClient('kubectl', lab, words.toSpliced(at, 0, ...flags));
  },

  async profile({ profile, words: [name] }) {
    if (name === undefined) return tell(profile);
    const wanted = name === 'default' ? DEFAULT_PROFILE : name;
    const lab = await findProfile(wanted);
    await setDefault('profile', wanted);
    if (lab === undefined)
      tell(`Selected the profile "${wanted}": run "minikube start" to create its cluster`);
    else await useContext(lab);
  },

  async 'profile list'({ profile }) {
    const rows = [['PROFILE', 'DRIVER', 'RUNTIME', 'LAB', 'VERSION', 'STATUS', 'NODES', 'ACTIVE PROFILE']];
    for (const { folder } of await profileLabs()) {
      const lab = await openLab(folder.name);
      const [name, { label, runtime }, nodes] = [
        profileOf(lab.plan),
        describeLab(lab.plan),
        await nodeStatuses(lab),
      ];
      const state = nodes[0]?.APIServer ?? '';
      rows.push([
        name,
        label,
        runtime,
        folder.name,
        KUBERNETES_VERSION,
        state,
        `${nodes.length}`,
        name === profile ? '*' : '',
      ]);
    }
    process.stdout.write(barTable(rows));
  },

  async 'config set'({ words: [key = '', value] }) {
    // These settings turn off minikube's reminders.
    if (key.startsWith('Want')) warn(`warning: ${key} is ignored, because kubelab has no such message`);
    else await setDefault(key === 'vm-driver' ? 'driver' : key, value);
  },

  async 'config get'({ words: [key = ''] }) {
    const value = new Map(Object.entries(await readDefaults())).get(key);
    if (value === undefined) throw new UsageError(`the setting "${key}" has no stored value`);
    tell(value);
  },

  'config unset': ({ words: [key = ''] }) => setDefault(key, undefined),

  async 'config view'() {
    for (const [key, value] of Object.entries(await readDefaults())) tell(`- ${key}: ${value}`);
  },

  'update-context': async ({ profile }) => useContext(await openProfile(profile)),

  version: ({ flags }) =>
    tell(
      flags.short === true
        ? MINIKUBE_VERSION
        : `minikube version: ${MINIKUBE_VERSION}\ncommit: kubelab-${KUBELAB_VERSION}`,
    ),
};

export const minikube: Command = {
  syntax: syntaxOf(MINIKUBE, 'profile', async () => (await profileLabs()).map(({ plan }) => profileOf(plan))),
  async run(argv) {
    try {
      return (await runCall(readCall(argv))) ?? 0;
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      const text = `Error: ${errorMessage(error)}${error.hint === undefined ? '' : `\nHint: ${error.hint}`}`;
      warn(withMinikubeFlags(text));
      return error instanceof ExitError ? error.exitCode : EXIT.usage;
    }
  },
};

async function runCall({ path, flags, words }: ReturnType<typeof readCall>): Promise<number | void> {
  const { help, install: directory, profile: given } = flags;
  if (typeof directory === 'string')
    return tell(await install('minikube', directory, terminalReporter(process.stderr)));
  if (help === true || !isCommand(path)) return void process.stdout.write(toolHelp(MINIKUBE, path));

  // An empty name is probably an unset variable, and must not select the default cluster for "delete".
  if (given === '') throw new UsageError('--profile needs a name');
  const profile = String(
    given ?? (process.env.MINIKUBE_PROFILE || (await readDefaults())['profile'] || DEFAULT_PROFILE),
  );
  return HANDLERS[path]({ profile, flags, words });
}

/** The errors about settings that do not work together name the flags of `kubelab up`. */
function withMinikubeFlags(text: string): string {
  return text
    .replaceAll(/"--cni none"( \(disableDefaultCNI\))?/g, '"--cni=false"')
    .replaceAll('"--runtime ', '"--container-runtime ');
}

function lacksCluster(profile: string): string {
  return `Your kubeconfig lacks the cluster: run "minikube update-context${profileFlag(profile)}".`;
}

async function useContext(lab: OpenLab): Promise<void> {
  const context = await mergeIntoKubeconfig(lab);
  if (context !== profileOf(lab.plan))
    warn(`warning: another cluster has the context "${profileOf(lab.plan)}", so this one has "${context}"`);
  if (await isInKubeconfig(lab)) tell(`Done! kubectl is now configured to use the context "${context}"`);
  else warn('warning: KUBECONFIG selects another lab: run "unset KUBECONFIG" to use this cluster');
}
